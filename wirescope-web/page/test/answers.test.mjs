// Tests that an answer is readable where the user looks for it.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { browser, drawn, page, select, shows } from "./fresh.mjs";
import { pick, read } from "./harness.mjs";
import { data, encode, printed } from "./steps.mjs";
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

test("the note on fan-out queues is next to the count of confirmed messages, and is no problem", async () => {
  const line = (type, dir, more) => {
    return { protocol: "bmq", type, conn: 0, dir, time: "2001-01-01T00:00:00Z", message: { messages: [{ queueId: 7, guid: GUID, ...more }] } };
  };
  const confirm = (subQueueId) => encode([line("PUSH", "s2c", { payload: "61" }), line("CONFIRM", "c2s", { subQueueId })]);
  for (const input of [confirm(1), data("truth/late-three-queues.pcap")]) {
    await pick(page, "late", input);
    await shows("#overview-summary .confirmed + small", "Further applications may wait");
    assert.doesNotMatch(await page.textContent("#problems"), /further applications/i);
    await browser.shot("fan-out");
    await page.click("#overview-summary .confirmed + small button");
    await shows("#note-list li:first-child", /^further applications may wait .* fan-out queues: queue \d/);
    await page.keyboard.press("Escape");
  }
  for (const input of [confirm(0), data("bmq/broker/two-apps.pcap"), STALLED]) {
    await pick(page, "other", input);
    await shows("#overview-summary", "confirmed");
    assert.doesNotMatch(await page.textContent("#overview-summary"), /applications/);
  }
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
