/** Reads files in chunks, and decompresses gzip and zstd. */

import { toHex } from "broker-codecs";
import { Decompress } from "fzstd";
import { messageOf } from "./text";

/** The number of bytes to read before new messages are handled. */
const SLICE = 1 << 20;

/** The number of compressed bytes that are decompressed at once. They can grow 32,000 times. */
const PIECE = 1 << 11;

/**
 * Yields the contents of a file in chunks that are not empty. `advance` gets the number of bytes that were read. If
 * compressed data is damaged, the contents end there, and `damaged` gets the reason.
 */
export async function* chunksOf(
  file: Blob,
  advance: (bytes: number) => void,
  damaged: (reason: string) => void,
): AsyncGenerator<Uint8Array, undefined> {
  const head = toHex(await file.slice(0, 4).arrayBuffer());
  // A zstd file may start with a skippable frame.
  const format = head.startsWith("1f8b08") ? "gzip" : /^(28b52ffd|5.2a4d18)/.test(head) ? "zstd" : undefined;
  if (format === undefined) return yield* slices(file, advance);
  try {
    yield* (format === "gzip" ? gunzip : unzstd)(pieces(slices(file, advance)));
  } catch (error) {
    damaged(`cannot decompress the rest of the ${format} data (${messageOf(error)})`);
  }
}

type Slices = AsyncGenerator<Uint8Array<ArrayBuffer>, undefined>;

async function* slices(file: Blob, advance: (bytes: number) => void): Slices {
  for (let at = 0; at < file.size; at += SLICE) {
    const slice = new Uint8Array(await file.slice(at, at + SLICE).arrayBuffer());
    advance(slice.length);
    yield slice;
  }
}

async function* pieces(all: Slices): Slices {
  for await (const slice of all) {
    for (let at = 0; at < slice.length; at += PIECE) yield slice.subarray(at, at + PIECE);
  }
}

async function* gunzip(packed: Slices): AsyncGenerator<Uint8Array> {
  const source = new ReadableStream<BufferSource>({
    async pull(controller) {
      const { value } = await packed.next();
      if (value === undefined) controller.close();
      else controller.enqueue(value);
    },
  });
  const reader = source.pipeThrough(new DecompressionStream("gzip")).getReader();
  for (let next = await reader.read(); !next.done; next = await reader.read()) {
    if (next.value.length > 0) yield next.value;
  }
}

async function* unzstd(packed: Slices): AsyncGenerator<Uint8Array> {
  const chunks: Uint8Array[] = [];
  const decoder = new Decompress((chunk) => {
    if (chunk.length > 0) chunks.push(chunk.slice());
  });
  for await (const slice of packed) {
    decoder.push(slice);
    yield* chunks.splice(0);
  }
  decoder.push(new Uint8Array(), true);
  yield* chunks;
}
