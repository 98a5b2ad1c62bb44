/** Finds the WebAssembly files of the package. */

/**
 * Where a WebAssembly module comes from: its bytes, a compiled `WebAssembly.Module`, its address as a string
 * or `URL`, a `Response` with it, or in Node its path. The type is this general so that it compiles without the
 * DOM's types.
 */
export type Source = string | object;

/** The part of Node's `process` that is used here. */
interface Process {
  getBuiltinModule?(name: "node:fs"): { promises: { readFile(file: Source): Promise<Uint8Array> } };
}

/** Matches the start of an absolute URL. A single letter is a drive of Windows. */
const SCHEME = /^[a-z][a-z\d+.-]+:/i;

/** Returns the bytes of a source that names a file in Node, whose `fetch` reads no files. Other sources stay. */
export async function resolved(given: Source): Promise<Source> {
  const source = await given;
  // Not an import: bundlers for browsers would refuse it.
  const host = globalThis as { process?: Process; location?: unknown };
  const read = (file: Source): Source => host.process?.getBuiltinModule?.("node:fs").promises.readFile(file) ?? source;
  const address = typeof source === "string" ? source : (source as { href?: unknown }).href;
  if (typeof address !== "string") return source;
  if (/^file:/i.test(address)) return read(new URL(address));
  // In a page, a path is relative to its address.
  return SCHEME.test(address) || host.location !== undefined ? source : read(address);
}

/** Returns a function that calls `start` once, or again after it failed. `file` is the name for bundlers. */
export function loader<T>(file: string, start: (source?: Source) => Promise<T>): (source?: Source) => Promise<T> {
  let loaded: Promise<T> | undefined;
  return async (source) => {
    try {
      return await (loaded ??= start(source));
    } catch (error) {
      loaded = undefined;
      const advice = `pass the bytes or the address of broker-codecs/${file} to load()`;
      throw new Error(`cannot load the WebAssembly module (${String(error)}); ${advice}`, { cause: error });
    }
  };
}
