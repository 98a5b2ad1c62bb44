/** The worker, which reads captures outside of the main thread. */

import { Capture, load, locate, parse, pointer, type CaptureOptions, type Change, type Filter, type Line, type Path, type Range } from "broker-codecs";
import { broadFilter, exactFilter, type Outcome, type PlacedConsumer } from "./deliveries";
import { cellsOf, detailOf } from "./describe";
import { containing } from "./expression";
import { Files } from "./files";
import type { Answer, Changed, Detail, Found, InputFile, MessagePlace, Request, RowText, Search } from "./messages";
import { BUSY, FILTERED, pause, scan } from "./pace";
import { lowerBound } from "./sorted";
import { nextSpot } from "./spots";
import { messageOf, shorten } from "./text";
import { findMessage, framesOf } from "./trail";

/** The maximum length of a frame's description. */
const LONGEST = 160;

/** The character that replaces each byte of a credential. */
const HIDDEN = "*".charCodeAt(0);

let capture: Capture | undefined;
let files = new Files();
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

/** The functions that the page can call. */
const requests = {
  /** Passes the compiled module to the worker. This must be the first request. */
  start: (module: WebAssembly.Module) => load(module).then(() => undefined),
  open,
  checkDump,
  /** Stops reading. The frames that were read remain. */
  cancel: () => void reading++,
  rows: (indices: number[]) => indices.map(row),
  detail,
  edit,
  revert,
  filter,
  stopFilter,
  find,
  overview: () => ({ overview: opened().overview(), clients: opened().clients(), messages: opened().messageCount }),
  messageRows: (indices: number[]) => indices.map((index) => cellsOf(opened(), index)),
  message: (index: number) => detailOf(opened(), index),
  findMessage: (place: MessagePlace) => findMessage(opened(), place),
  messageFrames,
  payload: (index: number) => new Blob([opened().payload(index) ?? ""]),
  filterMessages,
  searchMessages: (text: string) => filterMessages(containing(text)),
  messageHints: (filter: string) => opened().messageHints(filter),
  problemFilter,
  save,
};

export type Requests = typeof requests;

self.onmessage = async ({ data: { id, name, args } }: MessageEvent<Request>) => {
  const handle = requests[name as keyof Requests] as (...args: unknown[]) => unknown;
  try {
    scope.postMessage({ id, result: await handle(...args) });
  } catch (error) {
    // A new worker would fail to start in the same way.
    if (isTrap(error) && name !== "start") scope.postMessage({ event: "outOfMemory" });
    else scope.postMessage({ id, failure: messageOf(error) });
  }
};

/** Returns true if the module has stopped, as it does if an allocation fails. It must not be called again. */
function isTrap(error: unknown): boolean {
  return error instanceof WebAssembly.RuntimeError;
}

function opened(): Capture {
  if (capture === undefined) throw new Error("no capture is open");
  return capture;
}

/** Opens a capture, or several that are merged by time. Ends when it is read completely, or another one is opened. */
async function open(input: InputFile[], options: CaptureOptions, number: number): Promise<void> {
  const turn = ++reading;
  stopFilter();
  filteringMessages++;
  searching++;
  start = undefined;
  capture?.free();
  capture = undefined;
  const own = new Files();
  files = own;
  await own.add(input);
  if (files !== own) return;
  const mine = new Capture({ ...options, messages: true, fileNames: own.names, internalPage: true } as CaptureOptions);
  capture = mine;
  let sent = 0;
  const tell = (done: boolean, failure?: string) => {
    const columns = mine.columns(sent);
    sent += columns.marks.length;
    const notes = own.notes(mine.notes());
    const progress = { capture: number, read: own.readBytes, total: own.totalBytes, columns, types: mine.types, notes, done, failure };
    scope.postMessage({ event: "progress", progress }, Object.values(columns).map((column) => column.buffer));
  };
  try {
    mine.reserve(own.totalBytes);
    if (own.length > 1) mine.merge(own.length);
    let due = 0;
    for await (const { chunk, surveyed } of own.passes(mine)) {
      if (turn !== reading) {
        // Another capture was opened, or the user stopped reading. The rest of the data is not missing, so the capture is not ended.
        if (capture === mine) tell(true, "stopped");
        return;
      }
      if (surveyed === undefined) mine.feed(chunk);
      else mine.survey(surveyed, chunk);
      if (Date.now() < due) continue;
      tell(false);
      // Decompressed chunks can follow each other without a pause for messages.
      await pause();
      if (capture !== mine) return;
      due = Date.now() + 3 * BUSY;
    }
    if (capture !== mine) return;
    mine.finish();
    tell(true);
  } catch (error) {
    if (isTrap(error)) throw error;
    if (capture === mine) tell(true, messageOf(error));
  }
}

/** Throws an error with the reason if a text is no dump of frames. The open capture stays. */
async function checkDump(text: Blob, options: CaptureOptions): Promise<void> {
  const bytes = await text.arrayBuffer();
  // With a chosen protocol, any id would pass for a malformed frame.
  const trial = new Capture({ ...options, protocol: "auto", format: "hexdump" });
  try {
    trial.feed(bytes);
    trial.finish();
    if (trial.length === 0) throw new Error(trial.notes().findLast(({ note }) => note !== "format")?.shown ?? "it is no hex dump");
  } finally {
    trial.free();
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
  const original = capture.isEdited(index) ? capture.original(index) : undefined;
  const explanation = capture.explain(index);
  const ranges = locate(parse(text), explanation);
  const related = capture.related(index);
  const hidden = hiddenIn(bytes, capture.saved(index));
  return { text, bytes, hidden, explanation, ranges, related, original };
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

/** The members of a BlazingMQ message that change without encoding it again. */
const KEEPS_BYTES = /^\/message\/messages\/\d+\/(queueId|guid|correlationId)$/;

/** Returns true if an edit has replaced bytes that only `raw` had. The other messages of a BlazingMQ event keep theirs. */
function replacesEncoding(before: Line, after: Line, path: Path): boolean {
  if (!("raw" in before) || KEEPS_BYTES.test(pointer(path))) return false;
  if (!("raw" in after)) return true;
  // A compressed message always has `raw`.
  const { messages } = (before.message ?? {}) as { messages?: { compression?: unknown }[] };
  return messages?.[Number(path[2])]?.compression === "ZLIB";
}

/** Gives a field the first of the values that it can have. Returns undefined if the bytes stay the same. */
async function edit(index: number, path: Path, values: string[]): Promise<Changed | undefined> {
  const capture = opened();
  await files.keep();
  const before = capture.saved(index);
  const line = capture.line(index);
  const others = editWithFirst(capture, index, path, values);
  // No member shows white space, the order of names or a zlib stream, so no other change names them.
  if (replacesEncoding(line, capture.line(index), path)) others.push({ frame: index, path: ["encoding"], before: "the sender's", after: "wirescope's" });
  const after = capture.saved(index);
  return before.length === after.length && before.every((byte, at) => byte === after[at]) ? undefined : changed(index, others);
}

/** If all values are refused, the error is that of the last one. */
function editWithFirst(capture: Capture, index: number, path: Path, [value = "", ...others]: string[]): Change[] {
  try {
    return capture.editText(index, path, value);
  } catch (error) {
    if (isTrap(error) || others.length === 0) throw error;
    return editWithFirst(capture, index, path, others);
  }
}

async function revert(index: number): Promise<Changed> {
  const capture = opened();
  // An earlier edit may still wait for this, and must come first.
  await files.keep();
  capture.revert(index);
  return changed(index, []);
}

function changed(index: number, others: Change[]): Changed {
  return { detail: detail(index), columns: opened().columns(), types: opened().types, others };
}

function stopFilter(): void {
  filtering++;
  active?.free();
  active = undefined;
}

/** Filters the frames. Ends when all frames are filtered, or another filter is set. */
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

/** Returns the messages that match. The result is incomplete if another filter or capture has followed. */
async function filterMessages(text: string): Promise<Uint32Array> {
  const capture = opened();
  const turn = ++filteringMessages;
  const find = (from: number, to: number) => capture.matchingMessages(text, from, to);
  return Uint32Array.from(await scan(capture.messageCount, find, { isWanted: () => turn === filteringMessages }));
}

/** Returns a filter for the frames that decide the fate of a message. */
async function messageFrames(place: MessagePlace): Promise<string> {
  const capture = opened();
  const index = await findMessage(capture, place);
  if (index === undefined) throw new Error("the capture no longer has this message");
  return framesOf(capture, index);
}

/** Returns a filter for exactly the messages whose deliveries a problem counts. */
async function problemFilter(consumer: PlacedConsumer, outcome: Outcome | undefined): Promise<string> {
  const capture = opened();
  const found = await filterMessages(broadFilter(consumer, outcome));
  // The payloads are not needed, and could fill the memory.
  return exactFilter(consumer, outcome, Array.from(found, (index) => ({ ...capture.message(index), payload: null })));
}

/** Finds text or bytes in frames, and continues at the other end. Returns undefined if there is no match, or another search started. */
async function find(search: Search): Promise<Found | undefined> {
  const { from, step, within } = search;
  const turn = ++searching;
  const capture = opened();
  const total = within?.length ?? capture.length;
  if (total === 0 || search.bytes.length === 0) return undefined;
  const frameAt = (row: number) => within?.[row] ?? row;
  let row = within === undefined ? from.frame : lowerBound(within, from.frame);
  if (step < 0 && frameAt(row) !== from.frame) row--;
  let end = Date.now() + BUSY;
  // At the end, the first frame is searched again, for matches on the other side of the previous one.
  for (let searched = 0; searched <= total; searched++, row += step) {
    row = (row + total) % total;
    const frame = frameAt(row);
    const previous = searched === 0 && frame === from.frame ? from.rank : undefined;
    const spot = nextSpot(capture, frame, search, previous);
    if (spot !== undefined) return { ...spot, frame };
    if (Date.now() >= end) {
      await pause();
      if (turn !== searching) return undefined;
      end = Date.now() + BUSY;
    }
  }
  return undefined;
}

/** Returns the input with its edits, and the extension for its format. */
async function save(): Promise<{ blob: Blob; extension: string }> {
  const capture = opened();
  const own = files;
  // An edit that was applied by the click on Save may still wait for this.
  await own.keep();
  const saver = capture.saver();
  try {
    // The browser can move the bytes of a blob to the disk.
    const parts = [];
    for await (const chunk of own.chunks(saver)) parts.push(new Blob([saver.feed(chunk)]));
    return { blob: new Blob([...parts, saver.finish()]), extension: saver.extension };
  } finally {
    saver.free();
  }
}
