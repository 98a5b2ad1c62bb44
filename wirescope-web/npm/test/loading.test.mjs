// A file of its own, because the module must not be loaded yet.

import assert from "node:assert/strict";
import { test } from "node:test";
import { Capture, Codec, detect, load } from "broker-codecs";

test("errors say what to do until the module is loaded", async () => {
  const [bmq, bytes] = [new Codec("bmq"), Uint8Array.of(0, 0, 0, 8, 0x4b, 2, 0, 0)];
  const uses = [() => new Capture(), () => detect(bytes), () => bmq.decode(bytes), () => bmq.explain(bytes), () => bmq.encoder()];
  await assert.rejects(load(bytes), /broker_codecs.wasm to load\(\)/);
  for (const use of uses) assert.throws(use, /call `await load\(\)` first/);
  await load();
  for (const use of uses) assert.ok(use());
});
