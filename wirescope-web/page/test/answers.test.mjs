// Tests that an answer is readable where the user looks for it.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { gzipSync, zstdCompressSync } from "node:zlib";
import { browser, drawn, page, select, shows } from "./fresh.mjs";
import { pick, read } from "./harness.mjs";
import { data, drop, encode, printed } from "./steps.mjs";
import { edit, enqueue, event, GUID, hex, MESSAGE, openFrame, openMessages, put, row, setFilter } from "./user.mjs";

const ROLLING = data("truth/runs/rolling.pcap.gz");
const STALLED = data("truth/stalled-mx.pcap.gz");

test("the reason for unknown fates is one click from the overview", async () => {
  for (const [name, input] of [["rolling.pcap.gz", ROLLING], ["sent.bin", enqueue("a")]]) {
    await pick(page, name, input);
    await browser.shot(`unknown-${name}`);
    await page.getByRole("button", { name: "The notes say what is missing" }).click();
    await shows("#note-list li:first-child", /^the fate of \d+ messages? is unknown: /);
    assert.equal(await page.locator("#note-list li").count(), Number.parseInt(await page.textContent("#notes")));
    await browser.shot(`unknown-notes-${name}`);
    await page.keyboard.press("Escape");
  }
});

test("the overview has a link for each number of confirmations", async () => {
  const line = (conn, type, dir, guid, more) => {
    return { protocol: "bmq", type, conn, dir, time: "2001-01-01T00:00:00Z", message: { messages: [{ queueId: 7, guid: guid.repeat(16), ...more }] } };
  };
  const work = (conn, guid) => [line(conn, "PUSH", "s2c", guid, { payload: "61" }), line(conn, "CONFIRM", "c2s", guid, { subQueueId: 1 })];
  await pick(page, "fan-out", encode([work(0, "41"), work(1, "41"), work(0, "42"), work(0, "43")].flat()));
  await shows("#overview-summary", /^3 messages: 2 confirmed by 1 1 confirmed by 2$/);
  await browser.shot("fan-out");
  for (const [messages, fate] of [[2, "confirmed by 1"], [1, "confirmed by 2"]]) {
    await page.click("#view-overview");
    await page.getByRole("button", { name: `${messages} ${fate}` }).click();
    await shows("#message-shown", `${messages} of 3 shown`);
    await shows("#message-0 .fate", fate);
    await shows('#message-facts dt:text-is("Fate") + dd', fate);
  }
  await browser.shot("fan-out-messages");
  for (const [text, messages] of [["confirmed by 1", 2], ["confirmed by", 3], ["confirmed by 3", 0], ["confirmed", 3]]) {
    await setFilter("#message-filter", text);
    await page.click("#message-filter-search");
    await shows("#message-shown", new RegExp(`^${messages} of 3 shown`));
  }
});

test("a capture whose connections have no data says so", async () => {
  await pick(page, "start.pcap", data("bmq/broker/flow.pcap").subarray(0, 204));
  await shows("#nothing-title", "The capture has no data");
  await shows("#nothing-notes", "1 connection without data, on port 30114");
  await browser.shot("no-data");
});

test("a consumer of a queue with an empty name leads to its own messages", async () => {
  await read(page, () => page.click('#sample-list [data-sample="fila-messages.bin"]'));
  await page.click("#view-overview");
  const consumer = page.locator("#consumers tbody tr", { has: page.locator("td:first-child:text-is('–')") });
  await consumer.getByRole("button").click();
  await shows("#message-shown", /^1 of/);
});

test("the overview says why stuck deliveries and unconfirmed messages differ in number", async () => {
  await pick(page, "rolling.pcap.gz", ROLLING);
  await shows("#counts", /13 stuck deliveries, and the fates 10 unconfirmed messages\..* unknown/);
  await browser.shot("counts");
  await pick(page, "flow.pcap", data("bmq/broker/flow.pcap"));
  await shows("#overview-summary", "4 unconfirmed");
  assert.ok(await page.isHidden("#counts"));
});

test("damage is named above the rows, with its cause first", async () => {
  const flow = data("bmq/broker/flow.pcap");
  const wrongChecksum = gzipSync(flow.subarray(0, -20));
  wrongChecksum[wrongChecksum.length - 8] ^= 1;
  const cases = [
    ["half.gz", ROLLING.subarray(0, ROLLING.length >> 1), /half\.gz: .*the file is truncated/],
    ["half.zst", Buffer.concat([zstdCompressSync(flow.subarray(0, -20)), zstdCompressSync(flow).subarray(0, 99)]), /half\.zst: .*the file is truncated/],
    ["flipped.gz", wrongChecksum, /flipped\.gz: the checksum of the gzip data is wrong.*more note/],
    ["gap.pcap", data("pcap/gap-across-frames.pcap"), /gap: /],
  ];
  for (const [name, bytes, cause] of cases) {
    await drop(page, [name, bytes]);
    await shows("#problems li:first-child", cause);
    assert.ok(await page.isHidden("#loss"));
    for (const view of ["frames", "messages"]) {
      await page.click(`#view-${view}`);
      await shows("#loss", cause);
    }
    await browser.shot(`damage-${name}`);
  }
  await page.click("#loss-notes");
  await shows("#note-list .loss", "gap: ");
  await page.keyboard.press("Escape");
  await openMessages("whole.gz", gzipSync(flow));
  assert.ok(await page.isHidden("#loss"));
});

describe("there is room", () => {
  test("for a GUID in the Find box, next to a selected payload", async () => {
    await openFrame("clean.pcap", data("operators/clean.pcap"), 6);
    await select(`${MESSAGE}/payload`);
    await page.fill("#find", GUID);
    await browser.shot("room-find");
    assert.ok(await page.$eval("#find", ({ scrollWidth, clientWidth }) => scrollWidth <= clientWidth));
    assert.ok((await page.locator("#place").boundingBox()).width >= 100);
  });

  test("for deliveries and payloads at a width of 960", async (t) => {
    const usual = page.viewportSize();
    t.after(() => page.setViewportSize(usual));
    await page.setViewportSize({ width: 960, height: 720 });
    await openMessages("rolling.pcap.gz", ROLLING);
    await shows("#message-0", /\d/);
    await browser.shot("room-messages");
    const widths = await page.$$eval("#message-0 > span", (cells) => cells.map(({ clientWidth }) => clientWidth));
    // A character has about 7.5 pixels.
    assert.ok(widths.slice(-2).every((width) => width >= 24 * 7.5), String(widths));
  });
});

test("a queue of an exchange that delivers nothing is a problem", async () => {
  await pick(page, "stalled-mx.pcap.gz", STALLED);
  await shows("#problems .problem", "56 in unknown queues");
  await browser.shot("stalled");
});

test("each row of a problem names the delivery that it counts", async () => {
  const cases = [[ROLLING, "13 messages delivered but not confirmed", /^conn 12 audit unconfirmed/], [data("mx/live/tour.pcap"), "rejected: ", /rejected/]];
  for (const [input, problem, delivery] of cases) {
    await pick(page, "input", input);
    await page.click(`.problem:has-text("${problem}")`);
    await shows("#message-shown", /^\d+ of/);
    await shows("#message-0", /\d/);
    await drawn();
    const cells = await page.locator("#message-list .row:not([hidden]) > :nth-child(6)").allTextContents();
    assert.equal(cells.length, Number.parseInt(await page.textContent("#message-shown")));
    for (const cell of cells) assert.match(cell, delivery);
    await browser.shot(`problem-rows-${cells.length}`);
  }
});

test("a text payload is shown as text first, and other bytes as digits", async () => {
  const cases = [
    ["0123456789".repeat(10), `"${"0123456789".repeat(10)}"`],
    ["Grüße\naus Köln", `"Grüße\\u{a}aus Köln"${hex("Grüße\naus Köln")}`],
    // The part that is decoded ends inside a character.
    ["€".repeat(1000), `"${"€".repeat(239)}…"`],
    [[0x61, 0xff], "61ff"],
    ["a\0", "6100"],
  ];
  for (const frame of [put, enqueue]) {
    for (const [at, [payload, start]] of cases.entries()) {
      await openFrame("text.bin", frame(payload));
      await select(`${MESSAGE}/payload`);
      assert.equal((await page.textContent(`${row(`${MESSAGE}/payload`)} .value`)).slice(0, start.length), start);
      if (frame === put && at < 2) await browser.shot(`text-${at}`);
    }
  }
});

test("a queue without a name has the label of the command line", async () => {
  for (const [input, filter, label] of [[STALLED, "fate = accepted", "exchange sales"], [data("truth/late-three-queues.pcap"), "queueId = 1", "queue 1"]]) {
    await openMessages("input", input);
    await setFilter("#message-filter", filter);
    await shows("#message-shown", /^\d+ of/);
    await shows("#message-0 > :nth-child(2)", label);
    await shows('#message-facts dt:text-is("Queue") + dd', label);
    await browser.shot(label.replace(" ", "-"));
  }
});

describe("Ctrl+V", () => {
  async function paste(text) {
    await page.evaluate((text) => navigator.clipboard.writeText(text), String(text));
    await page.keyboard.press("ControlOrMeta+v");
  }

  test("opens a hex dump, after the question about unsaved edits", async () => {
    await read(page, () => paste(hex(put("a"))));
    await shows("#frame-0 .type", "PUT");
    await edit(`${MESSAGE}/queueId`, "7");
    await page.waitForSelector("#edited");
    await paste(printed(enqueue("b")));
    await page.getByText("Keep them").click();
    assert.ok(await page.isVisible("#edited"));
    await paste(printed(enqueue("b")));
    await read(page, () => page.getByRole("button", { name: "Discard" }).click());
    await shows("#frame-0 .type", "Enqueue");
  });

  test("keeps the capture if the text is an id, also with a chosen protocol", async () => {
    await openFrame("put.bin", put("a"));
    await page.click("#options-button");
    await read(page, () => page.selectOption("#protocol", "bmq"));
    await page.click("#frame-0");
    await paste(GUID);
    await shows("#status", "The pasted text was not opened");
    await read(page, () => paste(hex(put("b"))));
    await shows("#file", "pasted");
  });

  test("says how to open a text that it refuses", async () => {
    await openFrame("put.bin", put("a"));
    await paste(GUID);
    await shows("#status", /press p and paste it there/);
    await page.press("#list", "p");
    await paste(GUID);
    assert.equal(await page.inputValue("#paste-text"), GUID);
    await read(page, () => page.click("#paste-go"));
    await shows("#file", "pasted");
  });

  test("keeps the capture if the text is no dump, or goes into a field", async () => {
    await openFrame("event.bin", event("E"));
    for (const text of ["type = PUT", "40000000000000711162E23AD5B4A14A"]) {
      await page.locator("#status").evaluate((status) => (status.textContent = ""));
      await paste(text);
      await shows("#status", /^The pasted text was not opened: ./);
      await browser.shot(`paste-${text.length}`);
    }
    await page.focus("#find");
    await paste(hex(put("a")));
    await page.keyboard.press("Enter");
    await shows("#status", "was not found");
    assert.equal(await page.textContent("#file"), "event.bin");
  });
});
