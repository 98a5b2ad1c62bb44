/** Members with bytes in the editor, which takes text or hexadecimal digits for them. */

import { fromHex, toHex, type Json, type JsonObject, type Path } from "broker-codecs";
import { BYTES, count } from "./text";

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

/** Returns bytes as text in quotes, or as their digits if they are not text. */
export function toTyped(hex: string): string {
  const text = textIn(hex);
  return text === undefined ? hex : `"${text}"`;
}

/** Returns the digits of what was typed. An odd number of digits stays, so that it is refused and not taken as text. */
export function fromTyped(typed: string): string {
  return digitsOf(typed) ?? toHex(new TextEncoder().encode(typed.replace(/^"(.*)"$/s, "$1")));
}

/** Says how `fromTyped` reads a text, because a word such as `cafe` consists of digits. */
export function describeTyped(typed: string): string {
  const digits = fromTyped(typed).length;
  if (digitsOf(typed) === undefined) return `Text of ${count(digits / 2, "byte", "bytes")}. You can also type hexadecimal digits.`;
  return `${count(digits, "hexadecimal digit", "hexadecimal digits")}. Put them in quotes to mean text.`;
}

function digitsOf(typed: string): string | undefined {
  const digits = typed.replace(/^0x/, "").replace(/\s/g, "");
  return /^[0-9a-f]*$/i.test(digits) ? digits.toLowerCase() : undefined;
}
