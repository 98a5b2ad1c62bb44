// Tests that the examples, hints and links of the page lead to what they promise, also in captures with several kinds of queues.

import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { gunzipSync } from "node:zlib";
import { Capture, load, stringify } from "broker-codecs";
import { browser, folder, page, shows } from "./fresh.mjs";
import { linesOf, pick, read } from "./harness.mjs";
import { data, encode } from "./steps.mjs";
import { enqueue, event, GUID, openMessages, put, setFilter } from "./user.mjs";

const { bmq, mx } = await load();

const bmqEvent = (type, ...messages) => Buffer.from(bmq.encode({ type, message: { messages } }));
const property = (name, value) => ({ name, type: "STRING", value });
const ack = (status) => ({ status, correlationId: 0, guid: GUID, queueId: 1 });
const [hello] = linesOf(data("bmq/broker/flow.pcap"));
hello.message.control.clientIdentity.processName = "/opt/billing";
const failure = { type: "RESPONSE", message: { version: 1, requestId: "r", success: false, error: { code: "E", message: "m" } } };

/** Recordings with broadcast, priority and fan-out queues and all protocols, and streams with the values that the examples name. */
const INPUTS = [
  gunzipSync(data("truth/runs/healthy.pcap.gz")),
  ...["truth/confirm-right", "truth/late-three-queues", "operators/batch", "bmq/broker/flow", "mx/live/example"].map((name) => data(`${name}.pcap`)),
  data("bmq/broker/two-apps.pcap"),
  Buffer.concat([
    put("hello x".padEnd(1000), { queueId: 3, guid: "4000000000000041CD656D5954B886E9", properties: [property("trace", "tr-95"), property("a", "1")] }),
    put("12", { guid: "019C8A4E7B107C3D9F215D2E6A7B0001", crc32c: 1, properties: [property("region", "eu")] }),
    bmqEvent("ACK", ack("SUCCESS"), ack("LIMIT_MESSAGES")),
    Buffer.from("0000000c4202000001020304", "hex"),
  ]),
  encode([hello, ...linesOf(put("a".repeat(1000)))].map((line) => ({ ...line, conn: 0, dir: "c2s", time: "2026-01-01T12:00:06Z" }))),
  Buffer.concat([enqueue("12"), enqueue("a1")]),
  Buffer.concat([event("E", { durable: true }), mx.encode(failure)]),
];

/** Returns the values of all members with a name, at any depth. */
function all(value, name) {
  if (typeof value !== "object" || value === null) return [];
  return Object.entries(value).flatMap(([key, inner]) => [...(key === name ? [inner] : []), ...all(inner, name)]);
}

const payloads = (line) => all(line, "payload").map((one) => (line.protocol === "mx" ? stringify(one) : String(Buffer.from(one ?? "", "hex"))));
const hasPayload = (pattern) => (line) => payloads(line).some((text) => pattern.test(text));
const hasMember = (...names) => (line) => names.some((name) => all(line, name).length > 0);
const properties = (line) => all(line, "properties").flat();

/** What the text next to each example promises, for a line and the queues that its capture opens. */
const FRAMES = {
  "type = PUT": (line) => (line.type ?? line.partial?.type) === "PUT",
  "queue = orders": (line, opened) => {
    const ids = [...all(line, "qId"), ...all(line, "queueId")];
    const uris = opened.filter(({ conn, qId }) => conn === line.conn && ids.includes(qId)).map(({ uri }) => uri);
    return [...uris, ...all(line, "queue"), ...all(line, "queueName")].some((name) => /(^|\/)orders$/.test(name));
  },
  "queueId = 3 and length > 1000": (line) => all(line, "queueId").includes(3) && line.length > 1000,
  'payload contains "hello"': hasPayload(/hello/),
  'payload contains "x"': hasPayload(/x/),
  "payload starts with 0x7b22": hasPayload(/^\{"/),
  'payload matches "^[0-9]+$"': hasPayload(/^\d+$/),
  '.opcode = 0x10 and payload matches "^[0-9]+$"': (line) => line.type === "Enqueue" && hasPayload(/^\d+$/)(line),
  "flags = ACK_REQUESTED": (line) => all(line, "flags").flat().includes("ACK_REQUESTED"),
  "type = ACK and status != SUCCESS": (line) => line.type === "ACK" && line.message.messages.some(({ status }) => status !== "SUCCESS"),
  "openQueue exists or openQueueResponse exists": hasMember("openQueue", "openQueueResponse"),
  "openQueueResponse exists or status exists": hasMember("openQueueResponse", "status"),
  "requests.latency > 0.001": (line) => (line.requests ?? []).some(({ latency }) => latency > 0.001),
  "conn = 0 and dir = s2c": (line) => line.conn === 0 && line.dir === "s2c",
  ".error exists": (line) => "error" in line,
  "error.reason = truncated": (line) => line.error?.reason === "truncated",
  'properties.name = trace and properties.value = "1"': (line) =>
    properties(line).some(({ name }) => name === "trace") && properties(line).some(({ value }) => String(value) === "1"),
  "type = put and crc32c.scope != unpadded": (line) => line.type === "PUT" && all(line, "scope").some((scope) => scope !== "unpadded"),
  "guid = 4000000000000041CD656D5954B886E9": (line) => all(line, "guid").includes("4000000000000041CD656D5954B886E9"),
  "payload.durable = true": (line) => line.message?.payload?.durable === true,
  'time >= "2026-01-01T00:00:00" and length > 1000': (line) => line.time >= "2026" && line.length > 1000,
};

const parties = (row) => [row.producer ?? {}, ...row.deliveries];
const WAITING = "confirmations < 2 and fate != confirmed and fate != refused";

/** The same for the row of a message and its payload. */
const MESSAGES = {
  "fate = unconfirmed": (row) => row.fate === "unconfirmed",
  "fate starts with confirmed": (row) => row.fate === "confirmed" || row.fate === "confirmed_so_far",
  [WAITING](row) {
    const isFanOut = row.queue?.includes("fanout") ?? "confirmations" in row;
    return isFanOut && row.deliveries.filter(({ outcome }) => outcome === "confirmed").length < 2;
  },
  "queue = orders and status != SUCCESS": (row) => /(^|\/)orders$/.test(row.queue) && row.fate === "refused",
  'queue = "queue 2"': (row) => row.queue === null && row.queueId === 2,
  "payload.orderId = 1234": (row) => String(row.payload?.orderId) === "1234",
  'payload contains "hello"': (row, payload) => payload.includes("hello"),
  'payload contains "x"': (row, payload) => payload.includes("x"),
  "id = 019c8a4e7b107c3d9f215d2e6a7b0001": (row) => row.id === "019C8A4E7B107C3D9F215D2E6A7B0001",
  "properties.region = eu": (row) => row.properties?.region === "eu",
  'properties contains "tr-95"': (row) => stringify(row.properties ?? {}).includes("tr-95"),
  "routingKey = order.paid": (row) => row.routingKey === "order.paid",
  "deliveries[1] exists": (row) => row.deliveries.length > 1,
  "deliveries.latency > 2s": (row) => row.deliveries.some(({ latency }) => latency > 2),
  "time > 12:00:05": (row) => row.time?.slice(11) > "12:00:05.000000000Z",
  "conn = 0": (row) => parties(row).some(({ conn }) => conn === 0),
  "app = foo and outcome = unconfirmed": (row) => row.deliveries.some(({ app, outcome }) => app === "foo" && outcome === "unconfirmed"),
  "process ends with billing": (row) => parties(row).some(({ process }) => process?.endsWith("billing")),
};

const manual = (name) => readFileSync(new URL(`../../../docs/inspector/${name}`, import.meta.url), "utf8");

/** Returns the filters in a manual's table of examples. */
const examplesIn = (name) => [.../^\| expression \|.*?\n\n/ms.exec(manual(name))[0].matchAll(/^\| `(.*?)` \|/gm)].map(([, filter]) => filter);

test("each example of the page and the manuals selects what its text promises", async () => {
  const ofFrames = new Set([...(await page.locator("#filters .example").allTextContents()), ...examplesIn("filters.md")]);
  const ofMessages = new Set([...(await page.locator("#message-filters .example").allTextContents()), ...examplesIn("messages.md")]);
  assert.deepEqual([ofFrames, ofMessages], [new Set(Object.keys(FRAMES)), new Set(Object.keys(MESSAGES))]);
  assert.ok(manual("messages.md").includes(`--where '${WAITING}'`));
  const unreached = new Set([...ofFrames, ...ofMessages].map((filter, at) => `${at < ofFrames.size ? "frames" : "messages"}: ${filter}`));
  for (const [at, input] of INPUTS.entries()) {
    using capture = new Capture({ messages: true });
    capture.feed(input);
    capture.finish();
    const check = (name, found, items, isPromised) => {
      assert.deepEqual([...found], items.flatMap((item, index) => (isPromised(...item) ? [index] : [])), `${name}, input ${at}`);
      if (found.length > 0) unreached.delete(name);
    };
    // The start of the long recording has frames of all its queues.
    const start = Array.from({ length: Math.min(capture.length, 150) }, (_, index) => capture.line(index));
    const opened = start.flatMap((line) => all(line, "handleParameters").map((handle) => ({ ...handle, conn: line.conn })));
    const lines = start.map((line) => [line, opened]);
    for (const text of ofFrames) check(`frames: ${text}`, capture.matches(capture.filter(text), 0, lines.length), lines, FRAMES[text]);
    const rows = Array.from({ length: capture.messageCount }, (_, index) => [capture.message(index), Buffer.from(capture.payload(index) ?? [])]);
    for (const text of ofMessages) check(`messages: ${text}`, capture.matchingMessages(text), rows, MESSAGES[text]);
  }
  assert.deepEqual([...unreached], []);
});

test("the example for fan-out leaves out other queues", async () => {
  await openMessages("healthy.pcap", INPUTS[0]);
  await page.click("#message-filter-help");
  await page.locator("#message-filters tr", { hasText: "what still waits in a fan-out queue" }).locator("button").click();
  await shows("#message-shown", /^\d+ of/);
  assert.equal(await page.textContent("#message-shown"), "1 of 468 shown");
});

test("the tooltip of accepted messages allows for the confirmations of other applications", async () => {
  await pick(page, "reboot.pcap.gz", data("truth/runs/reboot.pcap.gz"));
  const title = await page.getByRole("button", { name: "255 accepted" }).getAttribute("title");
  assert.match(title, /wait for an application.*others? .*may have confirmed/);
});

test("an empty answer has the hints of the program", async () => {
  const answer = async (filter) => {
    await setFilter("#message-filter", filter);
    await shows("#message-shown", /^0 of/);
    return page.textContent("#message-none");
  };
  await openMessages("confirm-right.pcap", INPUTS[1]);
  assert.match(await answer("fate = confirmed"), /confirmed_so_far and confirmations/);
  await browser.shot("hint");
  assert.match(await answer("address = localhost"), /includes its port/);
  assert.equal(await answer("fate = refused"), "No message matches the filter.");
  await setFilter("#message-filter", "fate = confirmed by 3");
  await shows("#message-filter-error", "confirmed_so_far and confirmations = 3");
  await page.click("#view-frames");
  await setFilter("#filter", "routingKey = order.paid");
  await shows("#filter-error", "`payload.routingKey`");
});

test("a consumer leads to its own messages if its connection has another application", async () => {
  // Connection 0 has both applications. Connection 2 has foo too, and gets the second message for it.
  const lines = linesOf(data("bmq/broker/two-apps.pcap")).map((line) => ({ ...line, raw: undefined, requests: undefined }));
  const push = lines.find(({ type }) => type === "PUSH");
  const opening = lines.filter(({ conn, message }) => conn === 0 && !(message.control?.rId > 2) && "control" in message);
  const delivery = (conn, at, ids) => {
    return { ...push, conn, message: { messages: [{ ...push.message.messages[at], options: [{ type: "SUB_QUEUE_IDS_OLD", ids }] }] } };
  };
  const others = [...opening.map((line) => ({ ...line, conn: 2 })), delivery(0, 0, [1, 2]), delivery(0, 1, [2]), delivery(2, 1, [1])];
  await pick(page, "shared.pcapng", encode([...lines.slice(0, lines.indexOf(push)), ...others]));
  for (const [conn, app, shown] of [[0, "foo", 1], [0, "bar", 2], [2, "foo", 1]]) {
    await page.click("#view-overview");
    await page.locator(`#consumers tr:has(td:first-child:text-is("${conn}")):has(td:text-is("${app}")) button`).click();
    await shows("#message-shown", /^\d of/);
    assert.equal(await page.textContent("#message-shown"), `${shown} of 3 shown`, `${conn} ${app}`);
  }
});

test("a file is opened if it is dropped with the move that enters another element", async () => {
  const path = join(folder, "dropped.bin");
  writeFileSync(path, put("a"));
  const session = await page.context().newCDPSession(page);
  const drag = (type, y) => session.send("Input.dispatchDragEvent", { type, x: 640, y, data: { items: [], files: [path], dragOperationsMask: 1 } });
  await drag("dragEnter", 300);
  await drag("dragOver", 300);
  await page.waitForSelector("#overlay");
  await read(page, async () => {
    await drag("drop", 10);
    await page.waitForSelector("#overlay", { state: "hidden" });
  });
  assert.equal(await page.textContent("#file"), "dropped.bin");
  // Dragged text is left to the browser.
  const isTaken = await page.evaluate(() => !document.body.dispatchEvent(new DragEvent("dragenter", { bubbles: true, cancelable: true })));
  assert.ok(!isTaken);
});
