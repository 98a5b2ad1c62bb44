/** The types that the entries of all codecs share. */

import type { Bytes } from "../bytes.js";

export type { Bytes, OwnBytes } from "../bytes.js";
export type { Integer } from "../json.js";
export type { Source } from "../source.js";

/** What is wrong with a frame or a stream. */
export interface DecodeError {
  /** A code, such as `truncated`. */
  reason: string;
  /** The part of the protocol that is malformed, or `frame`. */
  message: string;
  /** Its field, or empty. */
  field: string;
  /** In bytes from the start of the frame. For a Fila message of several frames, as if it were one. */
  offset: number;
  /** True if the error ends the stream. */
  fatal: boolean;
  /** A description for people. */
  text: string;
}

/** Replaces a frame that cannot be decoded. */
export interface Malformed {
  type: "malformed";
  /** The position of the frame in its stream, in bytes. */
  offset: number;
  /** BlazingMQ: the index of the malformed message in its event. The preceding frame has the other messages. */
  item?: number;
  /** BlazingMQ: the queue of the malformed message, if its header can be read. Use it to confirm or refuse it. */
  queueId?: number;
  /** BlazingMQ: the GUID of the malformed message. It is set together with `queueId`. */
  guid?: string;
  /** BlazingMQ: the correlation id of a malformed PUT message, from a client that makes no GUIDs. */
  correlationId?: number;
  error: DecodeError;
}

/** Decodes one direction of a connection. It need not be freed. */
export interface Decoder<Frame> {
  /**
   * Reads the next bytes, and returns the frames that are complete now. Bytes in them may be views of `chunk`,
   * so do not overwrite it while you use them.
   */
  feed(chunk: Bytes): Frame[];
  /** Ends the stream. Returns a malformed frame if the stream ends inside a frame. */
  finish(): Frame[];
  /** True after a fatal error. The decoder then ignores all bytes. */
  readonly isBroken: boolean;
}

/** The limits of a decoder. The defaults are those of the protocol. */
export interface Limits {
  /** The maximum length of a frame, in bytes as the protocol counts them. */
  maxFrame?: number | undefined;
}
