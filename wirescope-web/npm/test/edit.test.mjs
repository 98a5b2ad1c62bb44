// An edit changes its own value, and those that it returns. Nothing else in the capture changes.

import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { deflateSync } from "node:zlib";
import { Capture, load, parse, stringify } from "broker-codecs";
import { randomOf, streams } from "./fixtures.mjs";

const { bmq, fila, mx } = await load();

const testdata = new URL("../../../testdata/", import.meta.url);
const data = (name) => readFileSync(new URL(name, testdata));
const MESSAGE = ["message", "messages", 0];

function open(bytes, options = { showSecrets: true }) {
  const capture = new Capture(options);
  capture.feed(bytes);
  capture.finish();
  return capture;
}

const leavesOf = (value, path) =>
  typeof value === "object" && value !== null
    ? Object.entries(value).flatMap(([name, member]) => leavesOf(member, [...path, Array.isArray(value) ? Number(name) : name]))
    : [[path, value]];
const valueAt = (line, path) => path.reduce((value, step) => value?.[step], line);

/** Sets a member, or without a value removes it. */
function put(line, path, value) {
  const owner = valueAt(line, path.slice(0, -1));
  if (value !== undefined) owner[path.at(-1)] = value;
  else if (Array.isArray(owner)) owner.length = Math.min(owner.length, path.at(-1));
  else Reflect.deleteProperty(owner, path.at(-1));
}

function otherValue(old, random) {
  if (typeof old === "boolean") return !old;
  if (typeof old !== "string") return [0, 1, random(300), 70_000][random(4)];
  const names = ["NONE", "ZLIB", "official", "node-sdk", "PUSH", "JSON", "BER"];
  return [old.replace(/.$/, (last) => (last === "1" ? "2" : "1")), `${old}61`, old.slice(2), "61".repeat(1100), names[random(names.length)]][random(5)];
}

const counts = { bmq: 0, fila: 0, mx: 0, withRaw: 0, withChanges: 0, refused: 0 };

/** Edits a random member. The old line with the edit and the returned changes must be the new one. */
function check(name, capture, index, random) {
  const read = (frame) => parse(capture.lineText(frame));
  const frames = [index - 1, index, index + 1, index + 2].filter((frame) => frame >= 0 && frame < capture.length);
  const expected = new Map(frames.map((frame) => [frame, read(frame)]));
  const line = expected.get(index);
  const leaves = ["message", "body", "header"].flatMap((member) => (member in line ? leavesOf(line[member], [member]) : []));
  if (leaves.length === 0) return;
  const [path, old] = leaves[random(leaves.length)];
  const about = `${name}, frame ${index}, ${path.join(".")}`;
  const bytes = capture.saved(index);
  let changes;
  try {
    changes = capture.editText(index, path, stringify(otherValue(old, random)));
  } catch (error) {
    assert.ok(!(error instanceof WebAssembly.RuntimeError || error instanceof TypeError), error);
    assert.deepEqual(capture.saved(index), bytes, about);
    counts.refused++;
    return;
  }
  counts[line.protocol]++;
  counts.withRaw += Number("raw" in line);
  counts.withChanges += Number(changes.some(({ path }) => path[0] !== "length"));
  for (const member of [path, ["raw"]]) put(line, member, valueAt(read(index), member));
  for (const { frame, path, before, after } of changes) {
    if (!expected.has(frame)) continue;
    assert.notDeepEqual(before, after, about);
    if (after !== undefined) assert.deepEqual(valueAt(expected.get(frame), path), before, about);
    put(expected.get(frame), path, after);
  }
  for (const [frame, line] of expected) assert.deepEqual(read(frame), line, about);
  capture.revert(index);
}

test("after a random edit, the lines differ only in the edit and in the list", () => {
  const files = ["pcap", "cluster", "nat", "released", "bmq/broker", "mx/live"].flatMap((folder) =>
    readdirSync(new URL(`${folder}/`, testdata)).filter((file) => /\.(pcap|pcapng|bin)$/.test(file)).map((file) => `${folder}/${file}`),
  );
  for (const { name, bytes, protocol } of [...files.map((name) => ({ name, bytes: data(name) })), ...streams()]) {
    const random = randomOf(name);
    const capture = open(bytes, { protocol: protocol ?? "auto", showSecrets: random(2) === 0 });
    const { lengths } = capture.columns();
    for (let tries = 0; tries < Math.min(30, 4 * capture.length); tries++) {
      const index = random(capture.length);
      if (lengths[index] < 20_000) check(name, capture, index, random);
    }
    capture.free();
  }
  assert.ok(Object.values(counts).every((count) => count > 100), JSON.stringify(counts));
});

test("an edit of a queue id changes nothing else in a batch", () => {
  for (const [name, index] of [["cluster/cluster-fsm.pcap", 113], ["bmq/broker/zlib.pcap", 6], ["pcap/big-endian.pcap", 10]]) {
    const capture = open(data(name));
    const expected = capture.line(index).message;
    expected.messages[0].queueId = 77;
    assert.deepEqual(capture.edit(index, [...MESSAGE, "queueId"], 77), [], name);
    assert.deepEqual(capture.line(index).message, expected, name);
  }
});

test("an edit of a checksum is refused, also in a batch of compressed messages", () => {
  const capture = open(data("bmq/broker/zlib.pcap"));
  for (const [at] of capture.line(6).message.messages.entries()) {
    assert.throws(() => capture.edit(6, ["message", "messages", at, "crc32c", "value"], 5), /follows from the other members/);
  }
});

test("the list has the values that follow from an edit, also in the last frame of an operation", () => {
  const put = bmq.encode({ type: "PUT", message: { messages: [{ queueId: 1, guid: "40".repeat(16), payload: "61", crc32c: 7 }] } });
  const changes = open(put).edit(0, [...MESSAGE, "payload"], "62");
  assert.deepEqual(changes.map(({ path }) => path.at(-1)), ["value", "scope", "dialect", "findings"]);
  assert.deepEqual(changes[1], { frame: 0, path: [...MESSAGE, "crc32c", "scope"], before: "mismatch", after: "unpadded" });

  const part = (flags, body) => fila.encode({ type: "Enqueue", opcode: "0x10", flags, request_id: 1, body });
  const parts = Buffer.concat([part(1, "00000001000161"), part(0, "00000000000162")]);
  assert.deepEqual(open(parts, { protocol: "fila", showSecrets: true }).edit(0, ["body"], "00000001000163"), [
    { frame: 1, path: [...MESSAGE, "queue"], before: "a", after: "c" },
  ]);
});

test("the list hides a value that an edit makes a credential", () => {
  const command = mx.encode({ type: "COMMAND", message: { version: 1, command: "LOGIN", requestId: "r", payload: { token: "a" } } });
  const changesWith = (options) => open(command, options).edit(0, ["message", "command"], "AUTH").filter(({ path }) => path[1] === "payload");
  assert.ok("redacted" in changesWith({})[0].after);
  assert.deepEqual(changesWith({ showSecrets: true }), []);

  const handshake = Buffer.from("00000014010000000000000101000568656c6c6f00000000", "hex");
  assert.doesNotMatch(stringify(open(handshake, { protocol: "fila" }).edit(0, ["message", "api_key"], "SUPERSECRET")), /hello|SUPERSECRET/);
});

test("an edit that would lose a member which the line does not show is refused", () => {
  const capture = open(data("pcap/three-protocols.pcap"));
  assert.throws(() => capture.edit(58, ["message", "error", "code"], "D"), /bytes at offset \d+ that no member shows/);
  assert.ok(!capture.isEdited(58));
});

/** Returns a frame of each type and shape in some recordings, and messages with each kind of option and of properties. */
function samples() {
  const message = (type, more) => bmq.encode({ type, message: { messages: [{ queueId: 1, guid: "40".repeat(16), payload: "61", ...more }] } });
  const chunk = { chunkType: "DATA", partitionId: 1, chunkSequenceNumber: 1, chunk: "61616161" };
  const frames = new Map([
    ["properties", message("PUT", { properties: PROPERTIES })],
    ["packed", message("PUSH", { options: [{ type: "SUB_QUEUE_INFOS", rda: "unlimited" }], properties: PROPERTIES, schemaId: 0 })],
    ["infos", message("PUSH", { options: [{ type: "SUB_QUEUE_INFOS", infos: [{ id: 1, rda: "unlimited" }] }] })],
    ["ids", message("PUSH", { options: [{ type: "SUB_QUEUE_IDS_OLD", ids: [1] }, { type: "MSG_GROUP_ID", id: "abc" }] })],
    ["recovery", bmq.encode({ type: "RECOVERY", message: { messages: [chunk] } })],
  ]);
  for (const capture of [open(data("cluster/cluster-fsm.pcap")), open(data("nat/broker.pcap"))]) {
    for (const [index, { type, message }] of [...capture].entries()) {
      const bytes = capture.saved(index);
      if (!/CONTROL|ELECTOR|PUT|PUSH/.test(type) && message && !(frames.get(type)?.length <= bytes.length)) frames.set(type, bytes);
    }
  }
  return frames;
}

const PROPERTIES = [{ name: "a", type: "BOOL", value: false }, { name: "b", type: "STRING", value: "text" }];
const fieldsOf = (field) => [field, ...field.fields.flatMap(fieldsOf)];
const DERIVED = new Set(["raw", "findings", "crc32c", "dialect"]);
const shownOf = (line) => JSON.stringify(line, (name, value) => (DERIVED.has(name) ? undefined : typeof value === "bigint" ? `${value}` : value));

test("no edit loses a bit that its line does not show", () => {
  const refused = new Set();
  for (const [name, frame] of samples()) {
    const plain = open(frame);
    if (plain.length !== 1) continue;
    const line = plain.line(0);
    const leaves = leavesOf(line.message, ["message"]);
    // An edit of a queue id would keep the other bytes of a PUT or PUSH.
    const [path, old] = ["payload", "chunk", "queueId", "sequenceNumber"].flatMap((name) => leaves.filter(([path]) => path.at(-1) === name))[0] ?? [];
    if (path === undefined) continue;
    const value = typeof old === "string" ? `${old}62626262` : 7777;
    const padding = plain.explain(0).fields.flatMap(fieldsOf).filter(({ name }) => name === "padding" || name === "crc32c");
    plain.edit(0, path, value);
    for (let bit = 0; bit < 8 * Math.min(frame.length, 76); bit++) {
      const at = bit >> 3;
      if (padding.some(({ start, end }) => start <= at && at < end)) continue;
      const capture = open(frame.map((byte, place) => (place === at ? byte ^ (0x80 >> bit % 8) : byte)), { protocol: line.protocol, showSecrets: true });
      if (capture.length === 1 && shownOf(capture.line(0)) === shownOf(line)) {
        assert.throws(() => capture.edit(0, path, value), /that no member shows/, `${name}, byte ${at}, bit ${bit % 8}`);
        refused.add(name);
      }
      capture.free();
    }
  }
  for (const name of ["properties", "packed", "infos", "ids", "recovery", "STORAGE", "CLUSTER_STATE", "ACK"]) assert.ok(refused.has(name), name);
});

test("an edit does not lose the unused bits of compressed properties", () => {
  const message = { queueId: 1, guid: "40".repeat(16), schemaId: 0, properties: PROPERTIES, payload: "61".repeat(2000) };
  const plain = Buffer.from(bmq.encode({ type: "PUSH", message: { messages: [message] } }));
  const editWith = (unused) => {
    const contents = Buffer.from(plain.subarray(40, -plain.at(-1)));
    contents[4] = unused;
    const deflated = deflateSync(contents);
    const padding = 4 - (deflated.length % 4);
    const event = Buffer.concat([plain.subarray(0, 40), deflated, Buffer.alloc(padding, padding)]);
    event.writeUInt32BE(event.length, 0);
    event.writeUInt16BE((event.length - 8) / 4, 10);
    event[15] |= 0x20;
    open(event).edit(0, [...MESSAGE, "payload"], "62");
  };
  editWith(0);
  assert.throws(() => editWith(1), /that no member shows/);
});

test("an edit does not make a Fila frame malformed by a wrong guess of its layout", () => {
  const capture = open(data("nat/broker.pcap"));
  for (const code of [150, 244]) {
    assert.deepEqual(capture.edit(58, ["message", "results", 0, "error_code"], code), []);
    assert.equal(capture.line(58).message.results[0].error_code, code);
  }
});

test("after an edit of a Fila header, all lines are those of the saved file", () => {
  const continued = readFileSync(new URL("fila/stream.jsonl", testdata), "utf8").trim().split("\n").map((text) => JSON.parse(text))
    .filter(({ kind, limits }) => !limits && /continuation|interleaved/.test(kind))
    .map(({ bytes }) => Buffer.from(bytes, "hex"));
  const fromFila = streams().filter(({ protocol, bytes }) => protocol === "fila" && bytes.length < 20_000).map(({ bytes }) => bytes);
  const inputs = [Buffer.concat(continued), data("fila/own-client.pcapng"), data("nat/broker.pcap"), ...continued, ...fromFila];
  // Pairs stay those of the input, and an edit of a length moves the later frames.
  const linesOf = (capture) => Array.from(capture, (line) => ({ ...line, requests: null, answers: null, offset: null, error: line.error?.reason ?? null }));
  const results = { applied: 0, joined: 0 };
  for (const [at, input] of inputs.entries()) {
    const random = randomOf(`input ${at}`);
    const options = { protocol: "fila", showSecrets: true };
    const capture = open(input, options);
    for (let tries = 0; tries < Math.min(150, 3 * capture.length); tries++) {
      const index = random(capture.length);
      const other = capture.line(random(capture.length));
      const edits = [["flags", random(4)], ["request_id", other.request_id ?? 0], ["request_id", 25_000], ["opcode", other.opcode ?? "0x10"], ["layout", "specified"]];
      const [member, value] = edits[random(edits.length)];
      try {
        capture.edit(index, [member], value);
      } catch (error) {
        assert.ok(!capture.isEdited(index));
        results.joined += Number(/are joined/.test(error.message));
        continue;
      }
      if (!capture.isEdited(index)) continue;
      results.applied++;
      const saver = capture.saver();
      const saved = open(Buffer.concat([saver.feed(input), saver.finish()]), options);
      assert.deepEqual(linesOf(capture), linesOf(saved), `input ${at}, frame ${index}, ${member} ${value}`);
      for (const object of [saver, saved]) object.free();
      capture.revert(index);
    }
    capture.free();
  }
  assert.ok(results.applied > 100 && results.joined > 100, JSON.stringify(results));
});

test("a payload can still be edited after one of its numbers got another spelling", () => {
  const eventOf = (payloadText) => mx.encode({ type: "EVENT", message: { version: 1, event: "E", payloadText } });
  using capture = new Capture();
  capture.feed(eventOf('{"price":1.5,"rate":0.5,"qty":1}'));
  capture.finish();
  capture.editText(0, ["message", "payload", "price"], "19.90");
  capture.edit(0, ["message", "payload", "rate"], 0.000001);
  capture.edit(0, ["message", "payload", "qty"], 2);
  assert.deepEqual(Buffer.from(capture.saved(0)), Buffer.from(eventOf('{"price":19.90,"rate":0.000001,"qty":2}')));
});
