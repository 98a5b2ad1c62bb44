/** Reads the files of an input in the order in which the decoder needs them. This runs in the worker. */

import type { Capture, Note, Saver } from "broker-codecs";
import { EMPTY, NO_PACKETS, type InputFile, type PageNote } from "./messages";
import { plain } from "./text";
import { chunksOf } from "./unpack";

const ignore = () => {};

/** Like `chunksOf`, but with a true reason if the file cannot be read. Chromium blames permissions for a file that has changed. */
async function* contentsOf(
  { name, blob }: { name: string; blob: Blob },
  advance: (bytes: number) => void,
  damaged: (reason: string) => void,
): AsyncGenerator<Uint8Array, undefined> {
  try {
    yield* chunksOf(blob, advance, damaged);
  } catch (error) {
    throw error instanceof DOMException ? new Error(`${name} has changed since it was chosen, or cannot be read`) : error;
  }
}

export class Files {
  /** The notes about the files themselves that were not taken yet. */
  readonly #notes: PageNote[] = [];
  #files: { name: string; blob: Blob }[] = [];
  #hasSeveral = false;
  #copying: Promise<void> | undefined;
  /** The bytes that were read of each file. */
  #read: number[] = [];

  /** Takes the files that have contents. The others get a note, and must not keep a raw stream from being read alone. */
  async add(given: readonly InputFile[]): Promise<void> {
    this.#hasSeveral = given.length > 1;
    for (const file of given) {
      const name = plain(file.name);
      const { blob } = file;
      let damage: string | undefined;
      if (blob === undefined) this.#note("unrecognised", `cannot read ${name}: it is a directory`);
      else if (!(await contentsOf({ name, blob }, ignore, (reason) => (damage = reason)).next()).done) this.#files.push({ name, blob });
      else if (damage !== undefined) this.#note("malformed", `${name}: ${damage}`);
      // tcpdump can leave an empty file, which is no loss.
      else this.#note("format", `${name}: ${EMPTY}`);
    }
  }

  get names(): string[] {
    return this.#files.map(({ name }) => name);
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
  notes(decoded: readonly Note[]): PageNote[] {
    // Without a file, the decoder says only that its input is empty.
    const named = (this.length === 0 ? [] : decoded).map((note) => {
      const isOfOnlyFile = this.#hasSeveral && this.length === 1 && (note.note === "unrecognised" || note.text === NO_PACKETS);
      const file = this.#files[note.file ?? (isOfOnlyFile ? 0 : -1)];
      return file === undefined ? note : { ...note, shown: `${file.name}: ${note.shown}` };
    });
    return [...named, ...this.#notes.splice(0)];
  }

  /** Like `chunks`, but several files are first yielded for their survey, each chunk with the index of its file. */
  async *passes(reader: Capture | Saver): AsyncGenerator<{ chunk: Uint8Array; surveyed?: number }> {
    for (const [surveyed, file] of this.length > 1 ? this.#files.entries() : []) {
      // The second pass reports the progress and the errors.
      for await (const chunk of contentsOf(file, ignore, ignore)) yield { chunk, surveyed };
      yield { chunk: new Uint8Array(), surveyed };
    }
    for await (const chunk of this.chunks(reader)) yield { chunk };
  }

  /** Yields the chunks that a reader wants. An empty one ends a file. */
  async *chunks(reader: Capture | Saver): AsyncGenerator<Uint8Array> {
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
    const file = this.#files[index] as { name: string; blob: Blob };
    let read = 0;
    const advance = (bytes: number) => {
      read += bytes;
      this.#read[index] = Math.max(read, this.#read[index] ?? 0);
    };
    return contentsOf(file, advance, (reason) => this.#note("malformed", `${file.name}: ${reason}`));
  }

  #note(note: string, text: string): void {
    if (!this.#notes.some((known) => known.text === text)) this.#notes.push({ note, text, shown: text, ...(note === "malformed" && { isDamage: true, isOfPacking: true }) });
  }
}
