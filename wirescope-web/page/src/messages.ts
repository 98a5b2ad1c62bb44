/** The messages between the page and its worker. */

import type { CaptureOptions, Change, ClientRow, Columns, Explanation, FrameType, Note, Overview, Path, Range, Related } from "broker-codecs";
import type { Outcome, PlacedConsumer } from "./deliveries";

/** A file that the user has chosen. A folder has no bytes. */
export interface InputFile {
  name: string;
  blob: Blob | undefined;
}

/** The ends of the notes about files without contents. */
export const EMPTY = "the input is empty";
export const NO_PACKETS = "the capture has no packets";

/** The details of a frame. */
export interface Detail {
  /** The line as JSON text. The page parses it, so that integers stay exact. */
  text: string;
  bytes: Uint8Array;
  /** The bytes before edits, if there are edits. */
  original?: Uint8Array;
  /** The ranges that are replaced by `*`, as they may be a credential. */
  hidden: Range[];
  explanation: Explanation;
  /** The bytes of each member of the line, by JSON pointer. */
  ranges: Map<string, Range>;
  /** The requests that the frame answers, and the responses to it. */
  related: Related[];
}

/** A frame after an edit. */
export interface Changed {
  detail: Detail;
  /** The values of all frames for the list, because an edit also changes the copies of its frame. */
  columns: Columns;
  types: FrameType[];
  /** The other values that the edit has changed. */
  others: Change[];
}

/** A name and a value, for people. */
export type Fact = [name: string, value: string];

/** The details of a message. */
export interface MessageDetail {
  facts: Fact[];
  deliveries: Fact[];
  properties: Fact[];
  /** False if no filter can select its frames. */
  hasFrames: boolean;
  place: MessagePlace;
  /** What tells it from the other messages of a frame. */
  key: MessageKey;
  /** The start of the payload for people, and the extension of a file for it. */
  payload: { title: string; text: string; extension: string } | undefined;
}

/** Finds a message again. Other options can give it another index. */
export interface MessagePlace {
  index: number;
  /** A filter for it and a few others. */
  candidates: string;
  identity: string;
}

/** The id of a message, and the start of its payload as hexadecimal digits for frames that have no id yet. */
export interface MessageKey {
  id: string | null;
  size: number | undefined;
  payload: string;
}

/** The texts of a row. */
export interface RowText {
  info: string;
  /** The time when the frame was captured. */
  time: string;
  /** Seconds since the first frame. */
  since: string;
}

/** A place in a frame that matches a search. */
export interface Spot {
  /** The field whose text matches. It is absent if the bytes of the frame do. */
  pointer?: string;
  range: Range | undefined;
  /** True if the range is a compressed payload that contains the bytes. */
  isCompressed: boolean;
}

/** A search result. */
export interface Found extends Spot {
  frame: number;
  /** Its index among the results in that frame. */
  rank: number;
}

/** A search for a text in the fields, and for bytes. */
export interface Search {
  text: string;
  bytes: Uint8Array;
  /** The frame where the search starts, and the previous result if it is in that frame. */
  from: { frame: number; rank: number | undefined };
  step: 1 | -1;
  /** The frames to search, or undefined for all. */
  within: Uint32Array | undefined;
}

/** The requests of the page, with their arguments and results. */
export interface Requests {
  /** Passes the compiled module to the worker. This must be the first request. */
  start: { args: [module: WebAssembly.Module]; result: void };
  /** Opens a capture, or several that are merged by time. Ends when it is read completely, or another one is opened. */
  open: { args: [input: InputFile[], options: CaptureOptions, capture: number]; result: void };
  /** Stops reading. The frames that were read remain. */
  cancel: { args: []; result: void };
  rows: { args: [indices: number[]]; result: RowText[] };
  detail: { args: [index: number]; result: Detail };
  /** Returns undefined if the bytes stay the same. */
  edit: { args: [index: number, path: Path, value: string]; result: Changed | undefined };
  revert: { args: [index: number]; result: Changed };
  /** Filters the frames. Ends when all frames are filtered, or another filter is set. */
  filter: { args: [text: string, filter: number]; result: void };
  /** Stops filtering. */
  stopFilter: { args: []; result: void };
  /**
   * Finds text or bytes in frames, and continues at the other end. Returns undefined if there is no match, or another search
   * started.
   */
  find: { args: [search: Search]; result: Found | undefined };
  overview: { args: []; result: { overview: Overview; clients: ClientRow[]; messages: number } };
  /** Returns the cells of messages. */
  messageRows: { args: [indices: number[]]; result: string[][] };
  message: { args: [index: number]; result: MessageDetail };
  findMessage: { args: [place: MessagePlace]; result: number | undefined };
  /** Returns a filter for the frames that decide the fate of a message. */
  messageFrames: { args: [place: MessagePlace]; result: string };
  payload: { args: [index: number]; result: Blob };
  /** Returns the messages that match. The result is incomplete if another filter or capture has followed. */
  filterMessages: { args: [text: string]; result: Uint32Array };
  /** Returns a filter for exactly the messages whose deliveries a problem counts. */
  problemFilter: { args: [consumer: PlacedConsumer, outcome: Outcome]; result: string };
  /** Returns the input with its edits, and the extension for its format. */
  save: { args: []; result: { blob: Blob; extension: string } };
}

export type RequestName = keyof Requests;

export type Request = {
  [Name in RequestName]: { id: number; name: Name; args: Requests[Name]["args"] };
}[RequestName];

/** The progress of reading. */
export interface Progress {
  /** The number of the capture from the request. */
  capture: number;
  read: number;
  total: number;
  /** The frames since the last message. */
  columns: Columns;
  types: FrameType[];
  notes: Note[];
  done: boolean;
  /** The reason why reading stopped early. */
  failure?: string;
}

/** The progress of filtering. */
export interface Matches {
  /** The number of the filter from the request. */
  filter: number;
  /** The matching frames since the last message. */
  found: Uint32Array;
  searched: number;
  done: boolean;
}

export type Answer =
  | { id: number; result: unknown }
  | { id: number; failure: string }
  | { event: "progress"; progress: Progress }
  | { event: "matches"; matches: Matches }
  | { event: "outOfMemory" };
