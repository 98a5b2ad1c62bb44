// The forms of input that the package accepts, and its advice for others.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { runInNewContext } from "node:vm";
import { Capture, load, toHex } from "broker-codecs";

const { bmq, fila, detect } = await load();
const HEARTBEAT = Uint8Array.of(0, 0, 0, 8, 0x4b, 2, 0, 0);

function captureOf(bytes) {
  const capture = new Capture();
  capture.feed(bytes);
  capture.finish();
  return capture;
}

test("buffers and their views give the same results as a Uint8Array", () => {
  const { buffer } = Uint8Array.of(9, 9, ...HEARTBEAT, 9, 9);
  const shared = new SharedArrayBuffer(8);
  new Uint8Array(shared).set(HEARTBEAT);
  const foreign = runInNewContext(`Uint8Array.of(${HEARTBEAT})`);
  const results = (bytes) => [
    bmq.decode(bytes),
    bmq.decoder().feed(bytes),
    bmq.explain(bytes),
    bmq.encode({ type: "PUT", message: { messages: [{ queueId: 3, guid: "40".repeat(16), payload: bytes }] } }),
    captureOf(bytes).line(0),
    detect(bytes),
    toHex(bytes),
  ];
  const views = [new DataView(buffer, 2, 8), new Uint16Array(buffer, 2, 4), foreign];
  for (const bytes of [HEARTBEAT.buffer, shared, foreign.buffer, ...views]) {
    assert.deepEqual(results(bytes), results(HEARTBEAT));
  }
});

test("other values are refused with advice", () => {
  assert.throws(() => bmq.decode("00"), /fromHex/);
  assert.throws(() => bmq.decode([0]), /Uint8Array.from/);
  assert.throws(() => bmq.decode(new Blob([])), /await blob.arrayBuffer/);
  assert.throws(() => bmq.decode(Promise.resolve(HEARTBEAT)), /await it/);
  assert.throws(() => bmq.decode(8), /must be a Uint8Array/);
  for (const line of ["{}", null, undefined, [7]]) assert.throws(() => bmq.encode(line), /must be an object/);
});

for (const [layout, file] of [["specified", "fila.bin"], ["deployed", "fila-deployed.bin"]]) {
  test(`Fila lines of the ${layout} layout encode by the name of their type`, () => {
    const bytes = readFileSync(new URL(`../../../testdata/released/${file}`, import.meta.url));
    const lines = fila.decode(bytes, { layout, showSecrets: true }).filter((line) => typeof line.type === "string");
    assert.ok(lines.length > 30);
    assert.deepEqual(fila.encode(lines.map((line) => ({ ...line, opcode: undefined }))), fila.encode(lines));
  });
}

test("an opcode overrides the type, and unknown types are refused", () => {
  const ping = { type: "Ping", request_id: 7, message: {} };
  assert.equal(toHex(fila.encode(ping)), "00000006030000000007");
  assert.equal(toHex(fila.encode({ ...ping, opcode: "0x04" })), "00000006040000000007");
  assert.throws(() => fila.encode({ ...ping, type: "Credit", layout: "deployed" }), /deployed layout has no "Credit"/);
  assert.throws(() => fila.encode({ ...ping, type: undefined }), /or set opcode/);
  assert.throws(() => fila.encode({ ...ping, layout: "auto" }), /layout: must be/);
});

test("a capture iterates over its lines until it is freed", () => {
  const capture = captureOf(Uint8Array.of(...HEARTBEAT, ...HEARTBEAT));
  assert.deepEqual([...capture], [capture.line(0), capture.line(1)]);
  capture.free();
  assert.throws(() => [...capture], /was freed; create a new Capture/);
});

test("merged files give their names to their lines, and an empty one is no loss", () => {
  const rest = [new Uint8Array(), ...["producer", "consumer"].map((name) => readFileSync(new URL(`../../../testdata/operators/${name}.pcap`, import.meta.url)))];
  const capture = new Capture({ fileNames: ["empty", "producer", "consumer"] });
  capture.merge(rest.length);
  for (let file = capture.wantedFile; file !== undefined; file = capture.wantedFile) {
    capture.feed(rest[file]);
    rest[file] = new Uint8Array();
  }
  capture.finish();
  assert.equal(capture.matches(capture.filter("file = producer")).length, 10);
  assert.ok([...capture].every(({ type, file }) => type !== "PUSH" || file === "consumer"));
  assert.deepEqual(capture.notes().filter(({ file }) => file === 0).map(({ note, text }) => [note, text]), [["format", "the input is empty"]]);
  assert.ok(!("file" in captureOf(HEARTBEAT).line(0)));
});
