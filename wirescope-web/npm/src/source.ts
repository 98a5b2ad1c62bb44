/** Finds the WebAssembly files of the package. */

/**
 * Where a WebAssembly module comes from: its bytes, a compiled `WebAssembly.Module`, its address as a string
 * or `URL`, or a `Response` with it. The type is this general so that it compiles without the DOM's types.
 */
export type Source = string | object;

/** The part of Node's `process` that is used here. */
interface Process {
  getBuiltinModule?(name: "node:fs"): { promises: { readFile(url: object): Promise<Uint8Array> } };
}

/** Returns the address of a file in the package, or its bytes in Node, whose `fetch` reads no files. */
export async function packaged(url: { protocol: string }): Promise<Source> {
  // Not an import: bundlers for browsers would refuse it.
  const { process } = globalThis as { process?: Process };
  const fs = url.protocol === "file:" ? process?.getBuiltinModule?.("node:fs") : undefined;
  return fs === undefined ? url : fs.promises.readFile(url);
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
