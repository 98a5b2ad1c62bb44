/** The worker, which reads captures outside of the main thread. */

import { Capture, load, locate, Mark, parse, type CaptureOptions, type Path, type Range } from "broker-codecs";
import type { Answer, Detail, Found, Request, RowText, Search } from "./messages";
import { pcap, type Segment } from "./pcap";
import { lowerBound } from "./sorted";
import { shorten } from "./text";

/** The maximum length of a frame's description. */
const LONGEST = 160;

/** The number of bytes to read before new messages are handled. */
const SLICE = 1 << 20;

/** The number of frames to filter before new messages are handled. */
const FILTERED = 2000;

/** The number of frames to search before new messages are handled. */
const SEARCHED = 50_000;

/** The character that replaces each byte of a credential. */
const HIDDEN = "*".charCodeAt(0);

let capture: Capture | undefined;
/** These numbers are increased to stop the current reading or filtering. */
let reading = 0;
let filtering = 0;
let searching = 0;
/** The time of the first frame. */
let start: bigint | undefined;

const scope = self as unknown as { postMessage(answer: Answer, transfer?: Transferable[]): void };

self.onmessage = async ({ data }: MessageEvent<Request>) => {
  const { id } = data;
  try {
    scope.postMessage({ id, result: await handle(data) });
  } catch (error) {
    scope.postMessage({ id, failure: error instanceof Error ? error.message : String(error) });
  }
};

function handle(request: Request): unknown {
  switch (request.name) {
    case "start":
      return load(request.args[0]).then(() => undefined);
    case "open":
      return open(...request.args);
    case "cancel":
      reading++;
      return;
    case "rows":
      return request.args[0].map(row);
    case "detail":
      return detail(...request.args);
    case "edit":
      return edit(...request.args);
    case "revert":
      opened().revert(request.args[0]);
      return changed(request.args[0]);
    case "filter":
      return filter(...request.args);
    case "stopFilter":
      filtering++;
      return;
    case "find":
      return find(...request.args);
    case "save":
      return save();
  }
}

function opened(): Capture {
  if (capture === undefined) throw new Error("no capture is open");
  return capture;
}

async function open(input: Blob, options: CaptureOptions, number: number): Promise<void> {
  const turn = ++reading;
  filtering++;
  searching++;
  start = undefined;
  capture?.free();
  capture = undefined;
  const mine = new Capture(options);
  capture = mine;
  let sent = 0;
  let read = 0;
  const tell = (done: boolean, failure?: string) => {
    const columns = mine.columns(sent);
    sent += columns.marks.length;
    const notes = mine.notes();
    const progress = { capture: number, read, total: input.size, columns, types: mine.types, notes, done };
    const { offsets, lengths, types, marks, conns } = columns;
    scope.postMessage(
      { event: "progress", progress: failure === undefined ? progress : { ...progress, failure } },
      [offsets, lengths, types, marks, conns].map((column) => column.buffer as ArrayBuffer),
    );
  };
  try {
    mine.reserve(input.size);
    while (read < input.size) {
      const chunk = await input.slice(read, read + SLICE).arrayBuffer();
      if (turn !== reading) {
        // Another capture was opened, or the user stopped reading. The rest of the data is not missing, so the capture is not ended.
        if (capture === mine) tell(true, "stopped");
        return;
      }
      mine.feed(new Uint8Array(chunk));
      read += chunk.byteLength;
      tell(false);
    }
    mine.finish();
    tell(true);
  } catch (error) {
    tell(true, error instanceof Error ? error.message : String(error));
  }
}

function row(index: number): RowText {
  const capture = opened();
  const info = shorten(capture.summary(index), LONGEST);
  const { time = "" } = capture.line(index);
  if (time === "") return { info, time, since: "" };
  start ??= nanoseconds(capture.line(0).time ?? time);
  return { info, time, since: seconds(nanoseconds(time) - start) };
}

/** Converts the time of a line to nanoseconds since 1970. It always has nine fractional digits. */
function nanoseconds(time: string): bigint {
  return BigInt(Date.parse(`${time.slice(0, 19)}Z`)) * 1_000_000n + BigInt(time.slice(20, 29));
}

/** Formats nanoseconds as seconds with six fractional digits. */
function seconds(nanoseconds: bigint): string {
  const all = nanoseconds < 0n ? -nanoseconds : nanoseconds;
  const fraction = String((all % 1_000_000_000n) / 1000n).padStart(6, "0");
  return `${nanoseconds < 0n ? "-" : ""}${all / 1_000_000_000n}.${fraction}`;
}

function detail(index: number): Detail {
  const capture = opened();
  const text = capture.lineText(index);
  const bytes = capture.bytes(index);
  const original = capture.original(index);
  const explanation = capture.explain(index);
  const ranges = locate(parse(text), explanation);
  const same = bytes.length === original.length && bytes.every((byte, at) => byte === original[at]);
  const related = capture.related(index);
  const hidden = hiddenIn(bytes, capture.saved(index));
  return { text, bytes, hidden, explanation, ranges, related, ...(same ? {} : { original }) };
}

/** Returns the ranges of `*` in which at least one byte was replaced. */
function hiddenIn(shown: Uint8Array, bytes: Uint8Array): Range[] {
  const ranges = [];
  for (let at = 0; at < bytes.length; at++) {
    if (shown[at] === bytes[at]) continue;
    let start = at;
    let end = at;
    while (shown[start - 1] === HIDDEN) start--;
    while (shown[end] === HIDDEN) end++;
    ranges.push({ start, end });
    at = end;
  }
  return ranges;
}

function edit(index: number, path: Path, value: string): { detail: Detail; marks: number } {
  opened().edit(index, path, parse(value));
  return changed(index);
}

function changed(index: number): { detail: Detail; marks: number } {
  return { detail: detail(index), marks: opened().columns(index).marks[0] ?? 0 };
}

async function filter(text: string, number: number): Promise<void> {
  const turn = ++filtering;
  const capture = opened();
  const test = capture.filter(text);
  try {
    for (let from = 0; turn === filtering; from += FILTERED) {
      const searched = Math.min(from + FILTERED, capture.length);
      const found = capture.matches(test, from, searched);
      const done = searched >= capture.length;
      scope.postMessage({ event: "matches", matches: { filter: number, found, searched, done } }, [found.buffer as ArrayBuffer]);
      if (done) return;
      await new Promise((resume) => setTimeout(resume));
    }
  } finally {
    test.free();
  }
}

async function find({ bytes: wanted, from, step, within }: Search): Promise<Found | undefined> {
  const turn = ++searching;
  const capture = opened();
  const count = within?.length ?? capture.length;
  if (count === 0 || wanted.length === 0) return undefined;
  const frameAt = (row: number) => within?.[row] ?? row;
  let row = within === undefined ? from.frame : lowerBound(within, from.frame);
  if (step < 0 && frameAt(row) !== from.frame) row--;
  // At the end, the first frame is searched again, for matches on the other side of the start position.
  for (let searched = 0; searched <= count; searched++, row += step) {
    row = (row + count) % count;
    const frame = frameAt(row);
    const isFirst = searched === 0 && frame === from.frame;
    const bytes = capture.saved(frame);
    const at = step > 0 ? next(bytes, wanted, isFirst ? from.byte : 0) : previous(bytes, wanted, isFirst ? from.byte : bytes.length);
    // Hidden bytes cannot be found.
    if (at >= 0 && next(capture.bytes(frame), wanted, at) === at) return { frame, range: { start: at, end: at + wanted.length } };
    if (searched % SEARCHED === SEARCHED - 1) {
      await new Promise((resume) => setTimeout(resume));
      if (turn !== searching) return undefined;
    }
  }
  return undefined;
}

/** Returns the first position of `wanted` from `from` on, or -1. */
function next(bytes: Uint8Array, wanted: Uint8Array, from: number): number {
  for (let at = bytes.indexOf(wanted[0] ?? 0, from); at >= 0; at = bytes.indexOf(wanted[0] ?? 0, at + 1)) {
    if (wanted.every((byte, index) => bytes[at + index] === byte)) return at;
  }
  return -1;
}

/** Returns the last position of `wanted` before `before`, or -1. */
function previous(bytes: Uint8Array, wanted: Uint8Array, before: number): number {
  for (let at = before - 1; at >= 0; at--) {
    if (wanted.every((byte, index) => bytes[at + index] === byte)) return at;
  }
  return -1;
}

function save(): Blob {
  const capture = opened();
  const isCapture = capture.columns().conns.some((conn) => conn > 0);
  if (isCapture) return new Blob([...pcap(segments(capture))]);
  return new Blob(Array.from({ length: capture.length }, (_, index) => capture.saved(index) as BlobPart));
}

/**
 * Returns the frames of a capture at their positions in their connections. If the length of an edited frame changed,
 * the later frames move.
 */
function* segments(capture: Capture): Generator<Segment> {
  const { offsets, lengths, marks, conns } = capture.columns();
  const moved = new Map<string, number>();
  for (let frame = 0; frame < capture.length; frame++) {
    const toClient = ((marks[frame] ?? 0) & Mark.SERVER_TO_CLIENT) !== 0;
    const conn = (conns[frame] ?? 1) - 1;
    const direction = `${conn} ${toClient}`;
    const before = moved.get(direction) ?? 0;
    const bytes = capture.saved(frame);
    const { time } = capture.line(frame);
    yield { conn, toClient, offset: (offsets[frame] ?? 0) + before, bytes, time: time === undefined ? 0n : nanoseconds(time) };
    moved.set(direction, before + bytes.length - (lengths[frame] ?? 0));
  }
}
