/** A running WebAssembly module of one codec. The crate `web-common` describes its interface. */

/** The functions of a module. Each codec has its own further arguments. */
interface Exports {
  memory: { buffer: ArrayBuffer };
  reserve(length: number, ...unused: number[]): number;
  decode(length: number, isLast: number, ...more: number[]): number;
  encode(length: number, ...more: number[]): number;
}

/** The first size of the input buffer. */
const INPUT = 64 * 1024;

/** An instance with more memory than this is replaced, because the memory of WebAssembly never shrinks. */
const KEPT_MEMORY = 16 << 20;

/** The milliseconds until that happens. Fresh memory is slow, so long frames in a row should share it. */
const GRACE = 1000;

/** An instance with more memory than this is replaced at once. */
const BUSY_MEMORY = 128 << 20;

/** An instance, and views of its memory. */
export class Instance {
  input = new Uint8Array();
  inputView = new DataView(this.input.buffer);
  memory = new Uint8Array();
  words = new Uint32Array();
  /** Counts the uses of the input buffer, to notice one during another. */
  uses = 0;
  /** The number of streams that have unfinished messages here, including those of dropped decoders. */
  unfinished = 0;
  /** Undefined after a trap, which stops the module in the middle of its work. */
  #exports: Exports | undefined;
  readonly #retire: (instance: Instance) => void;
  #address = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;

  /** `retire` is called when new work should go to another instance. Work in progress can continue. */
  constructor({ exports }: { exports: object }, retire: (instance: Instance) => void) {
    this.#exports = exports as Exports;
    this.#retire = (instance) => {
      // The timer would keep the memory alive.
      if (this.#timer !== undefined) clearTimeout(this.#timer);
      retire(instance);
    };
    this.reserve(INPUT);
  }

  /** Makes `input` at least `length` bytes long, and keeps its contents. */
  reserve(length: number): void {
    if (length <= this.input.length) return;
    const capacity = Math.max(length, Math.ceil(1.5 * this.input.length));
    const address = capacity < 2 ** 31 ? this.#call("reserve", capacity, 0, 0, 0, 0, 0) : 0;
    if (address === 0) {
      this.#retire(this);
      throw new RangeError(`not enough memory for a frame of ${length} bytes`);
    }
    this.#address = address;
    this.#view(this.memory.buffer, capacity);
  }

  /** Decodes the first `length` bytes of the input. Returns the index of the tape in `words`. */
  decode(length: number, isLast: number, a: number, b = 0, c = 0, d = 0): number {
    return this.#call("decode", length, isLast, a, b, c, d) >>> 2;
  }

  /** Encodes the first `length` bytes of the input. Returns the index of the tape in `words`. */
  encode(length: number, a: number, b: number, c: number, d: number): number {
    return this.#call("encode", length, a, b, c, d, 0) >>> 2;
  }

  #call(name: "reserve" | "decode" | "encode", a: number, b: number, c: number, d: number, e: number, f: number): number {
    const exports = this.#exports;
    if (exports === undefined) {
      this.#retire(this);
      throw new RangeError("the codec ran out of memory for another frame");
    }
    const capacity = this.input.length;
    let address;
    try {
      address = exports[name](a, b, c, d, e, f);
    } catch (cause) {
      this.#drop();
      throw new RangeError("the codec ran out of memory", { cause });
    }
    // Views become empty when the memory grows.
    if (this.words.length === 0) this.#view(exports.memory.buffer, capacity);
    return address >>> 0;
  }

  /** Lets go of the memory, although idle streams may still refer to this object. */
  #drop(): void {
    this.#exports = undefined;
    this.#address = 0;
    this.#view(new ArrayBuffer(0), 0);
    this.#retire(this);
  }

  #view(buffer: ArrayBuffer, capacity: number): void {
    this.input = new Uint8Array(buffer, this.#address, capacity);
    this.inputView = new DataView(buffer, this.#address, capacity);
    this.memory = new Uint8Array(buffer);
    this.words = new Uint32Array(buffer);
    if (buffer.byteLength <= KEPT_MEMORY) return;
    // The messages of several streams would add up until a trap ends them all.
    if (this.unfinished > 1 || buffer.byteLength > BUSY_MEMORY) this.#retire(this);
    else this.#retireLater();
  }

  #retireLater(): void {
    try {
      // The timer of an earlier growth may be lost: workerd cancels timers at the end of their request.
      clearTimeout(this.#timer);
      this.#timer = setTimeout(() => this.#retire(this), GRACE);
      // The timer must not keep a process running.
      (this.#timer as { unref?(): void }).unref?.();
    } catch {
      // Some hosts have no timers, or allow none here.
      this.#retire(this);
    }
  }
}
