/** Checks values, and writes them into the input of a module. Numbers are big-endian. */

import { bytesIn, isBytes, type OwnBytes } from "../bytes.js";
import { MemberError, within, wrongType, type Step } from "../members.js";
import type { Instance } from "./instance.js";
import type { Module } from "./module.js";
import { FAULT, NOTHING, Tape } from "./tape.js";

const encoder = new TextEncoder();

/** A loop copies ASCII text up to this length faster than the encoder. */
const SHORT = 64;

/** The largest unsigned integer of each length in bytes that a number represents exactly. */
const MAX = [0, 0xff, 0xffff, 0, 0xffff_ffff, 0, 0, 0, Number.MAX_SAFE_INTEGER];

/** The values of hexadecimal digits by their code, and -1 for other ASCII characters. */
const NIBBLES = Int8Array.from({ length: 128 }, (_, code) => "0123456789abcdef".indexOf(String.fromCharCode(code).toLowerCase()));

const NO_ITEMS: readonly unknown[] = [];

/** The values of one frame. `at` names the member in errors. */
export class Writer {
  readonly #instance: Instance;
  readonly #use: number;
  length = 0;

  constructor({ instance }: Module) {
    this.#instance = instance;
    this.#use = ++instance.uses;
  }

  /** Appends room for `length` bytes, and returns its offset. Views of the input may change. */
  room(length: number): number {
    const start = this.length;
    this.length = start + length;
    if (this.length > this.#instance.input.length) this.#instance.reserve(this.length);
    return start;
  }

  /** Appends a number that is known to fit 1, 2 or 4 bytes. */
  put(value: number, size: number): void {
    const start = this.room(size);
    const view = this.#instance.inputView;
    if (size === 4) view.setUint32(start, value);
    else if (size === 2) view.setUint16(start, value);
    else view.setUint8(start, value);
  }

  unsigned(value: unknown, size: number, at: Step): void {
    if (typeof value !== "number" || !Number.isInteger(value) || value < 0 || value > (MAX[size] as number)) {
      this.#big(value, size, 0n, at);
    } else if (size === 8) {
      this.put(Math.floor(value / 2 ** 32), 4);
      this.put(value >>> 0, 4);
    } else {
      this.put(value, size);
    }
  }

  signed(value: unknown, size: number, at: Step): void {
    this.#big(value, size, -(1n << BigInt(8 * size - 1)), at);
  }

  #big(value: unknown, size: number, least: bigint, at: Step): void {
    if (typeof value !== "number" && typeof value !== "bigint") throw wrongType(value, "an integer", at);
    const most = least + (1n << BigInt(8 * size)) - 1n;
    if (value < least || value > most || (typeof value === "number" && !Number.isInteger(value))) {
      throw new MemberError(at, `must be an integer from ${least} to ${most}, not ${value}`);
    }
    if (typeof value === "number" && !Number.isSafeInteger(value)) {
      throw new MemberError(at, `${value} may have been rounded; use a bigint`);
    }
    if (size === 8) this.put(Number(BigInt(value) >> 32n), 4);
    this.put(Number(BigInt.asUintN(32, BigInt(value))), Math.min(size, 4));
  }

  float(value: unknown, at: Step): void {
    if (typeof value !== "number") throw wrongType(value, "a number", at);
    const start = this.room(8);
    this.#instance.inputView.setFloat64(start, value);
  }

  bool(value: unknown, at: Step): void {
    if (typeof value !== "boolean") throw wrongType(value, "true or false", at);
    this.put(value ? 1 : 0, 1);
  }

  /** Appends whether an optional value is present, and returns that. */
  isPresent(value: unknown): boolean {
    const isPresent = value !== undefined && value !== null;
    this.put(isPresent ? 1 : 0, 1);
    return isPresent;
  }

  /** Appends the number of items in `prefix` bytes, and returns them. An absent list is empty. */
  list(value: unknown, prefix: number, at: Step): readonly unknown[] {
    const list = value === undefined ? NO_ITEMS : value;
    if (!Array.isArray(list)) throw wrongType(list, "an array", at);
    this.#count(list.length, prefix, "items", at);
    return list;
  }

  /** Appends a list whose items `write` appends. */
  each(value: unknown, at: Step, write: (writer: Writer, item: unknown) => void): void {
    const list = this.list(value, 4, at);
    // A getter could change the length after it was written.
    const { length } = list;
    let index = 0;
    try {
      for (; index < length; index++) write(this, list[index]);
    } catch (error) {
      throw within(at, within(index, error));
    }
  }

  /** Appends bytes after their length. */
  bytes(value: unknown, prefix: number, at: Step): void {
    // An array whose buffer was transferred looks empty.
    const bytes = value instanceof Uint8Array && value.length > 0 ? value : viewOf(value, "bytes", at);
    if (prefix > 0) this.#count(bytes.length, prefix, "bytes", at);
    const start = this.room(bytes.length);
    if (bytes.length > 0) this.#instance.input.set(bytes, start);
  }

  /** Appends a string as UTF-8, or bytes as they are, after their length. */
  text(value: unknown, prefix: number, at: Step): void {
    if (typeof value !== "string") return this.bytes(viewOf(value, "a string or bytes", at), prefix, at);
    const head = this.room(prefix + value.length);
    const start = head + prefix;
    let length = 0;
    if (value.length <= SHORT) {
      const { input } = this.#instance;
      for (let code; length < value.length && (code = value.charCodeAt(length)) < 0x80; length++) {
        input[start + length] = code;
      }
    }
    if (length < value.length) {
      this.room(2 * value.length);
      length = encoder.encodeInto(value, this.#instance.input.subarray(start)).written;
      // The encoder has replaced it silently. Text with one byte for each character has none.
      if (length > value.length && /\p{Surrogate}/u.test(value)) throw new MemberError(at, "contains half of a surrogate pair");
    }
    this.length = head;
    if (prefix > 0) this.#count(length, prefix, "bytes", at);
    this.length = start + length;
  }

  /** Appends 16 bytes, which may be given as 32 hexadecimal digits, or with the hyphens of a UUID. */
  uuid(value: unknown, at: Step): void {
    if (typeof value !== "string") {
      const bytes = viewOf(value, "a string or 16 bytes", at);
      if (bytes.length !== 16) throw new MemberError(at, `must have 16 bytes, not ${bytes.length}`);
      return this.bytes(bytes, 0, at);
    }
    const start = this.room(16);
    const { input } = this.#instance;
    const hasHyphens = value.length === 36;
    let isValid = hasHyphens || value.length === 32;
    for (let index = 0, from = 0; index < 16 && isValid; index++, from += 2) {
      if (hasHyphens && index >= 4 && index <= 10 && index % 2 === 0 && value[from++] !== "-") isValid = false;
      const high = value.charCodeAt(from);
      const low = value.charCodeAt(from + 1);
      const byte = ((NIBBLES[high & 127] as number) << 4) | (NIBBLES[low & 127] as number);
      if (byte < 0 || (high | low) > 127) isValid = false;
      input[start + index] = byte;
    }
    if (!isValid) throw new MemberError(at, "must have 32 hexadecimal digits");
  }

  /** Appends 16 bytes of 0. */
  noUuid(): void {
    for (let word = 0; word < 4; word++) this.put(0, 4);
  }

  /** Lets the module encode the values, with the further arguments of its codec. Returns a copy of the frames. */
  encode(a = 0, b = 0, c = 0, d = 0): OwnBytes {
    const instance = this.#instance;
    if (instance.uses !== this.#use) throw new Error("a getter of the frame used the codec; pass plain values");
    const head = instance.encode(this.length, a, b, c, d);
    const start = instance.words[head] as number;
    const length = instance.words[head + 1] as number;
    if (length > 0) return instance.memory.slice(start, start + length);
    const tape = new Tape(instance, head, NOTHING, NOTHING.buffer);
    if (tape.next() !== FAULT) return new Uint8Array();
    const { item, error } = tape.malformed();
    throw new MemberError(item === undefined ? "" : `messages[${item}]`, error.text);
  }

  #count(count: number, prefix: number, unit: string, at: Step): void {
    const most = MAX[prefix] as number;
    if (count > most) throw new MemberError(at, `${count} ${unit}, at most ${most} can be written`);
    this.put(count, prefix);
  }
}

function viewOf(value: unknown, expected: string, at: Step): Uint8Array {
  if (typeof value === "string") throw new MemberError(at, "must be bytes; use new TextEncoder().encode(text)");
  if (!isBytes(value)) throw wrongType(value, expected, at);
  try {
    return bytesIn(value);
  } catch {
    throw new MemberError(at, "its buffer was transferred; pass a copy");
  }
}
