/** Loads the WebAssembly module of one codec, and keeps an instance of it ready. */

import { bytesIn, isBytes } from "../bytes.js";
import { resolved, type Source } from "../source.js";
import { Instance } from "./instance.js";

/** A compiled module. */
export interface Module {
  /** The instance for new work. It changes after a trap, and after a very long frame. */
  readonly instance: Instance;
}

/** Compiles and starts a module. */
export async function instantiate(source: Source): Promise<Module> {
  const compiled = await compile(await resolved(source));
  const module = { instance: new Instance(await WebAssembly.instantiate(compiled), retire) };

  // The garbage collector frees the old instance, once no stream has an unfinished message in it.
  function retire(instance: Instance): void {
    if (instance !== module.instance) return;
    try {
      module.instance = new Instance(new WebAssembly.Instance(compiled), retire);
    } catch {
      // The work in progress must not fail for this. The instance asks again when it grows or cannot be used.
    }
  }
  return module;
}

async function compile(source: Source): Promise<WebAssembly.Module> {
  if (isBytes(source)) return WebAssembly.compile(bytesIn(source).slice());
  if (source instanceof WebAssembly.Module) return source;
  const given = source as string | URL | Response;
  const response = typeof given === "object" && "ok" in given ? given : await fetch(given);
  if (!response.ok) throw new Error(`status ${response.status} for ${response.url}`);
  // Compiling a stream would need the right media type from the server.
  return WebAssembly.compile(await response.arrayBuffer());
}
