// Every value gives the right bytes, or an error that names its member.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { runInNewContext } from "node:vm";
import { inflateSync } from "node:zlib";
import { load as loadInspector, stringify } from "broker-codecs";
import { load as loadBmq } from "broker-codecs/bmq";
import { load as loadFila } from "broker-codecs/fila";
import { load as loadMx } from "broker-codecs/mx";
import { decode } from "./compare.mjs";

const [inspector, bmq, fila, mx] = await Promise.all([loadInspector(), loadBmq(), loadFila(), loadMx()]);
const GUID = "40000000000000711162E23AD5B4A14A";
const payload = Uint8Array.of(1, 2, 3, 4);

const put = (more, options) => bmq.encode({ type: "PUT", messages: [{ queueId: 1, guid: GUID, payload, ...more }] }, options);
const enqueue = (more) => fila.encode({ type: "Enqueue", layout: "specified", request_id: 1, messages: [{ queue: "orders", payload, ...more }] });
const control = (control) => bmq.encode({ type: "CONTROL", control });
const publish = (message) => mx.encode({ type: "COMMAND", command: "PUBLISH", requestId: "1", payload: { message } });
const property = (type, value) => put({ properties: [{ name: "p", type, value }] });
const first = (codec, bytes) => decode(codec, bytes)[0];

test("all forms of a value give the same bytes", () => {
  const { buffer } = Uint8Array.of(9, 9, ...payload);
  for (const bytes of [payload.buffer, Buffer.from(payload), new DataView(buffer, 2), new Uint16Array(buffer, 2)]) {
    assert.deepEqual(put({ payload: bytes }), put());
    assert.deepEqual(enqueue({ payload: bytes }), enqueue());
  }
  for (const guid of [Buffer.from(GUID, "hex"), GUID.toLowerCase()]) assert.deepEqual(put({ guid }), put());
  assert.deepEqual(put({ queueId: 1n, other: 7 }), put());
  assert.deepEqual(property("STRING", Buffer.from("hi")), property("STRING", "hi"));
  assert.deepEqual(enqueue({ queue: Buffer.from("orders") }), enqueue());
  assert.deepEqual(enqueue({ delay_ms: 2n ** 40n }), enqueue({ delay_ms: 2 ** 40 }));
  for (const headers of [{ a: "b" }, new Map([["a", "b"]])]) assert.deepEqual(enqueue({ headers }), enqueue({ headers: [["a", "b"]] }));
  assert.deepEqual(control({ rId: 1, adminCommand: { command: Buffer.from("help") } }), control({ rId: 1, adminCommand: { command: "help" } }));
  assert.deepEqual(publish({ at: new Date(0) }), publish({ at: "1970-01-01T00:00:00.000Z" }));
});

test("extreme values survive", () => {
  for (const queue of ["", "\ufeffa", "é", "a😀".repeat(100), "x".repeat(65_535), "Aa", "BB"]) {
    assert.equal(first(fila, enqueue({ queue })).messages[0].queue, queue);
  }
  assert.equal(first(fila, enqueue({ delay_ms: 2n ** 64n - 1n })).messages[0].delay_ms, 2n ** 64n - 1n);
  const values = [["INT64", -(2n ** 63n)], ["INT64", -5], ["INT32", -(2 ** 31)], ["SHORT", -1], ["CHAR", 255], ["BOOL", false], ["STRING", Uint8Array.of(0xff)]];
  for (const [type, value] of values) assert.deepEqual(first(bmq, property(type, value)).messages[0].properties, [{ name: "p", type, value }]);
  assert.match(Buffer.from(publish(2n ** 64n)).toString(), /"message":18446744073709551616}/);
});

test("wrong values are refused with their member", () => {
  const stream = (info) => control({ rId: 1, configureStream: { streamParameters: { subscriptions: [{ consumers: [info] }] } } });
  const cases = [
    [() => put({ payload: "1234" }), /^messages\[0\].payload: must be bytes; use new TextEncoder/],
    [() => put({ payload: [1] }), /payload: must be bytes, not Array/],
    [() => put({ payload: new Uint8Array() }), /^messages\[0\]: .*payload must not be empty/],
    [() => put({ queueId: undefined }), /queueId: is missing/],
    ...[-1, 1.5, 2 ** 32, NaN, "1"].map((queueId) => [() => put({ queueId }), /queueId: must be an integer/]),
    ...["40", "G".repeat(32), "İ".repeat(32), new Uint8Array(15)].map((guid) => [() => put({ guid }), /guid: must have/]),
    [() => put({ propertys: [] }), /propertys: unknown member; did you mean properties\?/],
    [() => put({ flags: ["ACK"] }), /flags: must be one of ACK_REQUESTED/],
    [() => put({ compression: 2 }), /compression: must be NONE or ZLIB/],
    [() => put({ correlationId: 2 ** 24 }), /correlationId: must be at most/],
    [() => put({ correlationId: 7 }), /correlationId: cannot be set together with another guid/],
    [() => put({ subscriptions: [{ id: 1, rda: { counter: 64 } }] }), /rda.counter: must be at most 63/],
    [() => put({}, { dialekt: "node-sdk" }), /dialekt: unknown option/],
    [() => property("SHORT", 32_768), /properties\[0\].value: must be an integer from -32768 to 32767/],
    [() => property("INT64", 2 ** 60), /value: .* use a bigint/],
    [() => property("STRING", "\ud800"), /value: contains half of a surrogate pair/],
    [() => bmq.encode({ type: "PUT" }), /messages: is missing/],
    [() => bmq.encode({ type: "malformed" }), /type: must be one of/],
    [() => stream({ maxUnconfirmedMessage: 10 }), /consumers\[0\].maxUnconfirmedMessage: .*did you mean maxUnconfirmedMessages/],
    [() => stream({ consumerPriority: 2 ** 31 }), /consumerPriority/],
    [() => control({ rId: 1, status: { category: "E_WRONG" } }), /category/],
    [() => control({ rId: 1, disconnect: {}, status: {} }), /cannot be set together/],
    [() => control({ rId: 1 }), /no known variant/],
    [() => bmq.encode({ type: "AUTHENTICATION", control: { authenticationRequest: { data: "1234" } } }), /data: must be bytes/],
    [() => enqueue({ queue: Uint8Array.of(0xff) }), /EnqueueMessage.queue .*not UTF-8/],
    [() => enqueue({ queue: "x".repeat(65_536) }), /messages\[0\].queue: 65536 bytes, at most 65535/],
    [() => enqueue({ headers: { a: 1 } }), /headers\[0\]\[1\]: must be a string or bytes, not Number/],
    [() => enqueue({ headers: new Set() }), /headers: must be an array, not Set/],
    [() => enqueue({ delayMs: 5 }), /did you mean delay_ms/],
    [() => fila.encode({ type: "Ping", requestId: 1 }), /did you mean request_id/],
    [() => fila.encode({ type: "Handshake", layout: "specified", request_id: 1, protocol_version: 1, client_capabilities: 0 }), /must be 0 for a handshake/],
    [() => fila.encode({ type: "Credit", request_id: 1 }), /type: only the specified layout has this message; set `layout`/],
    [() => fila.encode({ type: "Credits", request_id: 1 }), /type: must be an opcode, or a message of the deployed layout/],
    [() => publish(Buffer.from("hi")), /^payload.message: JSON has no bytes/],
    [() => publish([new Map()]), /^payload.message\[0\]: must be JSON, not Map/],
    [() => publish(NaN), /^payload.message: NaN is not JSON/],
    [() => mx.encode({ type: "COMMAND", command: "PURGE", requestId: "1", payload: {} }), /COMMAND.command/],
  ];
  for (const [encode, message] of cases) assert.throws(encode, { name: "TypeError", message });
});

test("a circular value is refused, but one that appears twice is not", () => {
  const order = { items: [] };
  order.items.push({ order });
  const circular = { name: "TypeError", message: "payload.message.items[0].order: a circular reference is not JSON" };
  assert.throws(() => publish(order), circular);
  const wrapper = { toJSON: () => ({ wrapper }) };
  const others = [
    () => publish(wrapper),
    () => inspector.mx.encode({ message: { version: 1, type: "EVENT", event: "MESSAGE", payload: order } }),
  ];
  for (const encode of others) assert.throws(encode, { name: "TypeError", message: /circular reference/ });
  const item = { id: 1 };
  assert.deepEqual(mx.decoder().feed(publish([item, item]))[0].payload.message, [item, item]);
});

test("text from U+10000 survives next to a long integer", () => {
  const identity = { processName: "\u{10330}pp", guidInfo: { clientId: "", nanoSecondsFromEpoch: 2n ** 60n } };
  const bytes = control({ clientIdentity: identity });
  for (const found of [decode(bmq, bytes, {}, () => 9)[0], inspector.bmq.decode(bytes)[0].message]) {
    assert.deepEqual(found.control.clientIdentity, { ...found.control.clientIdentity, ...identity });
  }
});

test("getters and inherited members are encoded", () => {
  const ofClass = (members) => {
    const getters = Object.entries(members).map(([name, value]) => [name, { get: () => value }]);
    return Object.create(Object.create(Object.prototype, Object.fromEntries(getters)));
  };
  const encoders = [
    (as) => control(as({ rId: 1, openQueue: as({ handleParameters: as({ uri: "bmq://a/b", qId: 7, flags: 4 }) }) })),
    (as) => mx.encode(as({ type: "COMMAND", command: "CONSUME", requestId: "1", payload: as({ queueName: "q" }) })),
    (as) => inspector.mx.encode({ type: "EVENT", message: as({ version: 1, event: "E", payload: as({ body: 1 }) }) }),
    (as) => mx.encode({ type: "RESPONSE", requestId: "1", success: false, error: as({ code: "X", message: "no" }) }),
    (as) => inspector.fila.encode(as({ type: "Consume", layout: "deployed", request_id: 3, message: as({ queue: "q" }) })),
  ];
  for (const encode of encoders) {
    for (const as of [ofClass, Object.create]) assert.deepEqual(encode(as), encode((members) => members));
  }
  assert.throws(() => control(ofClass({ rId: 1, disconnect: {}, status: {} })), /cannot be set together/);
  assert.deepEqual(publish(runInNewContext("new (class { a = [1]; method() {} })()")), publish({ a: [1] }));
});

test("the getters of an application's objects are not called", () => {
  class Account {
    owner = "me";
    get secret() {
      throw new Error("a getter was called");
    }
  }
  const event = (payload) => ({ version: 1, type: "EVENT", event: "E", payload });
  const encoders = [
    publish,
    (payload) => mx.encode(event(payload)),
    (body) => inspector.mx.encode({ type: "EVENT", message: event({ body }) }),
    (headers) => enqueue({ headers }),
  ];
  for (const encode of encoders) assert.deepEqual(encode(new Account()), encode({ owner: "me" }));
  assert.deepEqual(publish(Object.create({ password: "x" })), publish({}));
});

test("each documented member of a MessageX payload may be inherited", () => {
  const text = readFileSync(new URL("../../../../docs/protocols/messagex.md", import.meta.url), "utf8");
  const tables = text.match(/^\| (payload |answer )?member \| type \|.*\n(\|.*\n)+/gm).join("");
  const payload = Object.fromEntries(Array.from(tables.matchAll(/^\| `(\w+)`/gm), ([, name]) => [name, 1]));
  assert.ok("queueName" in payload && "createdAt" in payload);
  const bytes = mx.encode({ type: "EVENT", event: "E", payload: Object.create(payload) });
  assert.deepEqual(mx.decoder().feed(bytes)[0].payload, payload);
});

test("a getter cannot change a value after it was checked", () => {
  const values = [1, NaN];
  assert.deepEqual(publish(Object.defineProperty({}, "a", { get: () => values.shift(), enumerable: true })), publish({ a: 1 }));
  const messages = [{ get queueId() { return messages.pop().queueId; }, guid: GUID }, { queueId: 1, guid: GUID }];
  assert.throws(() => bmq.encode({ type: "CONFIRM", messages }), /messages\[1\]: is missing/);
});

test("unknown members are ignored, whatever their value", () => {
  const circular = {};
  circular.self = circular;
  const encoders = [
    put,
    (more) => control({ rId: 1, ...more, disconnect: { ...more } }),
    (more) => mx.encode({ type: "RESPONSE", requestId: "1", success: false, error: { code: "X", message: "no", ...more }, ...more }),
  ];
  for (const encode of encoders) assert.deepEqual(encode({ resolve() {}, circular, tag: Symbol(), ratio: NaN, note: 1 }), encode({}));
  const line = (more) => inspector.bmq.encode({ type: "CONTROL", message: { encoding: "BER", control: { rId: 1, disconnect: {}, ...more } } });
  assert.deepEqual(line({ resolve() {} }), line({}));
});

test("the error of a MessageX response may be an Error", () => {
  const failure = (error) => mx.encode({ type: "RESPONSE", requestId: "1", success: false, error });
  assert.deepEqual(failure(Object.assign(new Error("no"), { code: "X", errno: -2 })), failure({ code: "X", message: "no" }));
  assert.throws(() => publish(new Error("no")), /payload.message: must be JSON, not Error/);
});

test("toJSON gets the name of its member", () => {
  const named = { toJSON: (key) => key };
  const value = { a: named, list: [named] };
  assert.deepEqual(publish(value), publish(JSON.parse(JSON.stringify(value))));
  assert.equal(stringify(value), JSON.stringify(value));
});

test("a number beyond 2^53 in a control message keeps its exact value, and other numbers stay", () => {
  const handshake = (nanoSecondsFromEpoch) => ({ clientIdentity: { guidInfo: { nanoSecondsFromEpoch } } });
  const encoders = [
    control,
    (control) => bmq.encode({ type: "CONTROL", encoding: "JSON", control }),
    (control) => inspector.bmq.encode({ type: "CONTROL", message: { encoding: "BER", control } }),
  ];
  for (const encode of encoders) {
    for (const time of [1_766_770_000_123 * 1e6, -(2 ** 60)]) assert.deepEqual(encode(handshake(time)), encode(handshake(BigInt(time))));
    for (const time of [2 ** 63, 1e300]) assert.throws(() => encode(handshake(time)), /nanoSecondsFromEpoch/);
  }
  assert.match(Buffer.from(publish([2 ** 60, 1e300, 0.5])).toString(), /\[1152921504606847000,1e\+300,0.5\]/);
  assert.match(Buffer.from(publish({ a: -0 })).toString(), /{"a":-0.0}/);
  const per_throttle_stats = [{ key: "k", tokens: 1e300, rate_per_second: 1, burst: 1 }];
  const counts = "error_code depth in_flight active_fairness_keys active_consumers quantum leader_node_id replication_count";
  const message = { ...Object.fromEntries(counts.split(" ").map((name) => [name, 0])), per_key_stats: [], per_throttle_stats };
  const head = { type: "GetStatsResult", layout: "deployed", request_id: 1 };
  assert.deepEqual(inspector.fila.encode({ ...head, message }), fila.encode({ ...head, ...message }));
});

test("Fila's codec means the deployed layout by default, and a line the specified one", () => {
  const message = { key_id: "k", permissions: [{ kind: "produce", pattern: "*" }] };
  const head = { type: "SetAcl", request_id: 1 };
  const [deployed, specified] = ["deployed", "specified"].map((layout) => fila.encode({ ...head, ...message, layout }));
  assert.notDeepEqual(deployed, specified);
  assert.deepEqual(fila.encode({ ...head, ...message }), deployed);
  assert.deepEqual(inspector.fila.encode({ ...head, message }), specified);

  const ping = fila.encode({ type: "Ping", request_id: 1 });
  const hello = fila.encode({ type: "Handshake", layout: "specified", request_id: 0, protocol_version: 1, client_capabilities: 1 });
  const layouts = (...frames) => decode(fila, Buffer.concat(frames)).map(({ layout }) => layout);
  assert.deepEqual(layouts(ping, specified, ping), ["deployed", "specified", "specified"]);
  assert.deepEqual(layouts(hello, ping, deployed), ["specified", "deployed", "deployed"]);
});

test("a received schema id is not passed on, except by the inspector", () => {
  const properties = [{ name: "p", type: "INT32", value: 1 }];
  assert.deepEqual([0, 1, 2, 65_535].map((schemaId) => first(bmq, put({ properties, schemaId })).messages[0].schemaId), [0, 1, 1, 1]);
  const received = put({ properties }).with(41, 6);
  assert.equal(first(bmq, received).messages[0].schemaId, 6);
  assert.deepEqual(bmq.encode(first(bmq, received)), put({ properties }));
  assert.deepEqual(inspector.bmq.encode(inspector.bmq.decode(received)), received);
});

test("an expression needs its version, unless it is empty", () => {
  const configure = (expression) => control({ rId: 1, configureStream: { streamParameters: { subscriptions: [{}, { expression }] } } });
  const message = /^control.configureStream.streamParameters.subscriptions\[1\].expression.version: must be "E_VERSION_1"/;
  for (const version of [undefined, "E_UNDEFINED", 0]) {
    for (const text of ["x > 1", Buffer.from("x > 1")]) assert.throws(() => configure({ version, text }), { name: "TypeError", message });
    for (const text of ["", new Uint8Array(), undefined]) assert.deepEqual(configure({ version, text }), configure({}));
  }
  assert.deepEqual(configure({ version: 1, text: "x > 1" }), configure({ version: "E_VERSION_1", text: "x > 1" }));
});

test("MessageX keeps the digits of integers, and has bigints only where a number would change them", () => {
  const changed = [1541815603606036481n, -9007199254740993n, 2n ** 60n, 10n ** 21n, 10n ** 400n];
  const kept = [1541815603606036500, 2 ** 53, -(2 ** 60), 1e21, 0.1234567890123456, 7, "1541815603606036481"];
  const bytes = publish({ changed, kept });
  assert.deepEqual(first(mx, bytes).payload.message, { changed, kept });
  assert.deepEqual(mx.encode(first(mx, bytes)), bytes);
  // Long numbers must not hide a later bigint, and one frame must not affect the search in the next.
  for (const message of [[1767000000123456, ...kept, changed[0]], [changed[1]]]) {
    assert.deepEqual(first(mx, publish(message)).payload.message, message);
  }
  assert.equal(JSON.stringify(first(mx, publish(kept))), Buffer.from(publish(kept)).toString("utf8", 4));
  assert.equal(JSON.stringify(first(mx, publish(changed[0])).payload), '{"message":"1541815603606036481"}');
});

test("a Fila member of the other layout must be empty", () => {
  const deployed = (more) => fila.encode({ type: "Enqueue", request_id: 1, messages: [{ queue: "q", payload, ...more }] });
  assert.deepEqual(deployed({ delay_ms: 0, weight: null, fairness_key: "", idempotency_key: undefined, note: 1 }), deployed());
  assert.throws(() => deployed({ delay_ms: 60_000 }), /^TypeError: messages\[0\].delay_ms: only the specified layout/);
  const create = (more) => fila.encode({ type: "CreateQueue", layout: "deployed", request_id: 1, name: "q", visibility_timeout_ms: 1, ...more });
  assert.deepEqual(create({ ordering: "None", dedup_key: [] }), create());
  for (const more of [{ ordering: 1 }, { dedup_key: [{}] }, { max_attempts: 3n }]) assert.throws(() => create(more), /only the specified layout/);
  const orders = [
    { type: "Consume", queue: "q", throttles: [{}] },
    { type: "Nack", items: [{ queue: "q", message_id: "m", error: "", retry_after_ms: 5 }] },
    { type: "Redrive", dlq_queue: "q", count: 1, reclassify: 1 },
  ];
  for (const order of orders) assert.throws(() => fila.encode({ ...order, layout: "deployed", request_id: 1 }), /only the specified layout/);
});

test("the deployed layout leaves out credit, capabilities and members of replies", () => {
  const cases = [
    [{ type: "Consume", request_id: 1, queue: "q" }, { credit: 100 }],
    [{ type: "Handshake", request_id: 0, protocol_version: 1 }, { client_capabilities: 1 }],
    [{ type: "HandshakeOk", request_id: 0, negotiated_version: 1, node_id: 1, max_frame_size: 0 }, { server_capabilities: 1 }],
    [{ type: "RedriveResult", request_id: 1, error_code: 0, redriven: 1 }, { left_unclassified: 2 }],
  ];
  for (const [frame, more] of cases) {
    assert.deepEqual(fila.encode({ ...frame, ...more, layout: "deployed" }), fila.encode({ ...frame, layout: "deployed" }));
  }
});

test("a getter that uses the codec cannot damage a frame", () => {
  const message = {
    queueId: 1,
    get payload() {
      return put();
    },
  };
  assert.throws(() => bmq.encode({ type: "PUT", messages: [message] }), /a getter of the frame used the codec/);
});

test("compressed messages are zlib streams, and the inspector reads them in both dialects", () => {
  const long = Buffer.from("abc".repeat(2000));
  const bytes = put({ payload: long, compression: "ZLIB" });
  assert.deepEqual(inflateSync(bytes.subarray(44, -bytes.at(-1))), long);
  for (const dialect of ["official", "node-sdk"]) {
    const properties = [{ name: "a", type: "INT32", value: 1 }, { name: "b", type: "STRING", value: "x" }];
    const [line] = inspector.bmq.decode(put({ payload: long, compression: "ZLIB", properties }, { dialect }));
    const [message] = line.message.messages;
    assert.deepEqual(message, { ...message, compression: "ZLIB", dialect, properties, payload: long.toString("hex") });
  }
});

test("Fila splits a message that is longer than the peer accepts", () => {
  const frame = { type: "Enqueue", layout: "specified", request_id: 1, messages: [{ queue: "orders", payload: new Uint8Array(200).fill(7) }] };
  const lines = inspector.fila.decode(fila.encode(frame, { maxFrame: 64 }));
  assert.deepEqual(lines.map(({ length }) => length), [68, 68, 68, 58]);
  assert.deepEqual(lines.at(-1).message, inspector.fila.decode(fila.encode(frame))[0].message);
});

test("raw JSON is written as its text", () => {
  const message = { price: JSON.rawJSON("19.90"), all: [JSON.rawJSON("1e2"), JSON.rawJSON("null"), JSON.rawJSON('"a"')] };
  const text = JSON.stringify(message);
  const line = { type: "COMMAND", message: { version: 1, command: "PUBLISH", requestId: "1", payload: { message } } };
  assert.equal(stringify(message), text);
  // A bigint selects the package's own writer.
  for (const bytes of [publish(message), publish([message, 1n]), inspector.mx.encode(line)]) {
    assert.ok(Buffer.from(bytes).includes(text), String(Buffer.from(bytes)));
  }
  assert.deepEqual(control({ rId: JSON.rawJSON("1"), disconnect: {} }), control({ rId: 1, disconnect: {} }));
});

test("an object with the member rawJSON stays an object, also where JSON.isRawJSON is missing", (t) => {
  const check = () => {
    const message = Object.assign(Object.create(null), { rawJSON: "19.90" });
    assert.equal(stringify(message), '{"rawJSON":"19.90"}');
    assert.deepEqual(first(mx, publish(message)).payload.message, { rawJSON: "19.90" });
  };
  check();
  t.mock.property(JSON, "isRawJSON", undefined);
  check();
});

test("BigInt.prototype.toJSON is ignored", (t) => {
  BigInt.prototype.toJSON = () => "text";
  t.after(() => delete BigInt.prototype.toJSON);
  assert.equal(first(mx, publish({ n: 7n })).payload.message.n, 7);
  assert.equal(stringify([7n]), "[7]");
});

test("bytes whose buffer was transferred are refused, and empty ones are not", () => {
  for (const viewOf of [(buffer) => new Uint8Array(buffer), (buffer) => new DataView(buffer), (buffer) => buffer]) {
    const buffer = new ArrayBuffer(4);
    const gone = viewOf(buffer);
    buffer.transfer();
    for (const encode of [() => enqueue({ payload: gone }), () => enqueue({ queue: gone }), () => put({ payload: gone }), () => property("BINARY", gone)]) {
      assert.throws(encode, /messages\[0\]\.\S+: its buffer was transferred/);
    }
    assert.equal(first(fila, enqueue({ payload: viewOf(new ArrayBuffer(0)) })).messages[0].payload.length, 0);
  }
});
