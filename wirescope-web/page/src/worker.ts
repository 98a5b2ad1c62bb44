/** The worker, which reads captures outside of the main thread. */

import { Capture, load, locate, Mark, parse, toHex, type CaptureOptions, type Filter, type Json, type Note, type Path, type Range } from "broker-codecs";
import { broadFilter, exactFilter, type Outcome, type PlacedConsumer } from "./deliveries";
import { cellsOf, detailOf } from "./describe";
import type { Answer, Detail, Found, Request, RowText, Search } from "./messages";
import { pcap, type Segment } from "./pcap";
import { lowerBound } from "./sorted";
import { messageOf, plain, shorten } from "./text";
import { chunksOf } from "./unpack";

/** The maximum length of a frame's description. */
const LONGEST = 160;

/** The time to work before new messages are handled, in milliseconds. */
const BUSY = 30;

/** The number of frames or messages that are filtered at once. */
const FILTERED = 2000;

/** The character that replaces each byte of a credential. */
const HIDDEN = "*".charCodeAt(0);

let capture: Capture | undefined;
/** These numbers are increased to stop the current reading or filtering. */
let reading = 0;
let filtering = 0;
let searching = 0;
let filteringMessages = 0;
/** The filter of the frames, which decides which message of a batch a row shows. */
let active: Filter | undefined;
/** The time of the first frame. */
let start: bigint | undefined;

const scope = self as unknown as { postMessage(answer: Answer, transfer?: Transferable[]): void };

self.onmessage = async ({ data }: MessageEvent<Request>) => {
  const { id } = data;
  try {
    scope.postMessage({ id, result: await handle(data) });
  } catch (error) {
    // A new worker would fail to start in the same way.
    if (isTrap(error) && data.name !== "start") scope.postMessage({ event: "outOfMemory" });
    else scope.postMessage({ id, failure: messageOf(error) });
  }
};

/** Returns true if the module has stopped, as it does if an allocation fails. It must not be called again. */
function isTrap(error: unknown): boolean {
  return error instanceof WebAssembly.RuntimeError;
}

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
      return stopFilter();
    case "overview":
      return { overview: opened().overview(), clients: opened().clients(), messages: opened().messageCount };
    case "messageRows":
      return request.args[0].map((index) => cellsOf(opened(), index));
    case "message":
      return detailOf(opened(), ...request.args);
    case "payload":
      return new Blob([opened().payload(request.args[0]) ?? ""]);
    case "filterMessages":
      return filterMessages(...request.args);
    case "problemFilter":
      return problemFilter(...request.args);
    case "find":
      return find(...request.args);
    case "save":
      return save();
  }
}

/** Lets the worker handle new messages. */
function pause(): Promise<void> {
  return new Promise((resume) => setTimeout(resume));
}

function opened(): Capture {
  if (capture === undefined) throw new Error("no capture is open");
  return capture;
}

async function open(files: Blob[], options: CaptureOptions, number: number): Promise<void> {
  const turn = ++reading;
  stopFilter();
  filteringMessages++;
  searching++;
  start = undefined;
  capture?.free();
  capture = undefined;
  const mine = new Capture({ ...options, messages: true, internalPage: true } as CaptureOptions);
  capture = mine;
  let sent = 0;
  let read = 0;
  const total = files.reduce((sum, file) => sum + file.size, 0);
  const damage: Note[] = [];
  const chunks = files.map((file) =>
    chunksOf(file, (bytes) => (read += bytes), (reason) => {
      const text = `${file instanceof File ? plain(file.name) : "the file"}: ${reason}`;
      damage.push({ note: "malformed", text, shown: text });
    }),
  );
  const tell = (done: boolean, failure?: string) => {
    const columns = mine.columns(sent);
    sent += columns.marks.length;
    const notes = [...mine.notes(), ...damage.splice(0)];
    const progress = { capture: number, read, total, columns, types: mine.types, notes, done };
    const { offsets, lengths, types, marks, conns } = columns;
    scope.postMessage(
      { event: "progress", progress: failure === undefined ? progress : { ...progress, failure } },
      [offsets, lengths, types, marks, conns].map((column) => column.buffer as ArrayBuffer),
    );
  };
  try {
    mine.reserve(total);
    const isMerged = files.length > 1;
    if (isMerged) mine.merge(files.length);
    let due = 0;
    for (let file = isMerged ? mine.wantedFile : 0; file !== undefined; ) {
      const chunk: Uint8Array | undefined = (await chunks[file]?.next())?.value;
      if (turn !== reading) {
        // Another capture was opened, or the user stopped reading. The rest of the data is not missing, so the capture is not ended.
        if (capture === mine) tell(true, "stopped");
        return;
      }
      mine.feed(chunk ?? new Uint8Array());
      file = isMerged ? mine.wantedFile : chunk && 0;
      if (Date.now() < due) continue;
      tell(false);
      // Decompressed chunks can follow each other without a pause for messages.
      await pause();
      due = Date.now() + 3 * BUSY;
    }
    if (capture !== mine) return;
    mine.finish();
    tell(true);
  } catch (error) {
    if (isTrap(error)) throw error;
    tell(true, messageOf(error));
  }
}

function row(index: number): RowText {
  const capture = opened();
  const info = shorten(capture.summary(index, active), LONGEST);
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

function stopFilter(): void {
  filtering++;
  active?.free();
  active = undefined;
}

async function filter(text: string, number: number): Promise<void> {
  stopFilter();
  const turn = filtering;
  const capture = opened();
  const test = capture.filter(text);
  active = test;
  for (let searched = 0; turn === filtering; await pause()) {
    const all: number[] = [];
    for (const end = Date.now() + BUSY; searched < capture.length && Date.now() < end; ) {
      const from = searched;
      searched = Math.min(from + FILTERED, capture.length);
      all.push(...capture.matches(test, from, searched));
    }
    const found = Uint32Array.from(all);
    const done = searched >= capture.length;
    scope.postMessage({ event: "matches", matches: { filter: number, found, searched, done } }, [found.buffer]);
    if (done) return;
  }
}

async function filterMessages(text: string): Promise<Uint32Array> {
  const turn = ++filteringMessages;
  const capture = opened();
  const found: number[] = [];
  let end = Date.now() + BUSY;
  for (let from = 0; turn === filteringMessages && from <= capture.messageCount; from += FILTERED) {
    found.push(...capture.matchingMessages(text, from, from + FILTERED));
    if (Date.now() < end) continue;
    await pause();
    end = Date.now() + BUSY;
  }
  return Uint32Array.from(found);
}

async function problemFilter(consumer: PlacedConsumer, outcome: Outcome): Promise<string> {
  const capture = opened();
  const found = await filterMessages(broadFilter(consumer, outcome));
  // The payloads are not needed, and could fill the memory.
  return exactFilter(consumer, outcome, Array.from(found, (index) => ({ ...capture.message(index), payload: null })));
}

async function find({ bytes: wanted, from, step, within }: Search): Promise<Found | undefined> {
  const turn = ++searching;
  const capture = opened();
  const total = within?.length ?? capture.length;
  if (total === 0 || wanted.length === 0) return undefined;
  const frameAt = (row: number) => within?.[row] ?? row;
  let row = within === undefined ? from.frame : lowerBound(within, from.frame);
  if (step < 0 && frameAt(row) !== from.frame) row--;
  let end = Date.now() + BUSY;
  // At the end, the first frame is searched again, for matches on the other side of the start position.
  for (let searched = 0; searched <= total; searched++, row += step) {
    row = (row + total) % total;
    const frame = frameAt(row);
    const isFirst = searched === 0 && frame === from.frame;
    const bytes = capture.saved(frame);
    const byte = isFirst ? from.byte : step > 0 ? 0 : bytes.length;
    const places = inflated(frame, wanted).filter(({ range }) => (step > 0 ? range.start >= byte : range.start < byte));
    const at = step > 0 ? next(bytes, wanted, byte) : previous(bytes, wanted, byte);
    // Hidden bytes cannot be found.
    if (at >= 0 && next(capture.bytes(frame), wanted, at) === at) {
      places.push({ frame, range: { start: at, end: at + wanted.length }, isCompressed: false });
    }
    if (places.length > 0) return places.sort((a, b) => step * (a.range.start - b.range.start))[0];
    if (Date.now() >= end) {
      await pause();
      if (turn !== searching) return undefined;
      end = Date.now() + BUSY;
    }
  }
  return undefined;
}

/** Returns the compressed payloads of a frame that contain the bytes. */
function inflated(frame: number, wanted: Uint8Array): Found[] {
  const capture = opened();
  if (!capture.isCompressed(frame)) return [];
  const line = parse(capture.lineText(frame));
  const { messages } = (line as { message: { messages: { compression?: Json; payload?: string }[] } }).message;
  const pointers = messages.flatMap(({ compression, payload = "" }, at) =>
    compression === "ZLIB" && hasBytes(payload, toHex(wanted)) ? [`/message/messages/${at}`] : [],
  );
  if (pointers.length === 0) return [];
  const ranges = locate(line, capture.explain(frame));
  return pointers.flatMap((pointer) => {
    const range = ranges.get(`${pointer}/payload`) ?? ranges.get(pointer);
    return range === undefined ? [] : [{ frame, range, isCompressed: true }];
  });
}

/** Returns true if hexadecimal text contains other such text at the start of a byte. */
function hasBytes(text: string, wanted: string): boolean {
  let at = text.indexOf(wanted);
  while (at % 2 === 1) at = text.indexOf(wanted, at + 1);
  return at >= 0;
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
