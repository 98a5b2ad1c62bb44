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
import { loader, resolved, type Source } from "./source.js";

export type { Bytes, OwnBytes } from "./bytes.js";
export type { Change } from "./changes.js";
export { Codec, StreamDecoder, StreamEncoder, detect } from "./codec.js";
export type { LineDraft } from "./codec.js";
export { Capture, Mark } from "./capture.js";
export type { CaptureOptions, Columns, Filter, FrameType, Note, Path, Related, Saver } from "./capture.js";
export { fromHex, parse, stringify, toHex } from "./json.js";
export type { Integer, Json, JsonObject } from "./json.js";
export { locate, pointer } from "./locate.js";
export type { Range } from "./locate.js";
export type { Source } from "./source.js";
export type * from "./types.js";
export type { ClientRow, ConsumerRow, DeliveryRow, Fate, MessageRow, Overview, Party } from "./ledger.js";
export type { Bmq, Fila, FilaDeployed, FilaDeployedMessages, FilaMessages } from "../wasm/messages.js";

/** All protocols. */
export interface Codecs {
  bmq: Codec<"bmq">;
  fila: Codec<"fila">;
  mx: Codec<"mx">;
  detect: typeof detect;
}

const startOnce = /* @__PURE__ */ loader("broker_codecs.wasm", async (source) => {
  return start(await resolved(source ?? new URL("../wasm/broker_codecs_bg.wasm", import.meta.url)));
});

/**
 * Loads the WebAssembly module, once. By default, that is the file in the package. Call this before you use anything else of
 * the package.
 */
export async function load(source?: Source): Promise<Codecs> {
  await startOnce(source);
  return { bmq: new Codec("bmq"), fila: new Codec("fila"), mx: new Codec("mx"), detect };
}
