/** The messages between the page and its worker. */

import type { Change, Columns, Explanation, FrameType, Note, Range, Related } from "broker-codecs";

/** A file that the user has chosen. A folder has no bytes. */
export interface InputFile {
  name: string;
  blob: Blob | undefined;
}

/** The ends of the notes about files without contents. */
export const EMPTY = "the input is empty";
export const NO_PACKETS = "the capture has no packets";

/** A note of the decoder or of the page. */
export interface PageNote extends Note {
  /** True if it reports damage to gzip or zstd data, which then explains the decoder's notes. */
  isOfPacking?: boolean;
}

/** The details of a frame. */
export interface Detail {
  /** The line as JSON text. The page parses it, so that integers stay exact. */
  text: string;
  bytes: Uint8Array;
  /** The bytes before edits, if there are edits. */
  original: Uint8Array | undefined;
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

/** The progress of reading. */
export interface Progress {
  /** The number of the capture from the request. */
  capture: number;
  read: number;
  total: number;
  /** The frames since the last message. */
  columns: Columns;
  types: FrameType[];
  notes: PageNote[];
  done: boolean;
  /** The reason why reading stopped early. */
  failure: string | undefined;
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

/** A call of a function in the worker's `requests`. */
export interface Request {
  id: number;
  name: string;
  args: unknown[];
}

export type Answer =
  | { id: number; result: unknown }
  | { id: number; failure: string }
  | { event: "progress"; progress: Progress }
  | { event: "matches"; matches: Matches }
  | { event: "outOfMemory" };
