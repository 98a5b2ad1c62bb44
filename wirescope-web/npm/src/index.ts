/**
 * Decode, explain and encode the wire protocols of BlazingMQ, Fila and MessageX.
 *
 * ```js
 * import { load } from "broker-codecs";
 * const { bmq } = await load();
 * const [line] = bmq.decode(new Uint8Array([0, 0, 0, 8, 0x4b, 2, 0, 0]));
 * line.type; // "HEARTBEAT_REQ"
 * ```
 */

import { Codec, detect } from "./codec.js";
import { start } from "./module.js";

export type { Bytes } from "./bytes.js";
export { Codec, StreamDecoder, StreamEncoder, detect } from "./codec.js";
export type { LineDraft } from "./codec.js";
export { Capture, Mark } from "./capture.js";
export type { CaptureOptions, Columns, Filter, FrameType, Note, Path, Related } from "./capture.js";
export { fromHex, parse, stringify, toHex } from "./json.js";
export type { Integer, Json, JsonObject } from "./json.js";
export { locate, pointer } from "./locate.js";
export type { Range } from "./locate.js";
export type * from "./types.js";
export type { Bmq, Fila, FilaDeployed, FilaDeployedMessages, FilaMessages } from "../wasm/messages.js";

/** All protocols. */
export interface Codecs {
  bmq: Codec<"bmq">;
  fila: Codec<"fila">;
  mx: Codec<"mx">;
  detect: typeof detect;
}

/** Where the WebAssembly module comes from: its bytes, the compiled module, its address, or a response with it. */
export type Source = BufferSource | WebAssembly.Module | URL | string | Response;

let loaded: Promise<unknown> | undefined;

/**
 * Loads the WebAssembly module, once. By default, that is the file in the package. Call this before you use anything else of
 * the package.
 */
export async function load(source?: Source): Promise<Codecs> {
  loaded ??= (async () => start(source ?? (await packaged())))();
  try {
    await loaded;
  } catch (error) {
    loaded = undefined;
    const advice = "pass the bytes or the address of broker-codecs/broker_codecs.wasm to load()";
    throw new Error(`cannot load the WebAssembly module (${String(error)}); ${advice}`, { cause: error });
  }
  return { bmq: new Codec("bmq"), fila: new Codec("fila"), mx: new Codec("mx"), detect };
}

/** The part of Node's `process` that is used here. */
interface Process {
  getBuiltinModule?(name: "node:fs"): { promises: { readFile(url: URL): Promise<Uint8Array<ArrayBuffer>> } };
}

/** The module in the package: its address, or its bytes in Node, whose `fetch` reads no files. */
async function packaged(): Promise<URL | BufferSource> {
  const url = new URL("../wasm/broker_codecs_bg.wasm", import.meta.url);
  // Not an import: bundlers for browsers would refuse it.
  const { process } = globalThis as { process?: Process };
  const fs = url.protocol === "file:" ? process?.getBuiltinModule?.("node:fs") : undefined;
  return fs === undefined ? url : fs.promises.readFile(url);
}
