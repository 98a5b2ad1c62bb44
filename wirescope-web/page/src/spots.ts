/** Finds text or bytes in one frame: in its bytes, and in its fields as the tree shows them. This runs in the worker. */

import { locate, parse, pointer, stringify, toHex, type Capture, type Json, type JsonObject, type Path } from "broker-codecs";
import { hiddenText } from "./hidden";
import type { Search, Spot } from "./messages";
import { maySpell, payloadIn, spells, withFloatsAsText } from "./spelling";
import { BYTES } from "./text";
import { hasBytes, textIn } from "./typed";

/** Returns the next place that matches in the direction of the search, after the one with the rank `previous`. */
export function nextSpot(capture: Capture, frame: number, search: Search, previous: number | undefined): (Spot & { rank: number }) | undefined {
  const wanted = (previous ?? (search.step > 0 ? -1 : Infinity)) + search.step;
  let last: Spot | undefined;
  let rank = -1;
  for (last of spotsIn(capture, frame, search)) if (++rank === wanted) return { ...last, rank };
  return last && wanted === Infinity ? { ...last, rank } : undefined;
}

/** Yields the places that match, in the order of the bytes. A large frame can have millions, so they are not collected. */
function* spotsIn(capture: Capture, frame: number, search: Search): Generator<Spot, undefined> {
  const { bytes: wanted } = search;
  const saved = capture.saved(frame);
  let shown: Uint8Array | undefined;
  /** Returns the first match that starts in a range, or -1. */
  const match = (from: number, to = saved.length): number => {
    const starts = to < saved.length ? saved.subarray(0, to) : saved;
    for (let at = starts.indexOf(wanted[0] ?? 0, from); at >= 0; at = starts.indexOf(wanted[0] ?? 0, at + 1)) {
      // Hidden bytes cannot be found. It takes longer to hide them, so most frames are ruled out first.
      if (hasAt(saved, at, wanted) && hasAt((shown ??= capture.bytes(frame)), at, wanted)) return at;
    }
    return -1;
  };
  // Most fields show their own bytes, which are one place and not two.
  const isNew = ({ range }: Spot) => !range || match(Math.max(0, range.start - wanted.length + 1), range.end) < 0;
  const fields = spotsInFields(capture, frame, search).filter(isNew).sort((a, b) => startOf(a) - startOf(b));
  let start = match(0);
  for (const field of [...fields, undefined]) {
    for (; start >= 0 && (field === undefined || start < startOf(field)); start = match(start + 1)) {
      yield { range: { start, end: start + wanted.length }, isCompressed: false };
    }
    if (field !== undefined) yield field;
  }
}

const startOf = ({ range }: Spot): number => range?.start ?? -1;

const hasAt = (bytes: Uint8Array, at: number, wanted: Uint8Array): boolean => wanted.every((byte, index) => bytes[at + index] === byte);

function spotsInFields(capture: Capture, frame: number, { text, bytes }: Search): Spot[] {
  const digits = toHex(bytes);
  const lineText = capture.lineText(frame);
  const id = idOf(text);
  const mayHaveId = id !== undefined && lineText.toLowerCase().replaceAll("-", "").includes(id);
  const mayBeSpelled = maySpell(lineText, text);
  const hasHidden = lineText.includes('{"redacted":');
  if (!mayHaveId && !mayBeSpelled && !hasHidden && !lineText.includes(stringify(text).slice(1, -1)) && !lineText.includes(digits)) return [];
  const line = parse(lineText) as JsonObject;
  const found: { at: string; isCompressed: boolean }[] = [];
  const walk = (owner: Json[] | JsonObject, spelledOwner: Json, parent: Path) => {
    for (const [name, value] of Object.entries(owner)) {
      const path = [...parent, name];
      const isLeaf = value === null || typeof value !== "object";
      const spelled = (spelledOwner as JsonObject)[name] ?? null;
      const shown = [Array.isArray(owner) ? "" : name, isLeaf ? String(spelled) : (hiddenText(line, path, value) ?? "")];
      // A compressed payload, or one in several frames, has bytes that this frame lacks.
      const isInBytes = BYTES.has(name) && typeof value === "string" && containsBytes(value, digits);
      const isSpelled = mayBeSpelled && typeof value === "string" && spells(hasBytes(line, path) ? (textIn(value) ?? "") : value, text);
      const hasId = mayHaveId && typeof value === "string" && idOf(value)?.includes(id);
      if (isInBytes || isSpelled || hasId || shown.some((one) => one.includes(text))) {
        found.push({ at: pointer(path), isCompressed: (isInBytes || isSpelled) && (owner as JsonObject)["compression"] === "ZLIB" });
      }
      if (!isLeaf) walk(value, spelled, path);
    }
  };
  walk(line, withFloatsAsText(line, lineText), []);
  // The line has a MessageX payload as values, and a text can span several of them.
  const payload = (line["message"] as JsonObject | undefined)?.["payload"];
  if (found.length === 0 && mayBeSpelled && payload !== undefined && spells(payloadIn(lineText) ?? stringify(payload), text)) {
    found.push({ at: "/message/payload", isCompressed: false });
  }
  if (found.length === 0) return [];
  const ranges = locate(line, capture.explain(frame));
  return found.map(({ at, isCompressed }) => ({ pointer: at, range: ranges.get(at), isCompressed }));
}

/** Returns one spelling of hexadecimal text. Logs write GUIDs and UUIDs in either case, and with or without dashes. */
function idOf(text: string): string | undefined {
  return /^([0-9a-f]+|[0-9a-f]{8}-[0-9a-f-]+)$/i.test(text) ? text.toLowerCase().replaceAll("-", "") : undefined;
}

/** Returns true if hexadecimal text contains other such text at the start of a byte. */
function containsBytes(text: string, wanted: string): boolean {
  let at = text.indexOf(wanted);
  while (at % 2 === 1) at = text.indexOf(wanted, at + 1);
  return at >= 0;
}
