// What a page without a bundler loads for an entry.

import { readFileSync } from "node:fs";
import { gzipSync } from "node:zlib";

/** Returns the sums of the gzipped files that an entry refers to, in bytes. */
export function sizeOf(entry) {
  const sizes = { wasm: 0, scripts: 0 };
  const files = new Set([import.meta.resolve(entry)]);
  for (const file of files) {
    const bytes = readFileSync(new URL(file));
    const isScript = file.endsWith(".js");
    sizes[isScript ? "scripts" : "wasm"] += gzipSync(bytes, { level: 9 }).length;
    if (!isScript) continue;
    for (const [, path] of bytes.toString().matchAll(/(?:from |new URL\()"(\.[^"]+)"/g)) files.add(new URL(path, file).href);
  }
  return sizes;
}
