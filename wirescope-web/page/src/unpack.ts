/** Reads files in chunks, and decompresses gzip and zstd. */

import { toHex } from "broker-codecs";
import { Decompress } from "fzstd";
import { Z_BUF_ERROR, Z_NO_FLUSH, Z_STREAM_END, zlibInflate, zlibInflateInit2, zlibInflateReset, ZStream } from "pako";
import { messageOf } from "./text";

/** The number of bytes to read before new messages are handled. */
const SLICE = 1 << 20;

/** The number of compressed bytes that are decompressed at once. They can grow 32,000 times. */
const PIECE = 1 << 11;

/** zlib's number for the format gzip with the largest window. */
const GZIP = 31;

/** The error of fzstd for data that ends early. */
const TRUNCATED = "unexpected EOF";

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
  if (format === undefined) return yield* slices(file, SLICE, advance);
  try {
    yield* (format === "gzip" ? gunzip : unzstd)(slices(file, PIECE, advance));
  } catch (error) {
    // The file could not be read, which is no fault of its data.
    if (error instanceof DOMException) throw error;
    damaged(describeDamage(format, messageOf(error)));
  }
}

/** Explains an error of pako or fzstd. */
function describeDamage(format: string, error: string): string {
  if (error === "incorrect data check") return `the checksum of the ${format} data is wrong, so any part of it can be damaged`;
  const cause = error === TRUNCATED ? "the file is truncated" : `it is damaged (${error})`;
  return `cannot decompress the rest of the ${format} data, because ${cause}`;
}

type Slices = AsyncGenerator<Uint8Array<ArrayBuffer>, undefined>;

/** Yields a file in parts of at most `size` bytes. */
async function* slices(file: Blob, size: number, advance: (bytes: number) => void): Slices {
  for (let start = 0; start < file.size; start += SLICE) {
    const slice = new Uint8Array(await file.slice(start, start + SLICE).arrayBuffer());
    for (let at = 0; at < slice.length; at += size) {
      const part = slice.subarray(at, at + size);
      advance(part.length);
      yield part;
    }
  }
}

/** Decompresses all members of a gzip file. The `DecompressionStream` of browsers fails after the first. */
async function* gunzip(packed: Slices): AsyncGenerator<Uint8Array> {
  const stream = new ZStream();
  zlibInflateInit2(stream, GZIP);
  const output = new Uint8Array(SLICE);
  let isWhole = false;
  for await (const input of packed) {
    Object.assign(stream, { input, next_in: 0, avail_in: input.length });
    do {
      if (isWhole) {
        // Zeros after a member are padding, as tapes and tar leave it.
        const next = input.subarray(stream.next_in).findIndex((byte) => byte !== 0);
        if (next < 0) break;
        Object.assign(stream, { next_in: stream.next_in + next, avail_in: stream.avail_in - next });
        zlibInflateReset(stream);
      }
      Object.assign(stream, { output, next_out: 0, avail_out: output.length });
      const status = zlibInflate(stream, Z_NO_FLUSH);
      if (stream.next_out > 0) yield output.slice(0, stream.next_out);
      if (status < 0 && status !== Z_BUF_ERROR) throw new Error(stream.msg);
      isWhole = status === Z_STREAM_END;
    } while (stream.avail_in > 0 || (stream.avail_out === 0 && !isWhole));
  }
  if (!isWhole) throw new Error(TRUNCATED);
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
