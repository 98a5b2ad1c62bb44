// Tests the advice for a filter that selects nothing.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { openPage, pick } from "./harness.mjs";

function publish(message, headers) {
  const payload = { exchangeName: "shop", message, headers };
  const text = Buffer.from(JSON.stringify({ version: 1, type: "COMMAND", command: "PUBLISH", requestId: "r", payload }));
  const length = Buffer.alloc(4);
  length.writeUInt32BE(text.length);
  return Buffer.concat([length, text]);
}

const STREAM = Buffer.concat([publish({ orderId: "1234", count: 2 }, { "mqtt.topic": "plant/7" }), publish("42", {})]);

const VIEWS = {
  frame: { tab: "#view-frames", box: "#filter", shown: "#shown" },
  message: { tab: "#view-messages", box: "#message-filter", shown: "#message-shown" },
};

let browser;
let page;

before(async () => {
  browser = await openPage();
  page = browser.page;
  await page.waitForSelector("#sample-list .sample");
  await pick(page, "orders.bin", STREAM);
});

after(async () => {
  await browser?.close();
});

const shows = (selector, text) => page.locator(selector, { hasText: text }).waitFor();

/** Sets a filter, and waits until it has selected this many of the two rows. */
async function search(noun, filter, count) {
  const { tab, box, shown } = VIEWS[noun];
  await page.click(tab);
  await page.fill(box, filter);
  await page.press(box, "Enter");
  await shows(shown, `${count} of 2 shown`);
}

/** Returns the text for a filter that selects nothing. A filter that selects all comes first, so the text is never an old one. */
async function textFor(noun, filter) {
  await search(noun, "payload exists", 2);
  assert.ok(await page.isHidden(`#${noun}-none`));
  await search(noun, filter, 0);
  assert.ok(await page.isVisible(`#${noun}-none`));
  return page.textContent(`#${noun}-none`);
}

test("an empty list has advice if quotes can be the cause", async () => {
  const misses = {
    frame: ["value = 1", "headers = 1", "payload[0].a exists", "payload.message.orderId = 1234"],
    message: ["payload = 42", 'payload.count = "2"', "properties.mqtt.topic = plant/7", "payload.orderId = 1234"],
  };
  for (const [noun, filters] of Object.entries(misses)) {
    for (const filter of filters) {
      assert.match(await textFor(noun, filter), new RegExp(`^No ${noun} matches the filter. A number takes no quotes`), filter);
    }
    await browser.shot(`no-${noun}`);
  }
});

test("the advice has a line for each rule, and warns of ordering text", async () => {
  for (const noun of Object.keys(VIEWS)) {
    await textFor(noun, "payload.orderId > 5");
    const lines = (await page.innerText(`#${noun}-none`)).split("\n");
    assert.ok(lines.includes('< and > compare text by its bytes, so "10" is less than "5".'), lines.join("|"));
  }
});

test("an empty list has no advice after other filters", async () => {
  for (const noun of Object.keys(VIEWS)) {
    for (const filter of ['payload contains "x7"', 'payload contains "\\"payload = 1"', "queue = nowhere"]) {
      assert.equal(await textFor(noun, filter), `No ${noun} matches the filter.`, filter);
    }
  }
  assert.equal(await textFor("frame", "crc32c.value = 1"), "No frame matches the filter.");
});

test("the advice leads to the message", async () => {
  assert.match(await textFor("frame", "payload.orderId = 1234"), /select a row in Messages without a filter/);
  await search("message", "", 2);
  await shows("#payload", '"orderId": "1234"');
  await search("message", 'payload.orderId = "1234"', 1);
});

test("another capture removes the text", async () => {
  await textFor("frame", "payload = 1");
  await pick(page, "again.bin", STREAM);
  assert.ok(await page.isVisible("#list"));
  assert.ok(await page.isHidden("#frame-none"));
  assert.deepEqual(browser.faults, []);
});
