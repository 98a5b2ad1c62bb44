import assert from "node:assert/strict";
import { test } from "node:test";
import { fromHex, parse, stringify, toHex } from "broker-codecs";
import { load } from "broker-codecs/mx";
import { wirescope } from "./fixtures.mjs";

test("integers keep all digits", () => {
  const text = '{"a":18446744073709551615,"b":-9223372036854775808,"c":9007199254740991,"d":[9007199254740992]}';
  const value = parse(text);
  assert.deepEqual(value, {
    a: 18446744073709551615n,
    b: -9223372036854775808n,
    c: 9007199254740991,
    d: [9007199254740992n],
  });
  assert.equal(stringify(value), text);
});

test("a MessageX integer is a bigint exactly if mx-codec says that a float changes it", async () => {
  const mx = await load();
  const integers = [];
  for (let base = 2n ** 52n; base < 2n ** 72n; base += base / 7n) {
    for (const step of [1n, 10n, 1000n, 100_000n]) integers.push((base / step) * step, -(base / step + 1n) * step);
    integers.push(2n ** 53n + BigInt(integers.length % 9) - 4n, 10n ** BigInt(base.toString().length));
  }
  // The bridge sends a body as text if mx-codec finds such an integer in it.
  const input = integers.map((integer) => `{"body":${integer}}\n`).join("");
  const mapped = wirescope(["map", "--from", "mx", "--to", "mx", "--options", '{"exchange":"x"}'], input);
  const changes = mapped.trim().split("\n").map((line) => typeof JSON.parse(line).message.message === "string");
  const isBigint = (message) => {
    const [frame] = mx.decoder().feed(mx.encode({ type: "COMMAND", command: "PUBLISH", requestId: "1", payload: { message } }));
    return typeof frame.payload.message === "bigint";
  };
  assert.deepEqual(integers.map(isBigint), changes);
  assert.ok(changes.includes(true) && changes.includes(false));
});

test("JSON.stringify writes bigints as strings of digits", () => {
  const value = parse('{"a":{"b":18446744073709551615,"c":1},"d":[9007199254740992,"x"]}');
  assert.equal(JSON.stringify(value), '{"a":{"b":"18446744073709551615","c":1},"d":["9007199254740992","x"]}');
  assert.equal(JSON.stringify({ ...value, a: value.a }), JSON.stringify(value));
  assert.throws(() => JSON.stringify({ ...value.a }), TypeError);
  assert.equal(stringify({ ...value.a }), stringify(value.a));
  assert.deepEqual(Object.keys(value.a), ["b", "c"]);
  const { toJSON } = parse('{"a":9007199254740992,"toJSON":"a member"}');
  assert.equal(toJSON, "a member");
});

test("does not change digits in strings and fractions", () => {
  const text = '{"12345678901234567890":"12345678901234567890","a":"\\"12345678901234567890","b":0.1234567890123456}';
  assert.deepEqual(parse(text), JSON.parse(text));
  assert.equal(parse("[12345678901234567890.5]")[0], 12345678901234567890.5);
  assert.equal(parse("[1e300]")[0], 1e300);
});

test("no string is taken for a bigint", () => {
  for (const text of ["\u{10330}pp", "\ud80012", "\ud800", "9007199254740993", ""]) {
    const json = JSON.stringify(text);
    assert.deepEqual(parse(`[${json},9007199254740993,{${json}:${json}}]`), [text, 9007199254740993n, { [text]: text }]);
  }
  assert.deepEqual(parse('{"a":9007199254740993,"a":"1","__proto__":9007199254740993}'), { a: "1", ["__proto__"]: 9007199254740993n });
  assert.equal(parse("-9007199254740993"), -9007199254740993n);
  assert.throws(() => parse("{9007199254740993:1}"), SyntaxError);
  assert.ok(parse(`${"[".repeat(50_000)}9007199254740993${"]".repeat(50_000)}`));
  assert.deepEqual(parse('["\\ud8005","12345678901234567890"]'), ["\ud8005", "12345678901234567890"]);
  // Also check a text that contains a bigint.
  assert.deepEqual(parse('["n1",12345678901234567890]'), ["n1", 12345678901234567890n]);
});

test("long strings do not overflow the stack", () => {
  const long = "x".repeat(20_000_000);
  const quoted = "\\\\\\\"".repeat(1_000_000);
  const { a, b, c } = parse(`{"a":"${long}","b":"${quoted}","c":12345678901234567890}`);
  assert.equal(a.length, long.length);
  assert.equal(b, '\\"'.repeat(1_000_000));
  assert.equal(c, 12345678901234567890n);
});

test("converts values to the same JSON as JSON.stringify", () => {
  const value = { a: [1, -1.5, true, null, "x\u2028\"\n"], b: { c: {} }, d: undefined };
  assert.equal(stringify(value), JSON.stringify(value));
  assert.equal(stringify(-0), "-0.0");
  assert.equal(stringify(new Uint8Array([0, 255])), '"00ff"');
  assert.throws(() => stringify(Number.NaN), TypeError);
  assert.throws(() => stringify({ a: () => 1 }), TypeError);
});

test("hexadecimal text", () => {
  assert.equal(toHex(fromHex("00 Ff\n7e")), "00ff7e");
  assert.throws(() => fromHex("0"), SyntaxError);
  assert.throws(() => fromHex("0g"), SyntaxError);
});
