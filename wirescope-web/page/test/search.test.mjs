// Tests that a search finds any text that its view shows, and no hidden credential.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { gunzipSync } from "node:zlib";
import { load } from "broker-codecs";
import { browser, page, shows } from "./fresh.mjs";
import { linesOf, read, textOf } from "./harness.mjs";
import { data } from "./steps.mjs";
import { enqueue, event, GUID, openFrame, openMessages, put, setFilter } from "./user.mjs";

const { mx } = await load();
const STALLED = gunzipSync(data("truth/stalled-mx.pcap.gz"));
const FLOW = data("bmq/broker/flow.pcap");

const command = (command, contents) => Buffer.from(mx.encode({ type: "COMMAND", message: { version: 1, command, requestId: "r", ...contents } }));

function rowsOf(input) {
  const text = execFileSync(process.env.WIRESCOPE, ["messages", "--json", "-q", "-"], { input, encoding: "utf8", maxBuffer: 1 << 30 });
  return text.trim().split("\n").map((row) => JSON.parse(row));
}

/** Searches the messages, and returns the number of results. */
async function search(text) {
  await setFilter("#message-filter", text);
  await page.click("#message-filter-search");
  await shows("#message-shown", /^\d+ of/);
  return Number.parseInt(await page.textContent("#message-shown"));
}

/** Returns what Find says about a text. */
async function find(text) {
  await page.locator("#status").evaluate((status) => (status.textContent = ""));
  await setFilter("#find", text);
  await shows("#status", /found/i);
  return page.textContent("#status");
}

test("Messages finds the names and values of properties and headers", async () => {
  const inputs = [
    [put("a"), put("b", { guid: "41".repeat(16), properties: [{ name: "x-trace", type: "STRING", value: "tr-95" }] })],
    [enqueue("a"), enqueue("b", [["x-trace", "tr-95"]])],
    [{}, { "x-trace": "tr-95" }].map((headers) => command("PUBLISH", { payload: { exchange: "e", routingKey: "k", message: "m", headers } })),
  ];
  for (const frames of inputs) {
    await openMessages("two.bin", Buffer.concat(frames));
    for (const text of ["tr-95", "x-trace", "properties.x-trace"]) {
      assert.equal(await search(text), 1, text);
      await shows("#message-facts", text);
    }
    assert.equal(await search("tr-96"), 0);
  }
});

test("Messages finds a property as the details spell it", async () => {
  const value = 'C:\\new "a"\nb';
  const binary = { name: "key", type: "BINARY", value: "74722d31" };
  const cases = [
    [put("a", { properties: [{ name: "p", type: "STRING", value }, binary] }), [binary.value]],
    [enqueue("a", [["p", value]]), []],
  ];
  for (const [input, more] of cases) {
    await openMessages("one.bin", input);
    for (const text of [JSON.stringify(value), String.raw`C:\\new`, String.raw`\"a\"\nb`, ...more]) {
      await shows("#message-facts", text);
      assert.equal(await search(text), 1, text);
    }
    // The last text is too short to stand for the bytes of "ne".
    for (const [text, found] of [[String.raw`C:\new`, 1], [String.raw`C:\\old`, 0], [String.raw`\x`, 0], ["6e65", 0]]) {
      assert.equal(await search(text), found, text);
    }
  }
});

test("Messages finds the other texts of the rows and the details", async () => {
  const cases = [
    [STALLED, [["order.paid", (row) => row.routingKey === "order.paid"], ["sales", (row) => row.exchange === "sales"], ["exchange sales", (row) => row.queue === null]]],
    [STALLED, [["accepted", (row) => row.fate === "accepted"], [":38792", (row) => row.deliveries.length > 0]]],
    [data("truth/late-three-queues.pcap"), [["queue 1", (row) => row.queueId === 1]]],
    [data("truth/late-three-queues.pcap"), [["conn 1", (row) => [row.producer, ...row.deliveries].some((one) => one?.conn === 1)]]],
    [data("bmq/broker/full.pcap"), [["LIMIT_MESSAGES", (row) => row.status === "LIMIT_MESSAGES"]]],
    [data("bmq/broker/two-apps.pcap"), [["foo", (row) => row.deliveries.some(({ app }) => app === "foo")]]],
    [data("truth/confirm-sub-queue.pcap"), [["foo unconfirmed", (row) => row.fate === "unconfirmed"]]],
    [FLOW, [["conn 0 confirmed", (row) => row.fate === "confirmed"]]],
    [put("a", { properties: [{ name: "key", type: "BINARY", value: "00cafe" }] }), [["00cafe", () => true]]],
    [FLOW, [["unconf", (row) => row.fate === "unconfirmed"], [rowsOf(FLOW)[0].time.slice(11, 26), () => true]]],
    [Buffer.concat([put("00ff"), put([0, 0xca, 0xfe], { guid: "41".repeat(16) })]), [["ca fe", (row) => row.payloadFormat === "binary"]]],
  ];
  for (const [input, searches] of cases) {
    await openMessages("input", input);
    for (const [text, isWanted] of searches) {
      const wanted = rowsOf(input).filter(isWanted).length;
      assert.ok(wanted > 0, text);
      assert.equal(await search(text), wanted, text);
      if (text === "order.paid") await browser.shot("search-routing-key");
    }
  }
});

test("the words of a search for a delivery match the same one", async () => {
  await openMessages("two-apps.pcap", data("bmq/broker/two-apps.pcap"));
  for (const [text, found] of [["foo unconfirmed", 0], ["conn 0 bar confirmed", 0], ["bar unconfirmed", 3], ["conn 0 foo confirmed", 3]]) {
    assert.equal(await search(text), found, text);
  }
});

test("the box keeps the text of a search, and the next search replaces it", async () => {
  const deploy = gunzipSync(data("truth/runs/deploy.pcap.gz"));
  await openMessages("deploy.pcap", deploy);
  for (const text of ["c-919", "c-676"]) {
    await page.keyboard.press("/");
    await page.keyboard.type(text);
    await page.keyboard.press("Enter");
    await page.waitForSelector("#message-filter-search:focus");
    await page.keyboard.press("Enter");
    await shows("#payload", text);
    await shows("#message-shown", /^\d of/);
    assert.equal(await page.inputValue("#message-filter"), text);
  }
  // The search survives Enter, and a visit to another view.
  await page.press("#message-filter", "Enter");
  await page.click("#view-overview");
  await page.click("#overview-summary .confirmed");
  await shows("#message-shown", /^\d{3} of/);
  await page.evaluate(() => history.go(-2));
  await shows("#message-shown", /^\d of/);
  assert.equal(await page.inputValue("#message-filter"), "c-676");
  assert.ok(await page.isHidden("#message-filter-failure"));
});

test("a search is for the text in the box, even if its button still has an earlier one", async () => {
  await openMessages("stalled-mx.pcap", STALLED);
  await setFilter("#message-filter", "9-9");
  await shows("#message-filter-search", "9-9");
  // The click comes before the pause after the last key has ended.
  await page.evaluate(() => {
    const box = document.getElementById("message-filter");
    box.value = "9-9-9";
    box.dispatchEvent(new Event("input"));
    document.getElementById("message-filter-search").click();
  });
  await shows("#message-shown", /^\d+ of/);
  assert.equal(await page.textContent("#message-none"), "No message contains “9-9-9”.");
});

test("a search without results names the letter case", async () => {
  await openMessages("stalled-mx.pcap", STALLED);
  assert.equal(await search("TR-95"), 0);
  await shows("#message-none", /^No message contains “TR-95”\. .*upper case/);
  await browser.shot("search-case");
  assert.equal(await search("9-9-9"), 0);
  await shows("#message-none", /^No message contains “9-9-9”\.$/);
  await page.click("#view-frames");
  assert.match(await find("TR-95"), /was not found.*upper case/);
});

test("the error for an unknown field names those of MessageX", async () => {
  await openMessages("stalled-mx.pcap", STALLED);
  await setFilter("#message-filter", "key = order.paid");
  await shows("#message-filter-error", "exchange, routingKey");
});

test("Find sees JSON as the filters do", async () => {
  const json = String.raw`{"city": "K\u00f6ln", "path":"a\/b", "n" : 1}`;
  const frameOfText = (text) => command("PUBLISH", { payloadText: text });
  const zlib = (text) => put(text + " ".repeat(2000), { compression: "ZLIB" });
  for (const frame of [put, zlib, enqueue, frameOfText]) {
    const input = Buffer.concat([frame('{"city":"Bonn"}'), frame(json), frame(String.raw`{"two escapes":"M\\u00fcnchen"}`)]);
    await openFrame("escaped.bin", input);
    for (const text of ["Köln", "a/b", '"city":"Köln"', '"n": 1']) {
      assert.equal(linesOf(input, "--where", `payload contains ${JSON.stringify(text)}`).length, 1, text);
      assert.match(await find(text), /^Found in frame 2/, text);
    }
    await page.waitForSelector('#tree .row.selected:not([hidden])[data-pointer*="/payload"]');
    for (const text of ["München", '"city":"Kiel"']) assert.match(await find(text), /was not found/);
  }
});

test("Find takes bytes and text as the page shows them", async () => {
  await openFrame("python.pcap", data("bmq/broker/python.pcap"));
  const [frame] = /^Found in frame \d+/.exec(await find("noack"));
  assert.equal(await find("6e 6f 61 63 6b"), `${frame}, as bytes.`);
  assert.equal(await find('"noack"'), `${frame}, without the quotes.`);
  assert.equal(await find("6e6f61636b"), `${frame}.`);
  assert.match(await find("6e6f61636c"), /was not found.* after 0x/);
  assert.match(await find("6e 6f 61 63 6c"), /was not found in the frames shown\.$/);
  // The text itself comes first.
  await openFrame("texts.bin", Buffer.concat([put("ab"), put('61 62 "ab"')]));
  for (const text of ["61 62", '"ab"']) assert.equal(await find(text), "Found in frame 2.");
});

test("Find sees the numbers and the order of a payload as the frame has them", async () => {
  const payloadText = String.raw`{"a":"}\"]","price":20.0,"z":-0.0,"7":[1e+16],"qty":3}`;
  await openFrame("floats.bin", command("PUBLISH", { payloadText }));
  assert.ok("payload" in linesOf(command("PUBLISH", { payloadText }))[0].message);
  for (const text of ['"price": 20.0', '"z": -0.0,"7"', '"7": [1e+16]', '"qty": 3}']) assert.match(await find(text), /^Found in frame 1/, text);
  for (const text of ['"price": 20,', '"z": 0', '"7": [10000000000000000]']) assert.match(await find(text), /was not found/, text);
});

test("Find sees a float that only the fields spell", async () => {
  const input = execFileSync(process.env.WIRESCOPE, "gen --protocol fila --realistic --type GetStatsResult".split(" "));
  const [, float] = /:(\d+\.0)[,}]/.exec(textOf(input));
  await openFrame("stats.bin", input);
  assert.equal(await find(float), "Found in frame 1.");
});

test("both searches take bytes in each form that filters take", async () => {
  await openFrame("python.pcap", data("bmq/broker/python.pcap"));
  for (const text of ["6e:6f:61:63:6b", "6E:6F:61:63:6B", "0x6e6f61636b"]) assert.match(await find(text), /^Found in frame/, text);
  assert.equal(await find("6e:6f:ff:fe"), "6e:6f:ff:fe was not found in the frames shown.");
  const binary = put([0xfe, 0xff, 0], { guid: "41".repeat(16) });
  await openMessages("two.bin", Buffer.concat([put("noack 0"), binary]));
  for (const text of ["0x6e6f61636b", "0x6E6F", "6e:6f:61", "0xfeff", "fe:ff", "fe ff"]) assert.equal(await search(text), 1, text);
  // Digits alone, and a time of day, do not mean the bytes of a text.
  for (const text of ["6e6f", "20:30", "0xfefe"]) assert.equal(await search(text), 0, text);
  assert.equal(await page.textContent("#message-none"), "No message contains “0xfefe”.");
});

test("a filter blames no consumer for the messages of another", async () => {
  await openMessages("two-apps.pcap", data("bmq/broker/two-apps.pcap"));
  for (const [app, messages] of [["foo", 0], ["bar", 3]]) {
    await setFilter("#message-filter", `app = ${app} and outcome = unconfirmed`);
    await shows("#message-shown", `${messages} of 3 shown`);
  }
});

test("text can be dragged into a filter box", async () => {
  await openMessages("flow.pcap", FLOW);
  const { x, y } = await page.locator("#message-filter").boundingBox();
  const session = await page.context().newCDPSession(page);
  const dragged = { items: [{ mimeType: "text/plain", data: "fate = unconfirmed" }], dragOperationsMask: 1 };
  for (const type of ["dragEnter", "dragOver", "drop"]) await session.send("Input.dispatchDragEvent", { type, x: x + 50, y: y + 10, data: dragged });
  await shows("#message-shown", "4 of 12 shown");
  assert.equal(await page.inputValue("#message-filter"), "fate = unconfirmed");
});

test("Find ignores the spaces around a copied text", async () => {
  const tour = data("mx/live/tour.pcap");
  const { id } = rowsOf(tour).find((row) => row.id !== null);
  for (const [input, text] of [[put("a"), ` ${GUID}`], [put("a"), `${GUID.toLowerCase()}\t`], [tour, ` ${id} `], [event("E"), " 0x2245 "]]) {
    await openFrame("ids", input);
    assert.match(await find(text), /^Found in frame/, text);
  }
  await openFrame("words.bin", Buffer.concat([put("sorted"), put("this or that")]));
  assert.match(await find("\\u{20}or"), /^Found in frame 2/);
});

test("neither search finds a hidden credential", async () => {
  const login = command("AUTH", { payloadText: String.raw`{"username":"u", "password":"h\u00fcnter2"}` });
  await openFrame("login.bin", Buffer.concat([login, command("PUBLISH", { payload: { message: "m" } })]));
  for (const text of ["hünter2", "nter2", '"password":"hü']) assert.match(await find(text), /was not found/);
  await page.click("#view-messages");
  assert.equal(await search("nter2"), 0);
  await page.click("#view-frames");
  await page.click("#options-button");
  await read(page, () => page.check("#secrets"));
  await page.keyboard.press("Escape");
  assert.match(await find("hünter2"), /^Found in frame 1/);
});
