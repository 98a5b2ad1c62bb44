/** Access to the WebAssembly module, whose own errors do not say that it must be loaded first. */

import * as bindings from "../wasm/broker_codecs.js";

let isLoaded = false;

/** Compiles and starts the module. */
export async function start(source: bindings.InitInput): Promise<void> {
  await bindings.default({ module_or_path: source });
  isLoaded = true;
}

/** Returns the exports of the module. Throws an error if it is not loaded. */
export function wasm(): typeof bindings {
  if (!isLoaded) throw new Error("the WebAssembly module is not loaded; call `await load()` first");
  return bindings;
}
