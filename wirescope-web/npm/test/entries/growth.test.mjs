// These tests need more memory than `memory.test.mjs` allows an instance.

import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { load } from "broker-codecs/bmq";

let isFreed = false;
const registry = new FinalizationRegistry(() => (isFreed = true));
const { instantiate } = WebAssembly;
WebAssembly.instantiate = async (module) => {
  const instance = await instantiate(module);
  registry.register(instance.exports.memory);
  return instance;
};

const bmq = await load();
const push = (length) => bmq.encode({ type: "PUSH", messages: [{ queueId: 1, payload: new Uint8Array(length) }] });

test("an idle process frees a large instance", async () => {
  push(10 << 20);
  for (let round = 0; round < 60 && !isFreed; round++) await setTimeout(100);
  assert.ok(isFreed);
});

test("a very large instance is replaced at once, and a large one keeps no process running", (context) => {
  const started = context.mock.method(WebAssembly, "Instance").mock;
  push(20 << 20);
  assert.equal(started.callCount(), 0);
  assert.ok(!process.getActiveResourcesInfo().includes("Timeout"));
  push(60 << 20);
  assert.equal(started.callCount(), 1);
});
