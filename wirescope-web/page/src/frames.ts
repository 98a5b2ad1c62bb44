/** The values of every frame that the list needs. */

import { Mark, type Columns, type FrameType } from "broker-codecs";

/** The names of the columns. */
const NAMES = ["offsets", "lengths", "types", "marks", "conns"] as const;

/** The place of a frame in its capture, which does not depend on the options. */
export interface Position {
  conn: number;
  isToClient: boolean;
  offset: number;
}

export class Frames {
  types: FrameType[] = [];
  /** The number of frames with errors. */
  errors = 0;
  /** The number of frames with findings. */
  findings = 0;
  /** The highest value of `conn`, which is 0 for a frame without a connection. */
  highestConn = 0;
  length = 0;
  #columns: Columns = empty(1024);

  /** Adds frames. */
  append(columns: Columns): void {
    const length = this.length + columns.marks.length;
    if (length > this.#columns.marks.length) {
      const larger = empty(Math.max(length, 2 * this.#columns.marks.length));
      for (const name of NAMES) larger[name].set(this.#columns[name]);
      this.#columns = larger;
    }
    for (const name of NAMES) this.#columns[name].set(columns[name], this.length);
    for (const mark of columns.marks) {
      if (mark & Mark.ERROR) this.errors++;
      if (mark & Mark.FINDING) this.findings++;
    }
    for (const conn of columns.conns) this.highestConn = Math.max(this.highestConn, conn);
    this.length = length;
  }

  offset(index: number): number {
    return this.#columns.offsets[index] ?? 0;
  }

  size(index: number): number {
    return this.#columns.lengths[index] ?? 0;
  }

  type(index: number): FrameType {
    return this.types[this.#columns.types[index] ?? 0] ?? { protocol: "", name: "" };
  }

  marks(index: number): number {
    return this.#columns.marks[index] ?? 0;
  }

  /** Replaces the values of the frames after an edit. */
  replace(columns: Columns): void {
    for (const name of NAMES) this.#columns[name].set(columns[name].subarray(0, this.length));
  }

  position(index: number): Position {
    return { conn: this.conn(index), isToClient: this.#isToClient(index), offset: this.offset(index) };
  }

  /** Returns the first frame from `from` on that contains the byte at a position. */
  indexOf({ conn, isToClient, offset }: Position, from: number): number | undefined {
    for (let index = from; index < this.length; index++) {
      if (this.conn(index) !== conn || this.#isToClient(index) !== isToClient) continue;
      const start = this.offset(index);
      // An edit changes the length of its frame, but no offsets.
      if (start === offset || (start < offset && offset < start + this.size(index) && !(this.marks(index) & Mark.EDITED))) return index;
    }
    return undefined;
  }

  #isToClient(index: number): boolean {
    return (this.marks(index) & Mark.SERVER_TO_CLIENT) !== 0;
  }

  conn(index: number): number {
    return this.#columns.conns[index] ?? 0;
  }

  /** Returns the frames with errors. */
  erroneous(): Uint32Array {
    const found = [];
    for (let index = 0; index < this.length; index++) if (this.marks(index) & Mark.ERROR) found.push(index);
    return Uint32Array.from(found);
  }
}

function empty(length: number): Columns {
  return {
    offsets: new Float64Array(length),
    lengths: new Uint32Array(length),
    types: new Uint16Array(length),
    marks: new Uint8Array(length),
    conns: new Uint32Array(length),
  };
}
