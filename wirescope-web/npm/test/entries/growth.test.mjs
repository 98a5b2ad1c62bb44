// These tests need more memory than `memory.test.mjs` allows an instance.

import assert from "node:assert/strict";
import { test } from "node:test";
import { load } from "broker-codecs/bmq";

test("a very large instance is replaced at once, and a large one keeps no process running", async (context) => {
  const bmq = await load();
  const started = context.mock.method(WebAssembly, "Instance").mock;
  const push = (length) => bmq.encode({ type: "PUSH", messages: [{ queueId: 1, payload: new Uint8Array(length) }] });
  push(20 << 20);
  assert.equal(started.callCount(), 0);
  assert.ok(!process.getActiveResourcesInfo().includes("Timeout"));
  push(60 << 20);
  assert.equal(started.callCount(), 1);
});
