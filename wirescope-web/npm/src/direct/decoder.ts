/** Decodes a stream in chunks. The module finds the frames; this class keeps the incomplete one. */

import { bytesIn, type Bytes, type OwnBytes } from "../bytes.js";
import type { Instance } from "./instance.js";
import type { Module } from "./module.js";
import { END, FAULT, NOTHING, Tape } from "./tape.js";
import type { Decoder, Malformed } from "./types.js";

/** The most bytes that the module gets at once, unless a frame is longer. */
const WINDOW = 1 << 20;

/** What the decoders of all protocols share. */
export abstract class StreamDecoder<Frame> implements Decoder<Frame | Malformed> {
  readonly #module: Module;
  /** The instance that has unfinished messages of this stream, if any. */
  #home: Instance | undefined;
  /** The start of the next frame is in the first `#kept` bytes. */
  #pending = NOTHING;
  #kept = 0;
  /** The number of bytes that the next frame has at least, or 0. */
  #needed = 0;
  #offset = 0;
  #isBroken = false;
  #isFinished = false;

  constructor(module: Module) {
    this.#module = module;
  }

  /** Keeps Vue from wrapping the object in a proxy, which cannot reach private fields. */
  get [Symbol.toStringTag](): string {
    return "Decoder";
  }

  /** Calls the instance's `decode`. */
  protected abstract call(instance: Instance, length: number, isLast: number): number;

  /** Reads a frame from the tape, and appends it. */
  protected abstract read(tape: Tape, frames: (Frame | Malformed)[]): void;

  /** Takes over the state that a call returned. Returns true if a part of the state stays in the instance. */
  protected resume?(tape: Tape): boolean;

  get isBroken(): boolean {
    return this.#isBroken;
  }

  feed(chunk: Bytes): (Frame | Malformed)[] {
    if (this.#isFinished) throw new Error("the stream was finished; create a new decoder");
    let bytes = (chunk instanceof Uint8Array ? chunk : bytesIn(chunk)) as OwnBytes;
    let { buffer } = bytes;
    // Another thread could change shared memory after the module has checked it.
    if (!(buffer instanceof ArrayBuffer)) ({ buffer } = bytes = new Uint8Array(bytes));
    const frames: (Frame | Malformed)[] = [];
    let window = WINDOW;
    for (let at = 0; at < bytes.length && !this.#isBroken; ) {
      const left = bytes.length - at;
      const count = frames.length;
      const isPartial = this.#kept > 0 || left < this.#needed;
      try {
        if (isPartial) {
          const length = Math.min(left, this.#needed - this.#kept);
          this.#keep(bytes.subarray(at, at + length));
          at += length;
          if (this.#kept === this.#needed) this.#decodePending(0, frames);
        } else {
          const length = Math.min(left, Math.max(window, this.#needed));
          at += this.#decode(length === bytes.length ? bytes : bytes.subarray(at, at + length), buffer, 0, frames);
        }
      } catch (error) {
        frames.length = count;
        // Trying again with one frame at a time saves those before the frame that failed. State cannot be rewound.
        if (isPartial || window === 1 || this.#home !== undefined) frames.push(this.#fail(error));
        window = 1;
      }
    }
    return frames;
  }

  finish(): (Frame | Malformed)[] {
    const frames: (Frame | Malformed)[] = [];
    try {
      if (!this.#isFinished && !this.#isBroken) this.#decodePending(1, frames);
    } catch (error) {
      frames.push(this.#fail(error));
    }
    this.#isFinished = true;
    return frames;
  }

  #stayIn(home: Instance | undefined): void {
    if (this.#home !== undefined) this.#home.unfinished--;
    if (home !== undefined) home.unfinished++;
    this.#home = home;
  }

  /** Ends the stream because a frame exceeds the memory of the module, or a limit of the JavaScript engine. */
  #fail(cause: unknown): Malformed {
    this.#isBroken = true;
    this.#home = undefined;
    this.#pending = NOTHING;
    const text = `cannot decode the frame (${String(cause)}); set lower limits`;
    const error = { reason: "out_of_memory", message: "frame", field: "", offset: 0, fatal: true, text };
    return { type: "malformed", offset: this.#offset, error };
  }

  /** The buffer grows with the received bytes, not with the length that a frame declares. */
  #keep(bytes: Uint8Array): void {
    const kept = this.#kept + bytes.length;
    if (kept > this.#pending.length) {
      const grown = new Uint8Array(Math.min(this.#needed, Math.max(4 * kept, 4096)));
      grown.set(this.#pending);
      this.#pending = grown;
    }
    this.#pending.set(bytes, this.#kept);
    this.#kept = kept;
  }

  #decodePending(isLast: number, frames: (Frame | Malformed)[]): void {
    const pending = this.#pending.subarray(0, this.#kept);
    if (this.#decode(pending, pending.buffer, isLast, frames) === 0 && !this.#isBroken) return;
    // The frame has views of this buffer, so the next one needs its own.
    this.#pending = NOTHING;
    this.#kept = 0;
  }

  /** Appends the complete frames at the start of `bytes`, and returns their length. */
  #decode(bytes: OwnBytes, buffer: ArrayBuffer, isLast: number, frames: (Frame | Malformed)[]): number {
    const instance = this.#home ?? this.#module.instance;
    instance.uses++;
    instance.reserve(bytes.length);
    instance.input.set(bytes);
    const tape = new Tape(instance, this.call(instance, bytes.length, isLast), bytes, buffer);
    tape.offset = this.#offset;
    for (let tag = tape.next(); tag !== END; tag = tape.next()) {
      if (tag === FAULT) frames.push(tape.malformed());
      else this.read(tape, frames);
    }
    this.#stayIn(this.resume?.(tape) ? instance : undefined);
    this.#isBroken = tape.hasFatal;
    this.#offset += tape.result(0);
    this.#needed = tape.result(1);
    return tape.result(0);
  }
}
