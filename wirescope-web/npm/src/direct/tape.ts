/** Reads the result of a call: words with numbers, and with the positions of bytes. */

import { textOf, type OwnBytes } from "../bytes.js";
import type { Integer } from "../json.js";
import type { Instance } from "./instance.js";
import type { Malformed } from "./types.js";

/** Ends a list. */
export const END = 0;
/** Starts a frame, or an item of a list. */
export const ITEM = 1;
/** Starts a fault. */
export const FAULT = 2;

/** The words before the first frame: four results, and the address and length of the copies. */
const HEAD = 6;

/** The bytes of a tape without input or copies. Never return a view of it: the caller could transfer its buffer. */
export const NOTHING: OwnBytes = new Uint8Array();

/** Texts up to this length are looked up in `recent`. Names of queues and headers repeat in every message. */
const SHORT = 40;
const recent: string[] = new Array<string>(512).fill("");

/** A position in a tape. It is valid until the next call of the module. */
export class Tape {
  readonly words: Uint32Array;
  at: number;
  /** The position of the input in its stream. */
  offset = 0;
  hasFatal = false;
  readonly #head: number;
  readonly #source: OwnBytes;
  readonly #buffer: ArrayBuffer;
  readonly #start: number;
  readonly #length: number;
  readonly #copies: OwnBytes;

  /** Opens the tape at the word `head`. The instance's input was a copy of `source`, whose buffer is `buffer`. */
  constructor(instance: Instance, head: number, source: OwnBytes, buffer: ArrayBuffer) {
    this.#head = head;
    this.words = instance.words;
    this.at = this.#head + HEAD;
    this.#source = source;
    this.#buffer = buffer;
    this.#start = source.byteOffset;
    this.#length = source.length;
    const length = this.result(5);
    this.#copies = length === 0 ? NOTHING : instance.memory.slice(this.result(4), this.result(4) + length);
  }

  /** Returns a word of the head. */
  result(index: number): number {
    return this.words[this.#head + index] as number;
  }

  next(): number {
    return this.words[this.at++] as number;
  }

  peek(): number {
    return this.words[this.at] as number;
  }

  unsigned(): Integer {
    return long(this.next(), this.next());
  }

  signed(): Integer {
    return long(this.next() | 0, this.next());
  }

  /** Returns a view of the caller's bytes, or of a copy. It never refers to the memory of the module. */
  bytes(): OwnBytes {
    const offset = this.next();
    const length = this.next();
    if (length === 0) return new Uint8Array();
    if (offset < this.#length) return new Uint8Array(this.#buffer, this.#start + offset, length);
    return this.#copies.subarray(offset - this.#length, offset - this.#length + length);
  }

  /** Returns text, or its bytes if they are not UTF-8. */
  anyText(): string | OwnBytes {
    const offset = this.peek();
    const length = this.words[this.at + 1] as number;
    if (length > SHORT || offset >= this.#length) return this.#decoded();
    const source = this.#source;
    let hash = length;
    for (let at = 0; at < length; at++) hash = (Math.imul(hash, 31) + (source[offset + at] as number)) | 0;
    const slot = hash & (recent.length - 1);
    const known = recent[slot] as string;
    let same = 0;
    if (known.length === length) while (same < length && known.charCodeAt(same) === source[offset + same]) same++;
    if (same === length && known.length === length) {
      this.at += 2;
      return known;
    }
    const text = this.#decoded();
    // Only in ASCII are the characters the same as the bytes.
    if (typeof text === "string" && text.length === length) recent[slot] = text;
    return text;
  }

  /** Returns text that the codec has checked. */
  text(): string {
    return this.anyText() as string;
  }

  /** Returns the 16 bytes at the next position as a UUID. */
  uuid(): string {
    const offset = this.next();
    this.at++;
    return offset < this.#length ? uuid(this.#source, offset) : uuid(this.#copies, offset - this.#length);
  }

  /** Reads what follows `FAULT`. */
  malformed(): Malformed {
    const start = this.offset + this.next();
    const item = this.next();
    const offset = this.next();
    const fatal = this.next() !== 0;
    this.hasFatal ||= fatal;
    const error = { reason: this.text(), message: this.text(), field: this.text(), offset, fatal, text: this.text() };
    return { type: "malformed", offset: start, ...(item === 0 ? {} : { item: item - 1 }), error };
  }

  #decoded(): string | OwnBytes {
    const bytes = this.bytes();
    return textOf(bytes) ?? bytes;
  }
}

/** Returns 64 bits as a number if that is exact, or else as a bigint. */
function long(high: number, low: number): Integer {
  const number = high * 2 ** 32 + low;
  return Number.isSafeInteger(number) ? number : (BigInt(high) << 32n) + BigInt(low);
}

const DIGITS = Uint8Array.from("0123456789abcdef", (digit) => digit.charCodeAt(0));
const DASH = 45;
const hi = (b: Uint8Array, at: number): number => DIGITS[(b[at] as number) >> 4] as number;
const lo = (b: Uint8Array, at: number): number => DIGITS[(b[at] as number) & 15] as number;

/** One call with all characters is several times as fast as joining parts. */
function uuid(b: Uint8Array, i: number): string {
  return String.fromCharCode(
    hi(b, i), lo(b, i), hi(b, i + 1), lo(b, i + 1), hi(b, i + 2), lo(b, i + 2), hi(b, i + 3), lo(b, i + 3), DASH,
    hi(b, i + 4), lo(b, i + 4), hi(b, i + 5), lo(b, i + 5), DASH,
    hi(b, i + 6), lo(b, i + 6), hi(b, i + 7), lo(b, i + 7), DASH,
    hi(b, i + 8), lo(b, i + 8), hi(b, i + 9), lo(b, i + 9), DASH,
    hi(b, i + 10), lo(b, i + 10), hi(b, i + 11), lo(b, i + 11), hi(b, i + 12), lo(b, i + 12),
    hi(b, i + 13), lo(b, i + 13), hi(b, i + 14), lo(b, i + 14), hi(b, i + 15), lo(b, i + 15),
  );
}
