// `encode` converts each value by the type of its member, or refuses it with the member's name.

import assert from "node:assert/strict";
import { test } from "node:test";
import { Capture, load, parse, stringify } from "broker-codecs";

const { bmq, fila, mx } = await load();
const GUID = "40000000000000711162E23AD5B4A14A";

const put = (more) => bmq.encode({ type: "PUT", message: { messages: [{ queueId: 1, guid: GUID, payload: "00", ...more }] } });
const property = (type, value, name = "p") => put({ properties: [{ name, type, value }] });
const control = (control) => bmq.encode({ type: "CONTROL", message: { encoding: "BER", control } });
const enqueue = (more) =>
  fila.encode({ type: "Enqueue", request_id: 1, message: { messages: [{ queue: "orders", headers: [], payload: "00", ...more }] } });
const ack = (id) => fila.encode({ type: "Ack", request_id: 1, message: { items: [{ queue: "q", message_id: id }] } });
const publish = (message, requestId = "1") =>
  mx.encode({ type: "COMMAND", message: { version: 1, command: "PUBLISH", requestId, payload: { message } } });

test("bytes for text are its UTF-8", () => {
  const hi = Buffer.from("hi");
  assert.deepEqual(enqueue({ queue: hi, headers: [[hi, hi]] }), enqueue({ queue: "hi", headers: [["hi", "hi"]] }));
  assert.deepEqual(property("STRING", hi, hi), property("STRING", "hi", "hi"));
  assert.deepEqual(property("STRING", { hex: hi }), property("STRING", "hi"));
  assert.deepEqual(property("STRING", Buffer.of(0xff)), property("STRING", { hex: "ff" }));
  assert.deepEqual(property("BINARY", hi), property("BINARY", "6869"));
  assert.deepEqual(put({ options: [{ type: "MSG_GROUP_ID", id: hi }] }), put({ options: [{ type: "MSG_GROUP_ID", id: "hi" }] }));
  assert.deepEqual(control({ rId: 1, adminCommand: { command: hi } }), control({ rId: 1, adminCommand: { command: "hi" } }));
  assert.deepEqual(publish(1, hi), publish(1, "hi"));
});

test("bytes inside a MessageX payload are hexadecimal text", () => {
  assert.deepEqual(publish(Buffer.from("hi")), publish("6869"));
});

test("ids can be 16 bytes", () => {
  assert.deepEqual(put({ guid: Buffer.from(GUID, "hex") }), put());
  assert.deepEqual(ack(Buffer.from(GUID, "hex")), ack("40000000-0000-0071-1162-e23ad5b4a14a"));
});

test("toJSON is used, and decoded bigints stay integers", () => {
  assert.deepEqual(publish({ at: new Date(0) }), publish({ at: "1970-01-01T00:00:00.000Z" }));
  assert.deepEqual(publish(parse("[18446744073709551615]")), publish([2n ** 64n - 1n]));
  assert.equal(stringify([new Date(0)]), JSON.stringify([new Date(0)]));
});

test("other values are refused with their member", () => {
  const consumer = { maxUnconfirmedMessage: 10 };
  const cases = [
    [() => enqueue({ queue: Buffer.of(0xff) }), /^message.messages\[0\].queue: is not UTF-8/],
    [() => put({ guid: Buffer.of(1) }), /guid: must have 16 bytes/],
    [() => put({ queueId: Buffer.of(0x12) }), /queueId: must not be bytes/],
    [() => property("INT64", Buffer.of(0x12)), /value: must not be bytes/],
    [() => publish(new Set([1])), /message.payload.message: must be JSON, not Set/],
    [() => put({ propertys: [] }), /propertys: unknown member; did you mean properties\?/],
    [() => control({ rId: 1, configureStream: { streamParameters: { subscriptions: [{ consumers: [consumer] }] } } }), /did you mean maxUnconfirmedMessages/],
  ];
  for (const [encode, message] of cases) assert.throws(encode, { message });
});

test("other unknown members stay allowed", () => {
  assert.deepEqual(put({ note: "mine", payloads: 2 }), put());
});

test("an edit converts its value too", () => {
  const capture = new Capture({ protocol: "fila" });
  capture.feed(enqueue());
  capture.finish();
  capture.edit(0, ["message", "messages", 0, "queue"], Buffer.from("mails"));
  assert.deepEqual(capture.saved(0), enqueue({ queue: "mails" }));
});
