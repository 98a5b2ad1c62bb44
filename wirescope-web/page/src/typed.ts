/** Members with bytes in the editor, which takes them in one of two forms. It never guesses the form: `22` is valid in both. */

import { fromHex, toHex, type Json, type JsonObject, type Path } from "broker-codecs";
import { BYTES, count, fromEditable, toEditable } from "./text";

/** How the editor shows bytes, and how it reads what is typed. */
export type Form = "text" | "hex";

/** Returns true if a line has bytes at this path, and no text of an application with the same name. */
export function hasBytes(line: JsonObject, path: Path): boolean {
  const name = String(path.at(-1));
  if (path.length > 1 && line["protocol"] === "mx") return false;
  if (name !== "value") return BYTES.has(name);
  const owner = path.slice(0, -1).reduce<Json | undefined>((value, step) => (value as JsonObject | undefined)?.[step], line) as JsonObject;
  return owner["type"] === "BINARY" || owner["type"] === "CHAR";
}

/** Returns the text of hexadecimal bytes, or undefined if they are not text. Of a longer one, returns more than `longest` characters. */
export function textIn(hex: string, longest = Infinity): string | undefined {
  // A character has up to four bytes, or eight digits.
  const start = hex.slice(0, 8 * (longest + 1));
  if (start.length % 2 !== 0 || /[^0-9a-f]/.test(start)) return undefined;
  const text = new TextDecoder("utf-8", { ignoreBOM: true }).decode(fromHex(start), { stream: start.length < hex.length });
  return /[^\P{Cc}\t\n\r]|\uFFFD/u.test(text) ? undefined : text;
}

/** Returns hexadecimal bytes as the editor shows them, or undefined if they are wanted as text and are not UTF-8. */
export function toTyped(hex: string, form: Form): string | undefined {
  if (form === "hex") return hex;
  try {
    return toEditable(new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(fromHex(hex)));
  } catch {
    return undefined;
  }
}

/** Returns the digits of what was typed. Wrong digits stay, so that the encoder refuses them. */
export function fromTyped(typed: string, form: Form): string {
  if (form === "text") return toHex(new TextEncoder().encode(fromEditable(typed)));
  return typed.toLowerCase().replace(/^\s*0x|\s/g, "");
}

/** Returns true for pairs of hexadecimal digits. */
export function isHex(digits: string): boolean {
  return digits.length % 2 === 0 && !/[^0-9a-f]/.test(digits);
}

/** Says how `fromTyped` reads a text. */
export function describeTyped(typed: string, form: Form): string {
  const digits = fromTyped(typed, form);
  const bytes = count(digits.length / 2, "byte", "bytes");
  if (form === "text") return `Text of ${bytes}. F2 switches to hexadecimal digits.`;
  return `${isHex(digits) ? `Hexadecimal digits of ${bytes}` : "Each byte needs two hexadecimal digits"}. F2 switches to text.`;
}
