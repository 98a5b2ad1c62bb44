// `using` frees a capture and a saver, and nothing needs it.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { test } from "node:test";
import { Capture, load } from "broker-codecs";

await load();

test("using frees a capture and a saver, also after a call of free", () => {
  for (const isFreed of [false, true]) {
    let kept;
    {
      using capture = new Capture();
      capture.finish();
      using saver = capture.saver();
      kept = { capture, saver };
      if (isFreed) for (const object of [capture, saver]) object.free();
    }
    assert.throws(() => kept.capture.length, /the capture was freed/);
    assert.throws(() => kept.saver.finish(), /the saver was freed/);
  }
});

test("both work without Symbol.dispose", () => {
  // The property cannot be deleted, so this replaces `Symbol`.
  const program = `
    void Response;
    const real = Symbol;
    globalThis.Symbol = new Proxy(() => {}, { get: (_, name) => (name === "dispose" ? undefined : real[name]), apply: (_, __, [name]) => real(name) });
    const { Capture, load } = await import("broker-codecs");
    await load();
    const capture = new Capture();
    capture.finish();
    for (const object of [capture.saver(), capture]) {
      if (real.dispose in object || "undefined" in object) throw new Error("it has the method");
      object.free();
    }`;
  const options = { cwd: new URL(".", import.meta.url), encoding: "utf8" };
  const { status, stderr } = spawnSync(process.execPath, ["--input-type=module", "--eval", program], options);
  assert.equal(status, 0, stderr);
});
