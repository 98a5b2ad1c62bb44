/** The entry `broker-codecs/mx`: decodes and encodes the messages of MessageX. */

import { Members, messageText } from "../convert.js";
import { StreamDecoder } from "../direct/decoder.js";
import type { Instance } from "../direct/instance.js";
import { instantiate, type Module } from "../direct/module.js";
import { checkOptions, limitIn } from "../direct/options.js";
import type { Tape } from "../direct/tape.js";
import type { Decoder, Limits, Malformed, OwnBytes, Source } from "../direct/types.js";
import { Writer } from "../direct/writer.js";
import { VERSION, type CommandName, type ErrorCode, type EventName } from "../generated/mx-names.js";
import { parseKeepingDigits } from "../json.js";
import { loader } from "../source.js";

export type * from "../direct/types.js";
export type { CommandName, ErrorCode, EventName };

/** A JSON value. An integer is a bigint if a number would change its digits. */
export type Json = null | boolean | number | bigint | string | Json[] | JsonObject;

/** A JSON object. */
export type JsonObject = { [name: string]: Json };

/** One of the known names, or any other. */
type Open<Name> = Name | (string & NonNullable<unknown>);

/** Why a command failed. */
export interface Failure {
  code: Open<ErrorCode>;
  message: string;
}

/** A decoded message: the object of its frame, including unknown members. */
export type Frame =
  | { version: number; type: "COMMAND"; command: Open<CommandName>; requestId: string; payload: JsonObject }
  | { version: number; type: "RESPONSE"; requestId: string; success: true; payload?: Json }
  | { version: number; type: "RESPONSE"; requestId: string; success: false; error: Failure }
  | { version: number; type: "EVENT"; event: Open<EventName>; payload?: Json }
  | Malformed;

/** A message to encode. A payload must be an object. It may contain bigints, and objects with `toJSON`. */
export type NewFrame = { version?: number | undefined } & (
  | { type: "COMMAND"; command: Open<CommandName>; requestId: string; payload: object }
  | { type: "RESPONSE"; requestId: string; success: true; payload?: object | Json | undefined }
  | { type: "RESPONSE"; requestId: string; success: false; error: Failure }
  | { type: "EVENT"; event: Open<EventName>; payload?: object | Json | undefined }
);

/** The codec of MessageX. */
export interface Codec {
  /** Returns a decoder for one direction of a connection. */
  decoder(options?: Limits): Decoder<Frame>;
  /**
   * Returns the frame of a message, without unknown members. Throws an error that names the member that is
   * wrong, or that the receiver would refuse.
   */
  encode(frame: NewFrame): OwnBytes;
}

const MESSAGE = new Members({
  version: "scalar",
  type: "scalar",
  command: "text",
  event: "text",
  requestId: "text",
  success: "scalar",
  payload: "payload",
  error: new Members({ code: "text", message: "text" }),
});

class MessageDecoder extends StreamDecoder<Frame> {
  readonly #maxFrame: number;

  constructor(module: Module, options?: Limits) {
    super(module);
    checkOptions(options, ["maxFrame"]);
    this.#maxFrame = limitIn(options?.maxFrame, "maxFrame");
  }

  protected call(instance: Instance, length: number, isLast: number): number {
    return instance.decode(length, isLast, this.#maxFrame);
  }

  protected read(tape: Tape, frames: Frame[]): void {
    frames.push(parseKeepingDigits(tape.text()) as Frame);
  }
}

function encode(module: Module, frame: NewFrame): OwnBytes {
  const text = messageText(frame, MESSAGE, "", (message) => (message.version ??= VERSION));
  const writer = new Writer(module);
  writer.text(text, 0, "");
  return writer.encode();
}

/** Loads the WebAssembly module, once. By default, that is the file in the package. */
export const load: (source?: Source) => Promise<Codec> = loader<Codec>("mx.wasm", async (source) => {
  const module = await instantiate(source ?? new URL("../../wasm/mx.wasm", import.meta.url));
  return {
    decoder: (options) => new MessageDecoder(module, options),
    encode: (frame) => encode(module, frame),
  };
});
