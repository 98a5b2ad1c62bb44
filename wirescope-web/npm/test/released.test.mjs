// The exports and the stored lines of all releases keep working.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import * as api from "broker-codecs";

const FUNCTIONS = "detect fromHex load locate parse pointer stringify toHex";

const CLASSES = {
  Capture:
    "bytes columns edit explain feed filter finish free length line lineText matches notes original related reserve " +
    "revert saved summary types",
  Codec: "decode decoder encode encoder explain",
  StreamDecoder: "feed finish isBroken",
  StreamEncoder: "encode",
};

const MARKS = { ERROR: 1, FINDING: 2, SERVER_TO_CLIENT: 4, EDITED: 8 };

test("the released functions, classes and constants are still exported", () => {
  for (const name of FUNCTIONS.split(" ")) assert.equal(typeof api[name], "function", name);
  for (const [name, members] of Object.entries(CLASSES)) {
    for (const member of members.split(" ")) assert.ok(member in api[name].prototype, `${name}.${member}`);
  }
  assert.equal(typeof api.Capture.prototype[Symbol.iterator], "function");
  assert.deepEqual(api.Mark, { ...api.Mark, ...MARKS });
});

test("the exported module encodes stored lines to the same bytes", async () => {
  const codecs = await api.load(readFileSync(new URL(import.meta.resolve("broker-codecs/broker_codecs.wasm"))));
  const stored = (name) => readFileSync(new URL(`../../../testdata/released/${name}`, import.meta.url));
  for (const protocol of ["bmq", "fila", "mx"]) {
    const lines = stored(`${protocol}.jsonl`).toString().trim().split("\n").map((line) => api.parse(line));
    assert.ok(stored(`${protocol}.bin`).equals(codecs[protocol].encode(lines)), protocol);
  }
});
