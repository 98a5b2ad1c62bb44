// Text stays text after a `TextDecoder` has given up, as that of Safari does after 2 GiB, and in buffers that it refuses.

import assert from "node:assert/strict";
import { test } from "node:test";
import { decode } from "./compare.mjs";

const decoders = [];
globalThis.TextDecoder = class extends TextDecoder {
  isSpent = false;

  constructor(...options) {
    super(...options);
    decoders.push(this);
  }

  decode(bytes) {
    if (this.isSpent) throw new RangeError("Bad value");
    if (bytes?.buffer?.resizable || bytes?.buffer instanceof SharedArrayBuffer) throw new TypeError("Browsers refuse this buffer");
    return super.decode(bytes);
  }
};

// The entries create their decoder when they are imported.
const [bmq, fila, mx] = await Promise.all(["bmq", "fila", "mx"].map(async (name) => (await import(`broker-codecs/${name}`)).load()));

const put = (value) => ({
  type: "PUT",
  messages: [{ queueId: 1, guid: "40000000000000711162E23AD5B4A14A", payload: Uint8Array.of(1), properties: [{ name: "p", type: "STRING", value }] }],
});
const spendAll = () => decoders.forEach((decoder) => (decoder.isSpent = true));

/** Returns the bytes in a resizable and in a shared buffer. */
function inRefusedBuffers(bytes) {
  const buffers = [new ArrayBuffer(bytes.length, { maxByteLength: 4096 }), new SharedArrayBuffer(bytes.length)];
  for (const buffer of buffers) new Uint8Array(buffer).set(bytes);
  return buffers;
}

// The entries decode short ASCII only once. The byte order mark shows that a new decoder has the same options.
const TEXT = "\uFEFFdéjà vu";

for (const [name, codec, frame] of [
  ["bmq", bmq, put(TEXT)],
  ["fila", fila, { type: "Enqueue", request_id: 1, messages: [{ queue: TEXT, payload: Uint8Array.of(1) }] }],
  ["mx", mx, { type: "COMMAND", command: "PUBLISH", requestId: "1", payload: { message: TEXT } }],
]) {
  test(`${name} gives the same frame each time that its decoder gives up`, () => {
    const bytes = codec.encode(frame);
    const expected = decode(codec, bytes);
    assert.ok(JSON.stringify(expected).includes(TEXT));
    for (let round = 0; round < 2; round++) {
      spendAll();
      assert.deepEqual(decode(codec, bytes), expected);
    }
  });

  test(`${name} reads text from resizable and shared buffers`, () => {
    const bytes = codec.encode(frame);
    for (const buffer of inRefusedBuffers(bytes)) assert.deepEqual(codec.decoder().feed(buffer), decode(codec, bytes));
  });
}

test("bytes that are not UTF-8 stay bytes in such buffers", () => {
  const value = Uint8Array.of(0xff, 0xfe);
  for (const buffer of inRefusedBuffers(bmq.encode(put(value)))) {
    assert.deepEqual(bmq.decoder().feed(buffer)[0].messages[0].properties[0].value, value);
  }
});

test("bytes that are not UTF-8 stay bytes, and replace no decoder that works", () => {
  const value = Uint8Array.of(0xff, 0xfe);
  const decoded = () => decode(bmq, bmq.encode(put(value)))[0].messages[0].properties[0].value;
  spendAll();
  assert.deepEqual(decoded(), value);
  const count = decoders.length;
  assert.deepEqual(decoded(), value);
  assert.equal(decoders.length, count);
});
