/** Reads the files of an input in the order in which the decoder needs them. This runs in the worker. */

import type { Note } from "broker-codecs";
import type { InputFile } from "./messages";
import { plain } from "./text";
import { chunksOf } from "./unpack";

/** The decoder of a capture, or its saver. */
interface Reader {
  /** Undefined for a single file, and when all merged files have ended. */
  readonly wantedFile: number | undefined;
}

const ignore = () => {};

export class Files {
  /** The notes about the files themselves that were not taken yet. */
  readonly #notes: Note[] = [];
  #files: { name: string; blob: Blob }[] = [];
  readonly #hasSeveral: boolean;
  #copying: Promise<void> | undefined;
  /** The bytes that were read of each file. */
  #read: number[] = [];

  constructor(given: readonly InputFile[]) {
    this.#hasSeveral = given.length > 1;
    const hasBytes = given.some(({ blob }) => blob?.size);
    for (const { name, blob } of given) {
      if (blob === undefined) this.#note("unrecognised", `cannot read ${plain(name)}: it is a directory`);
      // tcpdump can leave an empty file, which is no loss.
      else if (blob.size === 0 && hasBytes) this.#note("format", `${plain(name)}: the input is empty`);
      else this.#files.push({ name: plain(name), blob });
    }
  }

  get length(): number {
    return this.#files.length;
  }

  get totalBytes(): number {
    return this.#files.reduce((sum, { blob }) => sum + blob.size, 0);
  }

  get readBytes(): number {
    return this.#read.reduce((sum, bytes) => sum + bytes, 0);
  }

  /** Adds the names of files to the notes of the decoder, and the notes about the files since the last call. */
  notes(decoded: readonly Note[]): Note[] {
    const named = decoded.map((note) => {
      const isOfOnlyFile = this.#hasSeveral && this.length === 1 && note.note === "unrecognised";
      const file = this.#files[note.file ?? (isOfOnlyFile ? 0 : -1)];
      return file === undefined ? note : { ...note, shown: `${file.name}: ${note.shown}` };
    });
    return [...named, ...this.#notes.splice(0)];
  }

  /** Like `chunks`, but several files are first yielded for their survey, each chunk with the index of its file. */
  async *passes(reader: Reader): AsyncGenerator<{ chunk: Uint8Array; surveyed?: number }> {
    for (const [surveyed, { blob }] of this.length > 1 ? this.#files.entries() : []) {
      // The second pass reports the progress and the errors.
      for await (const chunk of chunksOf(blob, ignore, ignore)) yield { chunk, surveyed };
      yield { chunk: new Uint8Array(), surveyed };
    }
    for await (const chunk of this.chunks(reader)) yield { chunk };
  }

  /** Yields the chunks that a reader wants. An empty one ends a file. */
  async *chunks(reader: Reader): AsyncGenerator<Uint8Array> {
    const isMerged = this.length > 1;
    const open = new Map<number, AsyncGenerator<Uint8Array, undefined>>();
    for (let index = isMerged ? reader.wantedFile : 0; index !== undefined && index < this.length; ) {
      const chunks = open.get(index) ?? this.#open(index);
      const chunk: Uint8Array | undefined = (await chunks.next()).value;
      if (chunk === undefined) open.delete(index);
      else open.set(index, chunks);
      yield chunk ?? new Uint8Array();
      index = isMerged ? reader.wantedFile : chunk && 0;
    }
  }

  /** Copies the files, once. Saving reads them again, and a browser cannot read a file that has changed since it was chosen. */
  keep(): Promise<void> {
    const copy = async ({ name, blob }: { name: string; blob: Blob }) => {
      const copied = await new Response(blob.stream()).blob().catch(() => {
        throw new Error(`cannot read ${name} again, so an edit could not be saved; if the file has changed, open it again`);
      });
      return { name, blob: copied };
    };
    return (this.#copying ??= Promise.all(this.#files.map(copy)).then((files) => void (this.#files = files)));
  }

  #open(index: number): AsyncGenerator<Uint8Array, undefined> {
    const { name, blob } = this.#files[index] as { name: string; blob: Blob };
    let read = 0;
    const advance = (bytes: number) => {
      read += bytes;
      this.#read[index] = Math.max(read, this.#read[index] ?? 0);
    };
    return chunksOf(blob, advance, (reason) => this.#note("malformed", `${name}: ${reason}`));
  }

  #note(note: string, text: string): void {
    if (!this.#notes.some((known) => known.text === text)) this.#notes.push({ note, text, shown: text, ...(note === "malformed" && { isDamage: true }) });
  }
}
