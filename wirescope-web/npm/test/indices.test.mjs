// Each method that takes an index refuses an invalid one, and the capture stays usable.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { Capture, load } from "broker-codecs";

await load();
const FLOW = readFileSync(new URL("../../../testdata/bmq/broker/flow.pcap", import.meta.url));

const capture = new Capture({ messages: true });
capture.feed(FLOW);
capture.finish();

const filter = capture.filter("type = PUT");
const PLAIN = ["line", "lineText", "summary", "bytes", "original", "saved", "isCompressed", "explain", "related", "revert", "isEdited"];

/** Each method with the number of valid indices, and its other arguments. */
const METHODS = [
  ...PLAIN.map((name) => [name, capture.length]),
  ["summary", capture.length, filter],
  ["edit", capture.length, ["protocol"], "bmq"],
  ["editText", capture.length, ["protocol"], '"bmq"'],
  ...["message", "payload", "readablePayload"].map((name) => [name, capture.messageCount]),
];

for (const [name, length, ...rest] of METHODS) {
  test(`${name} refuses an invalid index`, () => {
    for (const index of [undefined, null, "0", 0n, [0]]) assert.throws(() => capture[name](index, ...rest), TypeError, String(index));
    for (const index of [-1, 0.5, NaN, Infinity, length, 2 ** 32]) assert.throws(() => capture[name](index, ...rest), RangeError, String(index));
    for (const index of [0, length - 1]) assert.doesNotThrow(() => capture[name](index, ...rest));
  });
}

test("survey refuses the index of a file that is not merged", () => {
  const merged = new Capture();
  merged.merge(2);
  for (const file of [undefined, -1, 0.5, 2]) assert.throws(() => merged.survey(file, FLOW), /file/);
  assert.doesNotThrow(() => merged.survey(1, FLOW));
});

test("a range may exceed the frames and the messages", () => {
  assert.equal(capture.columns(capture.length + 1).marks.length, 0);
  assert.equal(capture.matchingMessages("id exists", -5, 1000).length, capture.messageCount);
});
