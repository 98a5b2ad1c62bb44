// Prints the speed and the size of the single codecs as Markdown tables.

import assert from "node:assert/strict";
import { load as loadInspector } from "broker-codecs";
import { load as loadBmq } from "broker-codecs/bmq";
import { load as loadFila } from "broker-codecs/fila";
import { load as loadMx } from "broker-codecs/mx";
import * as plain from "./plain.mjs";
import { sizeOf } from "./sizes.mjs";

const [inspector, bmq, fila, mx] = await Promise.all([loadInspector(), loadBmq(), loadFila(), loadMx()]);

const ROUNDS = 15;
const WINDOW_MICROSECONDS = 15_000;

/** Keeps the last result, so that the engine cannot skip its creation. */
const results = [];

/** Returns the CPU time of `count` calls in microseconds. It includes the threads of the garbage collector. */
function time(work, count) {
  const start = process.cpuUsage();
  for (let call = 0; call < count; call++) results[0] = work();
  const { user, system } = process.cpuUsage(start);
  return user + system;
}

/** Returns the median time of one call of each function. They take turns. */
function measure(works) {
  const counts = works.map((work) => {
    // The first round warms the code up.
    let count = 1;
    while (time(work, count) < 8 * WINDOW_MICROSECONDS) count *= 2;
    return Math.ceil((count * WINDOW_MICROSECONDS) / time(work, count));
  });
  const rounds = Array.from({ length: ROUNDS }, () => works.map((work, at) => time(work, counts[at]) / counts[at]));
  return works.map((_, at) => rounds.map((round) => round[at]).sort((a, b) => a - b)[ROUNDS >> 1]);
}

function row(name, { ours, baseline, lines, views }) {
  const [own, base, inspected, viewed] = measure([ours, baseline, lines, ...(views ? [views] : [])]);
  const ratios = [(own / base).toFixed(2), views ? (own / viewed).toFixed(2) : "", (inspected / own).toFixed(0)];
  console.log(`| ${[name, own.toFixed(2), base.toFixed(2), ...ratios].join(" | ")} |`);
}

/** Measures decoding, after checking that both sides agree on the members that `pick` returns. */
function decodeRow(name, protocol, codec, frame, pick) {
  const bytes = Buffer.from(codec.encode(frame));
  const [ours, baseline, views, lines] = [codec.decoder(), plain[protocol].decoder(true), plain[protocol].decoder(false), inspector[protocol].decoder()];
  const picked = (decoder) => decoder.feed(bytes)[0].messages.map((message) => ({ ...pick(message), payload: [...message.payload] }));
  assert.equal(picked(ours).length, frame.messages.length);
  assert.deepEqual(picked(baseline), picked(ours));
  row(name, {
    ours: () => ours.feed(bytes),
    baseline: () => baseline.feed(bytes),
    views: () => views.feed(bytes),
    lines: () => lines.feed(bytes),
  });
}

/** Measures encoding, after checking that all sides agree on what `read` returns for their bytes. */
function encodeRow(name, protocol, codec, frame, read = (bytes) => Buffer.from(bytes)) {
  const { messages, ...head } = frame;
  const works = {
    ours: () => codec.encode(frame),
    baseline: () => plain[protocol].encode(frame),
    lines: () => inspector[protocol].encode({ ...head, message: { messages } }),
  };
  for (const work of Object.values(works)) assert.deepEqual(read(work()), read(works.ours()));
  row(name, works);
}

const BATCHES = [["1 × 100 B", 1, 100], ["100 × 100 B", 100, 100], ["10 × 10 kB", 10, 10_000]];

/** Returns messages with different ids and payloads. */
function batch(count, length, make) {
  return Array.from({ length: count }, (_, index) => {
    const id = (0x4000_0000 + index * 7919).toString(16).toUpperCase().repeat(4);
    return make(id, Buffer.from(Array.from({ length }, (_, at) => (at * 31 + index) & 0xff)), index);
  });
}

const order = (index) => ({ id: index, item: `item-${index}`, price: 12.5, paid: true });
const headersOf = (index) => [["tenant", "acme"], ["order", `order-${index}`]];

console.log(`Node ${process.versions.node}\n`);
console.log("| work | ours, µs | plain, µs | ours : plain | ours : plain without copy | inspector : ours |");
console.log("|---|---:|---:|---:|---:|---:|");
for (const [name, count, length] of BATCHES) {
  const messages = batch(count, length, (guid, payload) => ({ queueId: 1, guid, payload, subscriptions: [{ id: 7 }] }));
  decodeRow(`bmq decode PUSH, ${name}`, "bmq", bmq, { type: "PUSH", messages }, ({ queueId, guid }) => ({ queueId, guid }));
}
for (const [name, count, length] of BATCHES) {
  const messages = batch(count, length, (guid, payload) => ({ queueId: 1, guid, payload }));
  encodeRow(`bmq encode PUT, ${name}`, "bmq", bmq, { type: "PUT", messages });
}
{
  const messages = batch(10, 0, (guid, _, index) => {
    const text = JSON.stringify(Array.from({ length: 200 }, (_, at) => order(index * 7919 + at * at)));
    return { queueId: 1, guid, compression: "ZLIB", payload: Buffer.from(text).subarray(0, 10_000) };
  });
  decodeRow("bmq decode PUSH, 10 × 10 kB, zlib", "bmq", bmq, { type: "PUSH", messages }, ({ queueId, guid }) => ({ queueId, guid }));
  // Libraries compress in different ways, so only the decoded events are equal.
  encodeRow("bmq encode PUT, 10 × 10 kB, zlib", "bmq", bmq, { type: "PUT", messages }, (bytes) => bmq.decoder().feed(bytes));
}
for (const [name, count, length] of BATCHES) {
  const times = { enqueued_at: 1_767_225_600_000, leased_at: 1_767_225_600_250, lease_expires_at: 1_767_225_630_250 };
  const counts = { weight: 1, attempt_count: 1, redrive_count: 0 };
  const messages = batch(count, length, (id, payload, index) => {
    return { message_id: id, queue: "orders", headers: headersOf(index), payload, fairness_key: "acme", ...counts, ...times };
  });
  decodeRow(`fila decode Delivery, ${name}`, "fila", fila, { type: "Delivery", layout: "specified", request_id: 5, messages }, (all) => all);
}
for (const [name, count, length] of BATCHES) {
  const messages = batch(count, length, (_, payload, index) => ({ queue: "orders", headers: headersOf(index), payload }));
  encodeRow(`fila encode Enqueue, ${name}`, "fila", fila, { type: "Enqueue", layout: "specified", request_id: 5, messages });
}
const BODIES = [
  ["100 B of text", "x".repeat(100)],
  ["10 kB of text", "x".repeat(10_000)],
  ["10 kB of objects", Array.from({ length: 190 }, (_, index) => order(index))],
];
for (const [name, body] of BODIES) {
  const id = "3f0c6b1e-8a53-4c0e-9d57-0b6f1c2a7e44";
  const payload = { consumerTag: id, queueName: "orders", messageId: id, deliveryTag: id, body, headers: {}, deliveryCount: 1 };
  const bytes = Buffer.from(mx.encode({ type: "EVENT", event: "MESSAGE_DELIVERED", payload }));
  const text = bytes.toString("utf8", 4);
  const [ours, lines] = [mx.decoder(), inspector.mx.decoder()];
  assert.deepEqual(ours.feed(bytes), [JSON.parse(text)]);
  row(`mx decode, ${name}`, { ours: () => ours.feed(bytes), baseline: () => JSON.parse(text), lines: () => lines.feed(bytes) });
}
for (const [name, body] of BODIES) {
  const frame = { version: 1, type: "COMMAND", command: "PUBLISH", requestId: "1", payload: { exchangeName: "shop", routingKey: "orders", message: body } };
  const works = { ours: () => mx.encode(frame), baseline: () => plain.mx.encode(frame), lines: () => inspector.mx.encode({ type: "COMMAND", message: frame }) };
  for (const work of Object.values(works)) assert.ok(Buffer.from(works.ours()).equals(work()));
  row(`mx encode, ${name}`, works);
}

console.log("\n| entry | WebAssembly, KiB | JavaScript, KiB | together, KiB |\n|---|---:|---:|---:|");
for (const entry of ["broker-codecs/bmq", "broker-codecs/fila", "broker-codecs/mx", "broker-codecs"]) {
  const { wasm, scripts } = sizeOf(entry);
  console.log(`| \`${entry}\` | ${[wasm, scripts, wasm + scripts].map((size) => (size / 1024).toFixed(0)).join(" | ")} |`);
}
