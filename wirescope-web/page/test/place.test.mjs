// Tests that users keep their place, and that no old rows pass for the result of a new filter.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { browser, drawn, page, shows } from "./fresh.mjs";
import { openPage, pick, read } from "./harness.mjs";
import { data } from "./steps.mjs";
import { edit, enqueue, holdWorker, MESSAGE, openFrame, openMessages, put, setFilter } from "./user.mjs";

const FLOW = data("bmq/broker/flow.pcap");
const TOUR = data("mx/live/tour.pcap");

const rowsIn = (list) => drawn().then(() => page.locator(`${list} .row:not([hidden])`).count());
const scrollOf = (selector) => page.locator(selector).evaluate(({ scrollTop }) => scrollTop);

test("a message stays selected while the filter shows it", async () => {
  for (const [input, filter, wider] of [[FLOW, "fate = unconfirmed", "queue = fl"], [TOUR, "fate = confirmed", "id exists"]]) {
    await openMessages("input", input);
    await setFilter("#message-filter", filter);
    await shows("#message-shown", /^\d+ of/);
    await page.keyboard.press("End");
    await shows("#message-list .selected", /\d/);
    const id = await page.textContent("#message-list .selected:not([hidden]) > :nth-child(3)");
    // The filters without a result stand for those that occur while another one is typed.
    for (const text of [wider, "queue = nowhere", "queue =", "", filter]) {
      await setFilter("#message-filter", text);
      await shows("#message-shown", "shown");
      if (text === "queue = nowhere") continue;
      await shows("#message-list .selected:not([hidden])", id);
      await shows("#message-facts:visible", id);
    }
    await setFilter("#message-filter", `not ${filter}`);
    await page.waitForSelector("#message-0.selected");
  }
});

test("the next message is shown from its start", async () => {
  const long = (word) => `${word}\n`.repeat(300);
  const names = Array.from({ length: 50 }, (_, at) => `p${at}`);
  const properties = names.map((name) => ({ name, type: "BOOL", value: true }));
  const inputs = [
    ["41", "42"].map((byte) => put(long(`m${byte}`), { guid: byte.repeat(16), properties })),
    ["m41", "m42"].map((word) => enqueue(long(word), names.map((name) => [name, "v"]))),
  ];
  for (const frames of inputs) {
    await openMessages("long.bin", Buffer.concat(frames));
    const panes = ["#payload", "#message-facts"];
    for (const pane of panes) await page.locator(pane).evaluate((element) => (element.scrollTop = 200));
    assert.deepEqual(await Promise.all(panes.map(scrollOf)), [200, 200]);
    await page.click("#message-1");
    await shows("#payload", "m42");
    assert.deepEqual(await Promise.all(panes.map(scrollOf)), [0, 0]);
  }
});

describe("the rows of the previous filter", () => {
  const VIEWS = [["frames", "#", "type = PUT", 26], ["messages", "#message-", "fate = unconfirmed", 12]];

  test("do not stay under an invalid one", async () => {
    await pick(page, "flow.pcap", FLOW);
    for (const [view, prefix, filter, total] of VIEWS) {
      await page.click(`#view-${view}`);
      await setFilter(`${prefix}filter`, filter);
      await shows(`${prefix}shown`, /^\d of/);
      await setFilter(`${prefix}filter`, "tpye = ACK");
      await shows(`${prefix}filter-error`, "tpye");
      assert.equal(await page.textContent(`${prefix}shown`), `Not filtered: ${total} of ${total} shown`);
      assert.equal(await page.getAttribute(`${prefix}list`, "aria-rowcount"), String(total));
      await browser.shot(`invalid-filter-${view}`);
    }
  });

  test("do not stay while the next one runs", async () => {
    await pick(page, "flow.pcap", FLOW);
    for (const [view, prefix, filter] of VIEWS) {
      await page.click(`#view-${view}`);
      await setFilter(`${prefix}filter`, filter);
      await shows(`${prefix}shown`, /^\d of/);
      const release = await holdWorker();
      await setFilter(`${prefix}filter`, `not ${filter}`);
      assert.deepEqual([await rowsIn(`${prefix}list`), await page.textContent(`${prefix}shown`)], [0, "Searching…"]);
      await release();
      await page.waitForSelector(`${prefix}list .row:not([hidden])`);
    }
  });

  test("do not stay after a click on a problem", async () => {
    const cases = [[FLOW, "not confirmed", "#message-"], [TOUR, "messages rejected", "#message-"], [TOUR, "requests refused", "#"]];
    for (const [input, problem, prefix] of cases) {
      await openMessages("input", input);
      await page.click("#view-overview");
      const release = await holdWorker();
      await page.click(`.problem:has-text("${problem}")`);
      assert.deepEqual([await rowsIn(`${prefix}list`), await page.isVisible("#message-detail")], [0, false]);
      await release();
      await page.waitForSelector(`${prefix}list .selected:not([hidden])`);
    }
  });
});

test("a list does not scroll while an incomplete filter is typed", async () => {
  await pick(page, "tour.pcap", TOUR);
  for (const [view, prefix] of [["frames", "#"], ["messages", "#message-"]]) {
    await page.click(`#view-${view}`);
    await page.hover(`${prefix}list`);
    await page.mouse.wheel(0, 240);
    await page.waitForFunction((list) => document.querySelector(list).scrollTop === 240, `${prefix}list`);
    await page.fill(`${prefix}filter`, "queue =");
    await page.waitForSelector(`${prefix}filter-failure`);
    assert.equal(await scrollOf(`${prefix}list`), 240);
  }
});

describe("Back", () => {
  test("leads from any capture to the start screen, and then to the previous site", async () => {
    // This needs a history of its own.
    const { page, close } = await openPage({ path: "" });
    const move = (step) => page.evaluate((step) => history.go(step), step);
    /** Waits until the browser has passed over the entries of other captures. */
    const atStart = () => page.waitForFunction(() => !document.querySelector("#welcome").hidden && history.state?.view === undefined);
    try {
      await read(page, () => page.click("#sample-list .sample"));
      await move(-1);
      await atStart();
      await move(1);
      await page.waitForSelector("#overview");
      for (const view of ["messages", "frames"]) await page.click(`#view-${view}`);
      for (const [input, shown] of [[Buffer.alloc(0), "#nothing"], [TOUR, '#overview:has-text("35 messages")']]) {
        await pick(page, "next", input);
        await move(-1);
        await atStart();
        assert.ok(await page.isHidden(shown));
        await move(1);
        await page.waitForSelector(shown);
      }
      await page.reload();
      await pick(page, "flow.pcap", FLOW);
      await move(-1);
      await atStart();
      await Promise.all([page.waitForURL("about:blank"), move(-1)]);
    } finally {
      await close();
    }
  });

  test("keeps the edits behind the start screen", async () => {
    await openFrame("put.bin", put("a"));
    await edit(`${MESSAGE}/queueId`, "7");
    await page.waitForSelector("#edited");
    await page.evaluate(() => history.go(-2));
    await page.waitForSelector("#welcome");
    await browser.shot("start-again");
    await page.click("#sample-list .sample");
    await page.getByText("Keep them").click();
    await page.click("#view-frames");
    await page.waitForSelector("#edited");
  });
});

test("Enter in an unchanged filter keeps the messages, so the next Enter leads to their frames", async () => {
  await pick(page, "poison.pcap", data("bmq/broker/poison.pcap"));
  await page.click("#view-messages");
  await page.fill("#message-filter", "deliveries[1] exists");
  await page.press("#message-filter", "Enter");
  await shows("#message-facts", "Delivery 3");
  await page.waitForFunction(() => document.querySelector("#message-shown").textContent === "1 of 1 shown");
  const release = await holdWorker();
  await page.press("#message-filter", "Enter");
  await page.keyboard.press("Enter");
  assert.equal(await page.evaluate(() => document.activeElement.id), "list");
  await release();
});

test("Enter leads to the frames at once, also when the filter has selected the same message again", async () => {
  await pick(page, "poison.pcap", data("bmq/broker/poison.pcap"));
  await page.click("#view-messages");
  await shows("#message-facts", "Delivery 3");
  const release = await holdWorker("message");
  await page.fill("#message-filter", "deliveries[1] exists");
  await page.press("#message-filter", "Enter");
  await page.waitForFunction(() => document.querySelector("#message-shown").textContent === "1 of 1 shown");
  await page.keyboard.press("Enter");
  const focused = await page.evaluate(() => document.activeElement.id);
  await release();
  assert.equal(focused, "list");
});
