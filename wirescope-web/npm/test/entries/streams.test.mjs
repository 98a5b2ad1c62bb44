// Errors, limits and memory in streams.

import assert from "node:assert/strict";
import { test } from "node:test";
import { runInNewContext } from "node:vm";
import { decode } from "./compare.mjs";
import { streams } from "./streams.mjs";

/** Loads an entry, and finds the memory of its first instance, which the package does not export. */
async function loadWatched(protocol) {
  const { instantiate } = WebAssembly;
  let instance;
  WebAssembly.instantiate = async (module) => (instance = await instantiate(module));
  const codec = await (await import(`broker-codecs/${protocol}`)).load();
  WebAssembly.instantiate = instantiate;
  return { ...codec, memory: () => instance.exports.memory.buffer.byteLength };
}

const codecs = { bmq: await loadWatched("bmq"), fila: await loadWatched("fila"), mx: await loadWatched("mx") };
const { bmq, fila, mx } = codecs;

const filled = (length, byte) => new Uint8Array(length).fill(byte);
const push = (...messages) => bmq.encode({ type: "PUSH", messages: messages.map((more) => ({ queueId: 1, ...more })) });
const parts = (payload) => fila.encode({ type: "Enqueue", request_id: 1, messages: [{ queue: "q", payload }] }, { maxFrame: 1000 });

test("memory does not grow over a long stream, or with decoders that are dropped", () => {
  const chunks = {
    bmq: Buffer.concat([push({ payload: filled(100, 1) }, { payload: filled(5000, 2), compression: "ZLIB" })]),
    fila: parts(filled(5000, 3)),
    mx: mx.encode({ type: "EVENT", event: "E", payload: { text: "x".repeat(5000) } }),
  };
  for (const [protocol, chunk] of Object.entries(chunks)) {
    const codec = codecs[protocol];
    const decoder = codec.decoder();
    const run = (rounds) => {
      for (let round = 0; round < rounds; round++) {
        assert.equal(decoder.feed(chunk.subarray(0, 77)).length + decoder.feed(chunk.subarray(77)).length, 1);
        codec.decoder().feed(chunk.subarray(0, 77));
      }
      return codec.memory();
    };
    const before = run(10);
    assert.equal(run(5000), before, protocol);
  }
});

test("a long chunk of short frames does not enlarge the module", () => {
  const event = push({ payload: filled(1000, 1) });
  const before = bmq.memory();
  assert.equal(bmq.decoder().feed(Buffer.concat(Array(20_000).fill(event))).length, 20_000);
  assert.ok(bmq.memory() - before < 4 << 20);
});

test("payloads stay valid after later calls, also if the memory grows", () => {
  const bytes = Buffer.concat([1, 2, 3].map((byte) => push({ payload: filled(2000, byte), compression: byte === 2 ? "ZLIB" : "NONE" })));
  const kept = [bytes.length, 700].flatMap((length) => decode(bmq, bytes, {}, () => length));
  const long = filled(20 << 20, 9);
  assert.deepEqual(decode(bmq, push({ payload: long }), {}, () => 3 << 20)[0].messages[0].payload, long);
  assert.deepEqual(kept.map(({ messages }) => messages[0].payload), [1, 2, 3, 1, 2, 3].map((byte) => filled(2000, byte)));
  assert.equal(kept[0].messages[0].payload.buffer, bytes.buffer);
});

test("a malformed message costs neither its event nor the stream", () => {
  const messages = [1, 2, 3].map((queueId) => ({ queueId, payload: filled(3, queueId) }));
  const good = bmq.encode({ type: "PUT", messages });
  const bad = good.with(8 + 40 + 36, 0);
  const [, event, { offset, item, error }, next] = decode(bmq, Buffer.concat([good, bad, good]));
  assert.deepEqual(event.messages.map(({ queueId }) => queueId), [1, 3]);
  assert.deepEqual([offset, item, error.reason, error.field, error.offset, error.fatal], [good.length, 1, "checksum", "crc32c", 76, false]);
  assert.equal(next.messages.length, 3);
});

test("a malformed message has the ids to answer it, and the next ones are still read", () => {
  const guid = "40000000000000711162E23AD5B4A14A";
  const idsOf = (frame) => Object.fromEntries(Object.entries(frame).filter(([name]) => !["type", "offset", "error"].includes(name)));
  const properties = ["a", "b"].map((name) => ({ name, type: "STRING", value: "x" }));
  const foreign = bmq.encode({ type: "PUSH", messages: [{ queueId: 4, guid, properties, payload: filled(3, 1) }] }, { dialect: "node-sdk" });
  assert.deepEqual(idsOf(decode(bmq, foreign)[1]), { item: 0, queueId: 4, guid });

  const messages = [1, 2, 3, 4].map((id) => ({ queueId: id, correlationId: id, payload: filled(3, id) }));
  const good = bmq.encode({ type: "PUT", messages });
  // Wrong padding, an unknown compression, and a wrong checksum.
  const [event, ...faults] = decode(bmq, good.with(8 + 39, 9).with(48 + 7, 0xe9).with(88 + 36, 0));
  assert.deepEqual(event.messages.map(({ queueId }) => queueId), [4]);
  assert.deepEqual(faults.map(idsOf), [1, 2, 3].map((id) => ({ item: id - 1, queueId: id, guid: `0000000${id}`.padEnd(32, "0"), correlationId: id })));
  assert.deepEqual(faults.map(({ error }) => error.offset), [47, 55, 116]);
  // A header of one word has no ids, and its length cannot be trusted.
  assert.deepEqual(decode(bmq, good.with(8 + 7, 1)).map(idsOf), [{ messages: [] }, { item: 0 }]);
});

test("transferring an empty payload harms no decoder", () => {
  const bytes = fila.encode({ type: "Enqueue", layout: "deployed", request_id: 1, messages: [{ queue: "q", payload: filled(0) }] });
  const { payload } = decode(fila, bytes, { layout: "deployed" })[0].messages[0];
  structuredClone(payload, { transfer: [payload.buffer] });
  assert.equal(decode(fila, bytes, { layout: "deployed" }, () => 3)[0].type, "Enqueue");
});

test("a wrong length ends its own stream only", () => {
  const ping = fila.encode({ type: "Ping", request_id: 1 });
  const [broken, other] = [fila.decoder(), fila.decoder()];
  assert.deepEqual(other.feed(ping.subarray(0, 5)), []);
  const frames = broken.feed(Uint8Array.of(...ping, 0, 0, 0, 1, ...ping));
  assert.deepEqual([frames.length, frames[1].offset, frames[1].error.reason, broken.isBroken], [2, 10, "length_too_small", true]);
  assert.deepEqual([...broken.feed(ping), ...broken.finish()], []);
  assert.throws(() => broken.feed(ping), /was finished/);
  assert.deepEqual(other.feed(ping.subarray(5)), [frames[0]]);
});

test("limits apply", () => {
  const reasons = (...args) => decode(...args).map((frame) => frame.error?.reason ?? frame.type);
  const compressed = { payload: filled(5000, 0), compression: "ZLIB" };
  const two = push(compressed, compressed);
  assert.deepEqual(reasons(bmq, Buffer.concat([two, push(compressed)]), { maxInflated: 8000 }), ["PUSH", "too_long", "PUSH"]);
  assert.deepEqual(reasons(bmq, two, { maxFrame: 16 }), ["frame_too_large"]);
  assert.deepEqual(reasons(fila, parts(filled(5000, 0)), { maxMessage: 2000 }), ["message_too_large"]);
  assert.deepEqual(reasons(fila, parts(filled(5000, 0)).subarray(0, 1004)), ["eof_in_continuation"]);
  assert.deepEqual(reasons(mx, Uint8Array.of(0, 0, 0, 9), { maxFrame: 8 }), ["frame_too_large"]);
  assert.throws(() => mx.decoder({ maxFrame: 0 }), /maxFrame: must be an integer/);
});

test("Fila joins any number of frames, up to any maxMessage", async () => {
  const codec = await loadWatched("fila");
  const frames = (length, maxFrame) =>
    codec.encode({ type: "Enqueue", request_id: 1, messages: [{ queue: "q", payload: new Uint8Array(length) }] }, { maxFrame });
  const read = (bytes, options) => codec.decoder(options).feed(bytes).map((frame) => frame.error?.reason ?? frame.type);
  assert.deepEqual(read(frames(300_000, 64)), ["Enqueue"]);
  assert.deepEqual(read(frames(130 << 20, 1 << 20), { maxMessage: 131 << 20 }), ["Enqueue"]);
});

test("the unfinished messages of a Fila decoder have at most twice maxMessage", () => {
  const decoder = fila.decoder({ maxMessage: 4000 });
  const begin = (request_id) => {
    const frames = fila.encode({ type: "Enqueue", request_id, messages: [{ queue: "q", payload: filled(3900, 0) }] }, { maxFrame: 3900 });
    return decoder.feed(frames.subarray(0, 3904)).map((frame) => frame.error.reason);
  };
  assert.deepEqual([1, 2, 3].map(begin), [[], [], ["buffer_full"]]);
});

test("chunks can be any bytes, and nothing else", () => {
  const event = push({ payload: filled(4, 1) });
  const shared = new Uint8Array(new SharedArrayBuffer(event.length));
  shared.set(event);
  for (const chunk of [event.buffer, new DataView(event.buffer), shared, runInNewContext(`Uint8Array.of(${event})`)]) {
    assert.deepEqual(bmq.decoder().feed(chunk), bmq.decoder().feed(event));
  }
  assert.throws(() => bmq.decoder().feed(new Blob([])), /await blob.arrayBuffer/);
});

test("damaged fixtures never throw", () => {
  let seed = 1;
  const random = (below) => (seed = (seed * 48_271) % 0x7fff_ffff) % below;
  for (const { protocol, bytes, options } of streams.filter(({ bytes }) => bytes.length > 0 && bytes.length < 5000)) {
    for (let round = 0; round < 30; round++) {
      const damaged = Uint8Array.from(bytes);
      damaged[random(bytes.length)] ^= 1 << random(8);
      for (const frame of decode(codecs[protocol], damaged, options)) assert.notEqual(frame.type, undefined);
    }
  }
});
