// Tests the page with a capture that does not fit its memory.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { load } from "broker-codecs";
import { openPage, pick } from "./harness.mjs";

/** Returns a stream of different messages. */
async function stream(count) {
  const { bmq } = await load();
  const guid = "40" + "AB".repeat(15);
  const one = Buffer.from(bmq.encode({ type: "PUT", message: { messages: [{ queueId: 0, guid, payload: "00" }] } }));
  const all = Buffer.alloc(count * one.length, one);
  for (let at = one.indexOf(guid, "hex") + 4; at < all.length; at += one.length) all.writeUInt32BE(at, at);
  return all;
}

test("the page says that memory ran out, names the program, and works again", async () => {
  const small = readFileSync(new URL("../../../testdata/bmq/broker/flow.pcap", import.meta.url));
  // With 16 MiB, the module stops at the messages of the first file. It refuses the second one at once.
  const { page, faults, shot, close } = await openPage({ path: "", args: ["--js-flags=--wasm-max-mem-pages=256"] });
  try {
    for (const large of [await stream(60_000), Buffer.alloc(17 << 20)]) {
      await pick(page, "large.bin", large);
      assert.match(await page.innerText("main"), /ran out of memory[^]*wirescope clients/);
      await shot("out-of-memory");
      await pick(page, "flow.pcap", small);
      assert.match(await page.innerText("#overview-summary"), /^12 messages/);
    }
    assert.deepEqual(faults, []);
  } finally {
    await close();
  }
});
