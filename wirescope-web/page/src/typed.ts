/** How the editor reads what is typed. It never guesses the form: `22` can be text, a byte or a number. */

import { fromHex, stringify, toHex, type Json, type JsonObject, type Path } from "broker-codecs";
import { BYTES, count, fromEditable, toEditable } from "./text";

/**
 * How the editor shows a value, and how it reads what is typed:
 * - `text` and `hex`: bytes;
 * - `string`, `number` and `boolean`: a value of that type, and of no other;
 * - `json`: any JSON value;
 * - `declared`: a field that is no text. The encoder knows its type, and refuses all others;
 * - `absent`: an optional field without a value, which may be text too.
 */
export type Form = "text" | "hex" | "string" | "number" | "boolean" | "json" | "declared" | "absent";

/** The meanings of a typed text as JSON, or why it has none. The field gets the first one that its type allows. */
export type Typed = { values: string[] } | { refusal: string };

const NUMBER = /^-?\d+(\.\d+)?(e[+-]?\d+)?$/i;

/** Returns the form in which the editor of a field opens, and the one to which it can switch. */
export function formsOf(line: JsonObject, path: Path, value: Json): [Form, Form?] {
  if (hasBytes(line, path) && (value === null || typeof value === "string")) return ["text", "hex"];
  const type = typeof value === "bigint" ? "number" : typeof value;
  // No protocol declares the types in the JSON of MessageX, so only the user may change them.
  const isFree = line["protocol"] === "mx" && (path[1] === "payload" || (path[1] === "members" && path[3] === "value"));
  if (isFree) return type === "string" || type === "number" || type === "boolean" ? [type, "json"] : ["json"];
  if (value === null) return ["absent"];
  if (type !== "string") return ["declared"];
  // Fila has optional texts, and only JSON tells null from "null".
  return line["protocol"] === "fila" && path[0] === "message" ? ["string", "json"] : ["string"];
}

export const isForBytes = (form: Form): form is "text" | "hex" => form === "text" || form === "hex";

/** Reads the text of the editor. */
export function readTyped(typed: string, form: Form): Typed {
  const text = fromEditable(typed);
  if (/\p{Cs}/u.test(text)) return { refusal: "half of a surrogate pair has no bytes in UTF-8" };
  if (isForBytes(form)) return { values: [stringify(fromTyped(typed, form))] };
  if (form === "string") return { values: [stringify(text)] };
  // JSON has no leading zeros.
  const json = text.trim().replace(/^(-?)0+(?=\d)/, "$1");
  const literal = isJson(json) ? [json] : [];
  const either = (isValid: boolean, refusal: string): Typed => (isValid ? { values: [json] } : { refusal });
  switch (form) {
    case "number":
      return either(NUMBER.test(json), "expected a number; for another type, switch to JSON with F2");
    case "boolean":
      return either(json === "true" || json === "false", "expected true or false; for another type, switch to JSON with F2");
    case "json":
      return either(literal.length > 0, "expected JSON; a text needs double quotes");
    case "declared":
      return { values: [literal[0] ?? stringify(text)] };
    case "absent":
      return { values: text === "null" ? literal : [stringify(text), ...literal] };
  }
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** Returns a text of the editor in another form. What is not valid in its old form stays as it is. */
export function convert(typed: string, from: Form, to: Form): string {
  const text = fromEditable(typed);
  if (from === "string") return toEditable(stringify(text));
  return to === "string" && text.startsWith('"') && isJson(text) ? toEditable(JSON.parse(text) as string) : typed;
}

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
export function toTyped(hex: string, form: "text" | "hex"): string | undefined {
  if (form === "hex") return hex;
  try {
    return toEditable(new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(fromHex(hex)));
  } catch {
    return undefined;
  }
}

/** Returns the digits of what was typed. Wrong digits stay, so that the encoder refuses them. */
export function fromTyped(typed: string, form: "text" | "hex"): string {
  if (form === "text") return toHex(new TextEncoder().encode(fromEditable(typed)));
  return typed.toLowerCase().replace(/^\s*0x|\s/g, "");
}

/** Returns true for pairs of hexadecimal digits. */
export function isHex(digits: string): boolean {
  return digits.length % 2 === 0 && !/[^0-9a-f]/.test(digits);
}

/** Says how a text is read in a form that has a switch. */
export function describeTyped(typed: string, form: Form): string {
  if (form === "json") return "Any JSON value. A text needs double quotes.";
  if (!isForBytes(form)) return `The value stays a ${form}. F2 switches to JSON, for null or another type if the field allows it.`;
  const digits = fromTyped(typed, form);
  const bytes = count(digits.length / 2, "byte", "bytes");
  if (form === "text") return `Text of ${bytes}. F2 switches to hexadecimal digits.`;
  return `${isHex(digits) ? `Hexadecimal digits of ${bytes}` : "Each byte needs two hexadecimal digits"}. F2 switches to text.`;
}
