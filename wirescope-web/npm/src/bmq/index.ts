/** The entry `broker-codecs/bmq`: decodes and encodes the events of BlazingMQ. */

import { StreamDecoder } from "../direct/decoder.js";
import type { Instance } from "../direct/instance.js";
import { instantiate, type Module } from "../direct/module.js";
import { checkOptions, limitIn } from "../direct/options.js";
import type { Tape } from "../direct/tape.js";
import type { Decoder, OwnBytes, Source } from "../direct/types.js";
import { Writer } from "../direct/writer.js";
import { MemberError } from "../members.js";
import { loader } from "../source.js";
import { readEvent } from "./decode.js";
import { writeEvent } from "./encode.js";
import type { DecoderOptions, EncodeOptions, Frame, NewFrame } from "./types.js";

export type * from "../direct/types.js";
export type * from "../generated/bmq-types.js";
export type * from "./types.js";

/** The codec of BlazingMQ. */
export interface Codec {
  /** Returns a decoder for one direction of a connection. */
  decoder(options?: DecoderOptions): Decoder<Frame>;
  /** Returns the bytes of an event. Throws an error that names the member that is wrong. */
  encode(frame: NewFrame, options?: EncodeOptions): OwnBytes;
}

function isNodeSdk(dialect: unknown = "official"): number {
  if (dialect !== "official" && dialect !== "node-sdk") throw new MemberError("dialect", "must be official or node-sdk");
  return dialect === "node-sdk" ? 1 : 0;
}

class EventDecoder extends StreamDecoder<Frame> {
  readonly #maxFrame: number;
  readonly #maxInflated: number;
  readonly #isNodeSdk: number;

  constructor(module: Module, options?: DecoderOptions) {
    super(module);
    checkOptions(options, ["dialect", "maxFrame", "maxInflated"]);
    this.#maxFrame = limitIn(options?.maxFrame, "maxFrame");
    this.#maxInflated = limitIn(options?.maxInflated, "maxInflated");
    this.#isNodeSdk = isNodeSdk(options?.dialect);
  }

  protected call(instance: Instance, length: number, isLast: number): number {
    return instance.decode(length, isLast, this.#maxFrame, this.#maxInflated, this.#isNodeSdk);
  }

  protected read(tape: Tape, frames: Frame[]): void {
    readEvent(tape, frames);
  }
}

/** Loads the WebAssembly module, once. By default, that is the file in the package. */
export const load: (source?: Source) => Promise<Codec> = loader<Codec>("bmq.wasm", async (source) => {
  const module = await instantiate(source ?? new URL("../../wasm/bmq.wasm", import.meta.url));
  return {
    decoder: (options) => new EventDecoder(module, options),
    encode(frame, options) {
      checkOptions(options, ["dialect"]);
      const writer = new Writer(module);
      writeEvent(writer, frame);
      return writer.encode(isNodeSdk(options?.dialect));
    },
  };
});
