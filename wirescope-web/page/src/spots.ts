/** Finds text or bytes in one frame: in its bytes, and in its fields as the tree shows them. This runs in the worker. */

import { locate, parse, pointer, stringify, toHex, type Capture, type Json, type JsonObject } from "broker-codecs";
import type { Search, Spot } from "./messages";
import { BYTES } from "./text";

/** Returns the places that match, in the order of the bytes. */
export function spotsIn(capture: Capture, frame: number, search: Search): Spot[] {
  const inBytes = spotsInBytes(capture, frame, search.bytes);
  // Most fields show their own bytes, which are one place and not two.
  const isNew = ({ range }: Spot) => !range || !inBytes.some((spot) => spot.range.start < range.end && range.start < spot.range.end);
  const all: Spot[] = [...spotsInFields(capture, frame, search).filter(isNew), ...inBytes];
  return all.sort((a, b) => (a.range?.start ?? -1) - (b.range?.start ?? -1));
}

function spotsInBytes(capture: Capture, frame: number, wanted: Uint8Array) {
  // Hidden bytes cannot be found. It takes longer to hide them, so most frames are ruled out first.
  const starts = positions(capture.saved(frame), wanted);
  const visible = new Set(starts.length > 0 ? positions(capture.bytes(frame), wanted) : []);
  return starts.filter((start) => visible.has(start)).map((start) => ({ range: { start, end: start + wanted.length }, isCompressed: false }));
}

function positions(bytes: Uint8Array, wanted: Uint8Array): number[] {
  const found = [];
  for (let at = bytes.indexOf(wanted[0] ?? 0); at >= 0; at = bytes.indexOf(wanted[0] ?? 0, at + 1)) {
    if (wanted.every((byte, index) => bytes[at + index] === byte)) found.push(at);
  }
  return found;
}

function spotsInFields(capture: Capture, frame: number, { text, bytes }: Search): Spot[] {
  const digits = toHex(bytes);
  const lineText = capture.lineText(frame);
  if (!lineText.includes(stringify(text).slice(1, -1)) && !lineText.includes(digits)) return [];
  const line = parse(lineText);
  const found: { at: string; isCompressed: boolean }[] = [];
  const walk = (owner: Json[] | JsonObject, path: string) => {
    for (const [name, value] of Object.entries(owner)) {
      const at = path + pointer([name]);
      const isLeaf = value === null || typeof value !== "object";
      const shown = [Array.isArray(owner) ? "" : name, isLeaf ? String(value) : ""];
      // A compressed payload, or one in several frames, has bytes that this frame lacks.
      const hasBytes = BYTES.has(name) && typeof value === "string" && containsBytes(value, digits);
      if (hasBytes || shown.some((one) => one.includes(text))) {
        found.push({ at, isCompressed: hasBytes && (owner as JsonObject)["compression"] === "ZLIB" });
      }
      if (!isLeaf) walk(value, at);
    }
  };
  walk(line as JsonObject, "");
  if (found.length === 0) return [];
  const ranges = locate(line, capture.explain(frame));
  return found.map(({ at, isCompressed }) => ({ pointer: at, range: ranges.get(at), isCompressed }));
}

/** Returns true if hexadecimal text contains other such text at the start of a byte. */
function containsBytes(text: string, wanted: string): boolean {
  let at = text.indexOf(wanted);
  while (at % 2 === 1) at = text.indexOf(wanted, at + 1);
  return at >= 0;
}
