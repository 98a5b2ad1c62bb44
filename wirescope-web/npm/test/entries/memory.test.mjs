// One stream cannot end the others, and the memory of a long frame is given back.

import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate, setTimeout } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { deflateSync } from "node:zlib";
import { load as loadBmq } from "broker-codecs/bmq";
import { load as loadFila } from "broker-codecs/fila";

const MIB = 1 << 20;

/** A large instance is replaced within this many milliseconds. */
const GRACE = 1100;

// An instance runs out of memory at 64 MiB instead of 4 GiB.
setFlagsFromString("--wasm-max-mem-pages=1024");
setFlagsFromString("--expose-gc");
const collect = runInNewContext("gc");

const memories = [];
function watch(instance) {
  memories.push(new WeakRef(instance.exports.memory));
  return instance;
}
const { instantiate, Instance } = WebAssembly;
WebAssembly.instantiate = async (module) => watch(await instantiate(module));
WebAssembly.Instance = new Proxy(Instance, { construct: (_, [module]) => watch(new Instance(module)) });

/** Returns the MiB of all instances that the garbage collector cannot free. */
async function keptMemory() {
  await setImmediate();
  collect();
  return memories.reduce((sum, memory) => sum + (memory.deref()?.buffer.byteLength ?? 0), 0) / MIB;
}

const [bmq, fila] = await Promise.all([loadBmq(), loadFila()]);
const push = (payload) => bmq.encode({ type: "PUSH", messages: [{ queueId: 1, payload }] });
const enqueue = (length, maxFrame) =>
  fila.encode({ type: "Enqueue", request_id: 1, messages: [{ queue: "q", payload: new Uint8Array(length) }] }, { maxFrame });
const outcomes = (frames) => frames.map((frame) => frame.error?.reason ?? frame.type);

/** Returns a PUSH that inflates to `length` bytes. */
function compressed(length) {
  const event = push(deflateSync(new Uint8Array(length), { level: 1 }));
  event[15] |= 1 << 5;
  return event;
}

test("a frame that exhausts the memory ends only its stream, after the frames before it", async () => {
  const small = push(Uint8Array.of(1));
  const long = compressed(70 * MIB);
  const other = bmq.decoder();
  other.feed(small.subarray(0, 9));
  for (const split of [0, small.length + 20]) {
    const decoder = bmq.decoder();
    const bytes = Buffer.concat([small, long, small]);
    const frames = [...decoder.feed(bytes.subarray(0, split)), ...decoder.feed(bytes.subarray(split)), ...decoder.finish()];
    assert.deepEqual(outcomes(frames), ["PUSH", "out_of_memory"]);
    assert.deepEqual([frames[1].offset, frames[1].error.fatal, decoder.isBroken], [small.length, true, true]);
  }
  assert.throws(() => push(new Uint8Array(40 * MIB)), RangeError);
  assert.deepEqual(outcomes(other.feed(small.subarray(9))), ["PUSH"]);
  assert.deepEqual(push(Uint8Array.of(1)), small);
  assert.ok((await keptMemory()) < 8);
});

test("a trap ends the Fila streams that lost a message, and no others", async () => {
  const parts = enqueue(5000, 1000);
  const [idle, unfinished] = [fila.decoder(), fila.decoder()];
  assert.deepEqual(outcomes([...idle.feed(parts.subarray(0, 2500)), ...idle.feed(parts.subarray(2500))]), ["Enqueue"]);
  unfinished.feed(parts.subarray(0, 2500));

  const greedy = fila.decoder({ maxMessage: 500 * MIB });
  const part = enqueue(MIB, MIB / 2).subarray(0, MIB / 2 + 4);
  assert.deepEqual(outcomes(Array.from({ length: 140 }, () => greedy.feed(part)).flat()), ["out_of_memory"]);
  assert.ok((await keptMemory()) < 8);
  assert.deepEqual(outcomes(unfinished.feed(parts.subarray(2500))), ["out_of_memory"]);
  assert.deepEqual(outcomes(idle.feed(parts)), ["Enqueue"]);
});

test("the memory of a long frame is given back, and an unfinished message survives that", async () => {
  const decoder = bmq.decoder();
  assert.equal(decoder.feed(compressed(12 * MIB))[0].messages[0].payload.length, 12 * MIB);
  await setTimeout(GRACE);
  assert.ok((await keptMemory()) < 8);

  const parts = enqueue(5000, 1000);
  const unfinished = fila.decoder();
  unfinished.feed(parts.subarray(0, 2500));
  assert.deepEqual(outcomes(fila.decoder().feed(enqueue(15 * MIB, 0))), ["Enqueue"]);
  assert.deepEqual(unfinished.feed(parts.subarray(2500)), fila.decoder().feed(parts));
  await setTimeout(GRACE);
  assert.ok((await keptMemory()) < 8);
  assert.deepEqual([...decoder.finish(), ...unfinished.finish()], []);
});

test("long frames in a row use the same memory", async () => {
  const before = memories.length;
  const [events, messages] = [bmq.decoder(), fila.decoder()];
  for (let round = 0; round < 5; round++) {
    assert.deepEqual(outcomes(events.feed(push(new Uint8Array(10 * MIB)))), ["PUSH"]);
    assert.deepEqual(outcomes(messages.feed(enqueue(6 * MIB, MIB))), ["Enqueue"]);
  }
  assert.equal(memories.length, before);
  await setTimeout(GRACE);
  assert.equal(memories.length, before + 2);
  assert.ok((await keptMemory()) < 8);
});

test("the unfinished messages of dropped Fila decoders do not pile up", async () => {
  const unfinished = enqueue(MIB, 1000).subarray(0, -1);
  for (let round = 0; round < 100; round++) assert.deepEqual(fila.decoder().feed(unfinished), []);
  assert.ok((await keptMemory()) < 24);
});

test("a Fila stream remembers a refused message until its last frame", () => {
  const parts = enqueue(5000, 1000);
  const decoder = fila.decoder({ maxMessage: 1500 });
  const frames = [parts.subarray(0, 3500), parts.subarray(3500), enqueue(1, 0)].flatMap((chunk) => decoder.feed(chunk));
  assert.deepEqual(outcomes(frames), ["message_too_large", "Enqueue"]);
});
