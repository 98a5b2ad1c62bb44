// Compares the messages and clients of a capture with those of the command line.

import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { Capture, load, parse } from "broker-codecs";

await load();

const path = (name) => fileURLToPath(new URL(`../../../testdata/${name}`, import.meta.url));

function rows(command, ...names) {
  const text = execFileSync(process.env.WIRESCOPE, [command, "--json", "--quiet", ...names.map(path)], { encoding: "utf8" });
  return text.trim().split("\n").map((line) => parse(line));
}

const messages = (capture) => Array.from({ length: capture.messageCount }, (_, index) => capture.message(index));

test("messages and clients are those of the command line", () => {
  const capture = new Capture({ messages: true });
  capture.feed(readFileSync(path("bmq/broker/flow.pcap")));
  capture.finish();
  assert.deepEqual(messages(capture), rows("messages", "bmq/broker/flow.pcap"));
  assert.deepEqual(capture.clients(), rows("clients", "bmq/broker/flow.pcap"));
  assert.deepEqual([...capture.matchingMessages("fate = unconfirmed")], [8, 9, 10, 11]);
  assert.equal(new TextDecoder().decode(capture.payload(8)), "m8");
  assert.deepEqual(capture.overview().fates, { confirmed: 8, unconfirmed: 4 });
  const { messages: added, unconfirmed } = capture.overview().timeline;
  assert.deepEqual([added.reduce((sum, count) => sum + count), Math.max(...unconfirmed), unconfirmed.at(-1)], [12, 5, 4]);
  assert.throws(() => capture.matchingMessages("fate = lost"), /expected refused/);
  assert.throws(() => capture.message(12), /does not exist/);
  assert.deepEqual([...capture.matchingMessages("fate = unconfirmed", 10, Infinity)], [10, 11]);
  assert.throws(() => capture.matchingMessages(capture.filter("queue = fl")), TypeError);
  assert.equal(capture.summary(1, null), capture.summary(1));
  capture.free();
});

test("messages and clients need the option and the end of the input", () => {
  for (const [options, error] of [[undefined, /set the option `messages`/], [{ messages: true }, /call finish first/]]) {
    const capture = new Capture(options);
    capture.feed(readFileSync(path("bmq/broker/flow.pcap")));
    if (options === undefined) capture.finish();
    assert.equal(capture.length, 26);
    assert.throws(() => capture.messageCount, error);
    for (const name of ["message", "payload", "readablePayload", "clients", "overview"]) assert.throws(() => capture[name](0), error);
    capture.free();
  }
});

test("finish keeps the packets that a merge holds back", () => {
  const capture = new Capture();
  capture.merge(2);
  capture.feed(readFileSync(path("bmq/broker/flow.pcap")));
  capture.finish();
  assert.equal(capture.length, 26);
  capture.free();
});

test("the note at the limit on memory names no option of the command line", async () => {
  const { bmq } = await load();
  const uri = `bmq://domain/${"q".repeat(1 << 20)}`;
  const capture = new Capture({ protocol: "bmq", messages: true });
  let note;
  for (let qId = 0; qId < 200 && note === undefined; qId++) {
    const control = { rId: qId, openQueue: { handleParameters: { uri: uri + qId, qId, flags: 2, readCount: 1 } } };
    capture.feed(bmq.encode({ type: "CONTROL", message: { encoding: "BER", control } }));
    note = capture.notes().find((one) => one.note === "limit");
  }
  assert.match(note.text, /limit on memory/);
  assert.doesNotMatch(note.text + note.shown, /--/);
  capture.free();
});

test("captures are merged by time, in chunks of any size", () => {
  const names = ["operators/consumer.pcap", "operators/producer.pcap"];
  const rest = names.map((name) => readFileSync(path(name)));
  const capture = new Capture({ messages: true });
  capture.merge(names.length);
  for (let file = capture.wantedFile; file !== undefined; file = capture.wantedFile) {
    capture.feed(rest[file].subarray(0, 3));
    rest[file] = rest[file].subarray(3);
  }
  capture.finish();
  assert.deepEqual(messages(capture), rows("messages", "operators/merged.pcap"));
  assert.throws(() => capture.merge(2), /before feed/);
  assert.throws(() => capture.merge(-1), RangeError);
  capture.free();
});

test("filters on types and queues select the frames that the command line selects", () => {
  const place = ({ conn, dir, offset }) => `${conn} ${dir} ${offset}`;
  const filters = [
    "type = ack",
    "type = openQueue",
    "type = COMMAND or type = Enqueue",
    "not type = PUT",
    "type != CONTROL and length > 100",
    "type = PUSH or error exists",
    "queue = fl or queue = orders",
  ];
  for (const name of ["pcap/three-protocols.pcap", "pcap/gap-across-frames.pcap", "bmq/broker/flow.pcap"]) {
    const capture = new Capture();
    capture.feed(readFileSync(path(name)));
    capture.finish();
    for (const text of filters) {
      const filter = capture.filter(text);
      // The status is 1 for a capture with a malformed frame.
      const { stdout } = spawnSync(process.env.WIRESCOPE, ["decode", "--json", "--where", text, path(name)], { encoding: "utf8" });
      const expected = stdout.split("\n").slice(0, -1).map((line) => place(parse(line)));
      assert.deepEqual(Array.from(capture.matches(filter), (index) => place(capture.line(index))), expected, `${name}: ${text}`);
      filter.free();
    }
    capture.free();
  }
});
