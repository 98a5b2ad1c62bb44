/** JSON without rounded integers: integers that a number cannot represent exactly are bigints. */

import { bytesIn, isBytes, type Bytes, type OwnBytes } from "./bytes.js";
import { enter, type Parent, type Step } from "./members.js";

/** An integer: a number if that is exact, or else a bigint. `JSON.stringify` writes a decoded bigint as a string. */
export type Integer = number | bigint;

/** A JSON value. */
export type Json = null | boolean | number | bigint | string | Json[] | { [name: string]: Json };

/** A JSON object. */
export type JsonObject = { [name: string]: Json };

/**
 * Finds 16 or more digits that start neither a fraction nor a string, and so may be an integer that a number cannot represent.
 * V8 searches up to 20 times as long for `\d{16}`.
 */
const LONG_DIGITS = /* @__PURE__ */ new RegExp(`[^\\d."]${"\\d".repeat(16)}\\d*`, "g");

/** Finds the start of a string or a number. */
const START = /["\d-]/g;

const NUMBER = /-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?/y;

/** Parses JSON text. */
export function parse(text: string): Json {
  return parseWith(text, (digits) => Number.isSafeInteger(Number(digits)));
}

/** Parses JSON text. An integer is a bigint only if a number would be written with other digits, so never in a text from JavaScript. */
export function parseKeepingDigits(text: string): Json {
  return parseWith(text, (digits) => Number.isSafeInteger(Number(digits)) || String(Number(digits)) === digits);
}

function parseWith(text: string, isNumber: (digits: string) => boolean): Json {
  const value = JSON.parse(text) as Json;
  const quoted = typeof value === "number" || mayHaveBigint(text, isNumber) ? quoteIntegers(text, isNumber) : undefined;
  return quoted === undefined ? value : withBigints(value, JSON.parse(quoted) as Json);
}

/** Spares a text the slow search if its long integers are all numbers, such as times in microseconds. */
function mayHaveBigint(text: string, isNumber: (digits: string) => boolean): boolean {
  LONG_DIGITS.lastIndex = 0;
  for (let found = LONG_DIGITS.exec(text); found !== null; found = LONG_DIGITS.exec(text)) {
    if (!isNumber(found[0].slice(1))) return true;
  }
  return false;
}

/**
 * Replaces each number of `rounded` that is a string in `quoted` by that integer. The two values differ in nothing
 * else, so no string needs a mark. Recursion would overflow the stack for deep values.
 */
function withBigints(rounded: Json, quoted: Json): Json {
  const root = { value: rounded };
  const open: [JsonObject, JsonObject][] = [[root, { value: quoted }]];
  for (let pair = open.pop(); pair !== undefined; pair = open.pop()) {
    const [target, source] = pair;
    for (const name of Object.keys(target)) {
      const value = target[name];
      const digits = source[name];
      if (typeof value === "object" && value !== null) open.push([value as JsonObject, digits as JsonObject]);
      if (typeof value !== "number" || typeof digits !== "string") continue;
      target[name] = BigInt(digits);
      // Not enumerable, so that the object has only the members of the text. A member of the text with this name stays.
      if (!Object.hasOwn(target, "toJSON")) {
        Object.defineProperty(target, "toJSON", { value: withDigits, configurable: true, writable: true });
      }
    }
  }
  return root.value;
}

/** The `toJSON` method of objects and arrays that contain bigints, because `JSON.stringify` throws an error for bigints. */
function withDigits(this: object): unknown {
  const digits = (value: unknown) => (typeof value === "bigint" ? value.toString() : value);
  if (Array.isArray(this)) return this.map(digits);
  return Object.fromEntries(Object.entries(this).map(([name, value]) => [name, digits(value)]));
}

/** Puts each integer that must not be a number in quotes. Returns undefined if there is none. */
function quoteIntegers(text: string, isNumber: (digits: string) => boolean): string | undefined {
  const pieces = [];
  let copied = 0;
  let at = 0;
  for (;;) {
    START.lastIndex = at;
    const start = START.exec(text)?.index;
    if (start === undefined) break;
    if (text[start] === '"') {
      at = endOfString(text, start);
      continue;
    }
    NUMBER.lastIndex = start;
    const token = NUMBER.exec(text)?.[0] ?? "";
    at = start + Math.max(1, token.length);
    if (token === "" || /[.eE]/.test(token) || isNumber(token)) continue;
    pieces.push(text.slice(copied, start), `"${token}"`);
    copied = at;
  }
  return copied === 0 ? undefined : pieces.join("") + text.slice(copied);
}

/**
 * Returns the index after the string that starts at `start`. A regular expression would overflow the stack for long
 * strings.
 */
function endOfString(text: string, start: number): number {
  for (let at = start + 1; ; ) {
    const quote = text.indexOf('"', at);
    if (quote < 0) return text.length;
    let escapes = 0;
    while (text[quote - 1 - escapes] === "\\") escapes++;
    if (escapes % 2 === 0) return quote + 1;
    at = quote + 1;
  }
}

/** Returns the result of a value's `toJSON` method, or the value. Bytes and decoded bigints stay as they are. */
export function jsonOf(value: unknown, key: Step): unknown {
  if (typeof value !== "object" || value === null) return value;
  const { toJSON } = value as { toJSON?: unknown };
  return typeof toJSON === "function" && toJSON !== withDigits && !isBytes(value) ? toJSON.call(value, String(key)) : value;
}

/** Returns true for a result of `JSON.rawJSON`. Older browsers have neither function. */
export function isRawJson(value: object): value is { rawJSON: string } {
  return (JSON as { isRawJSON?: (value: unknown) => boolean }).isRawJSON?.(value) ?? false;
}

/**
 * Converts a value to JSON text. Bytes become hexadecimal text. Like in `JSON.stringify`, undefined members are left
 * out, `toJSON` methods of objects are used, and a result of `JSON.rawJSON` is written as its text.
 */
export function stringify(given: unknown): string {
  return written(given, "", undefined);
}

function written(given: unknown, key: Step, parent: Parent | undefined): string {
  const value = jsonOf(given, key);
  switch (typeof value) {
    case "bigint":
      return value.toString();
    case "number":
      if (!Number.isFinite(value)) throw new TypeError(`${value} is not JSON`);
      return Object.is(value, -0) ? "-0.0" : String(value);
    case "string":
    case "boolean":
      return JSON.stringify(value);
    case "object":
      return value === null ? "null" : composite(value, enter(given, parent));
    default:
      throw new TypeError(`a ${typeof value} is not JSON`);
  }
}

function composite(value: object, self: Parent): string {
  if (isBytes(value)) return `"${toHex(value)}"`;
  if (isRawJson(value)) return value.rawJSON;
  if (Array.isArray(value)) return `[${value.map((item, index) => written(item, index, self)).join(",")}]`;
  const members = Object.entries(value).filter(([, member]) => member !== undefined);
  return `{${members.map(([name, member]) => `${JSON.stringify(name)}:${written(member, name, self)}`).join(",")}}`;
}

const DIGITS = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, "0"));

/** Returns bytes as lowercase hexadecimal text. */
export function toHex(bytes: Bytes | Iterable<number>): string {
  let text = "";
  for (const byte of isBytes(bytes) ? bytesIn(bytes) : bytes) text += DIGITS[byte];
  return text;
}

/** Converts hexadecimal text to bytes. White space is ignored. */
export function fromHex(text: string): OwnBytes {
  const digits = text.replace(/\s+/g, "");
  if (digits.length % 2 !== 0 || /[^0-9a-f]/i.test(digits)) throw new SyntaxError("not hexadecimal text");
  const bytes = new Uint8Array(digits.length / 2);
  for (let at = 0; at < bytes.length; at++) bytes[at] = Number.parseInt(digits.slice(2 * at, 2 * at + 2), 16);
  return bytes;
}
