/** The WebAssembly module of one codec. The crate `web-common` describes its interface. */

import { bytesIn, isBytes } from "../bytes.js";
import type { Source } from "../source.js";

/** The functions of a module. Each codec has its own further arguments. */
export interface Exports {
  memory: { buffer: ArrayBuffer };
  reserve(length: number): number;
  decode(length: number, isLast: number, ...more: number[]): number;
  encode(length: number, ...more: number[]): number;
  /** Fila only. */
  release(handle: number): void;
}

/** The first size of the input buffer. */
const INPUT = 64 * 1024;

/** A running module, and views of its memory. */
export class Module {
  readonly exports: Exports;
  input = new Uint8Array();
  inputView = new DataView(this.input.buffer);
  memory = new Uint8Array();
  words = new Uint32Array();
  /** Counts the uses of the input buffer, to notice one during another. */
  uses = 0;
  #address = 0;
  #capacity = 0;

  constructor(exports: Exports) {
    this.exports = exports;
    this.reserve(INPUT);
  }

  /** Makes `input` at least `length` bytes long, and keeps its contents. */
  reserve(length: number): void {
    if (length <= this.#capacity) return;
    const capacity = Math.max(length, Math.ceil(1.5 * this.#capacity));
    const address = capacity < 2 ** 31 ? this.exports.reserve(capacity) >>> 0 : 0;
    if (address === 0) throw new RangeError(`not enough memory for a frame of ${length} bytes`);
    this.#address = address;
    this.#capacity = capacity;
    this.#view();
  }

  /** Returns the index in `words` of the tape that a call returned. */
  tapeAt(address: number): number {
    // Views become empty when the memory grows.
    if (this.words.length === 0) this.#view();
    return address >>> 2;
  }

  #view(): void {
    const { buffer } = this.exports.memory;
    this.input = new Uint8Array(buffer, this.#address, this.#capacity);
    this.inputView = new DataView(buffer, this.#address, this.#capacity);
    this.memory = new Uint8Array(buffer);
    this.words = new Uint32Array(buffer);
  }
}

/** Compiles and starts a module. */
export async function instantiate(source: Source): Promise<Module> {
  const instance = await WebAssembly.instantiate(await compile(await source));
  return new Module(instance.exports as unknown as Exports);
}

async function compile(source: Source): Promise<WebAssembly.Module> {
  if (isBytes(source)) return WebAssembly.compile(bytesIn(source).slice());
  if (source instanceof WebAssembly.Module) return source;
  const given = source as string | URL | Response;
  const response = typeof given === "object" && "ok" in given ? given : await fetch(given);
  if (!response.ok) throw new Error(`status ${response.status} for ${response.url}`);
  // Compiling a stream would need the right media type from the server.
  return WebAssembly.compile(await response.arrayBuffer());
}
