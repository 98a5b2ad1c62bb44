/** The spellings of JSON and of bytes. Text is found as the filters do: with its escapes resolved, and with other white space. */

import { parse, toHex, type JsonObject } from "broker-codecs";

/** The characters next to which JSON can have white space. */
const PUNCTUATION = /["{}[\],: ]/;

const STRING = /"[^"\\]*(?:\\.[^"\\]*)*"/g;
const STRING_OR_SPACE = new RegExp(`${STRING.source}|\\s+`, "g");
const STRING_OR_COLON = new RegExp(`${STRING.source}|:`, "g");

/** Finds escapes, quotes, and numbers with a fraction or an exponent. A pattern for whole strings can overflow the stack. */
const FLOAT_OR_QUOTE = /\\.|"|(?<=[:,[])-?\d+[.e][\de+-]*/g;

/** Returns a line with each float as it is written in `text`, because JavaScript would write `20.0` as `20`. */
export function withFloatsAsText(line: JsonObject, text: string): JsonObject {
  // BlazingMQ has no floats, and the largest lines.
  if (line["protocol"] === "bmq") return line;
  let isInString = false;
  const quoted = text.replace(FLOAT_OR_QUOTE, (token) => {
    if (token === '"') isInString = !isInString;
    return isInString || token === '"' ? token : `"${token}"`;
  });
  return quoted === text ? line : (parse(quoted) as JsonObject);
}

/** Returns the text of the first object or array that is the value of `payload` in a line. Parsing would change floats and the order of members. */
export function payloadIn(line: string): string | undefined {
  const rest = line.slice(/,"payload":[[{]|$/.exec(line)?.index).slice(',"payload":'.length);
  let isInString = false;
  let depth = 0;
  for (const { 0: token, index } of rest.matchAll(/\\.|["[\]{}]/g)) {
    if (token === '"') isInString = !isInString;
    else if (!isInString) depth += "[{".includes(token) ? 1 : -1;
    if (depth === 0) return rest.slice(0, index + 1);
  }
  return undefined;
}

/** Returns the digits of a text that can mean bytes: `6e6f`, `6e 6f`, `0x6e6f`, or Wireshark's `6e:6f`. */
export function digitsOf(text: string): string | undefined {
  const digits = /^[0-9a-f]{2}(:[0-9a-f]{2})+$/i.test(text) ? text.replaceAll(":", "") : text.replace(/^0x\s*/i, "");
  return /^([0-9a-f]{2}\s*)+$/i.test(digits) ? digits.replace(/\s/g, "") : undefined;
}

/** Returns true for bytes with `0x` or separators. Without them, the digits can be a word, such as "face". */
export const isBytes = (text: string): boolean => (digitsOf(text) ?? text) !== text;

/** A search asks about the same text for each frame. */
let last: { wanted: string; escapes: RegExp } | undefined;

const hexOf = (text: string): string => toHex(new TextEncoder().encode(text));

/** Returns a pattern for the escapes of a text's characters. A line has JSON as text, or as hexadecimal digits. */
function escapesOf(wanted: string): RegExp {
  const patterns = [...new Set(wanted.split(""))].flatMap((char) => {
    const code = char.charCodeAt(0).toString(16).padStart(4, "0");
    const inDigits = code.replace(/./g, (digit) => `(${hexOf(digit)}|${hexOf(digit.toUpperCase())})`);
    const short = char === "/" ? char : /^"\\(.)"$/.exec(JSON.stringify(char))?.[1];
    return [`\\\\u${code}`, `5c75${inDigits}`, ...(short ? [`\\\\\\x${hexOf(short)}`, `5c${hexOf(short)}`] : [])];
  });
  return new RegExp(patterns.join("|"), "i");
}

/** Returns false if no JSON in the text of a line can spell `wanted`. This is much faster than parsing the line. */
export function maySpell(line: string, wanted: string): boolean {
  if (last?.wanted !== wanted) last = { wanted, escapes: escapesOf(wanted) };
  if (wanted.includes("\\") || last.escapes.test(line)) return true;
  const has = (word: string) => line.includes(word) || line.includes(hexOf(word));
  return PUNCTUATION.test(wanted) && wanted.split(PUNCTUATION).every(has);
}

/** Returns true if a text is JSON, and one of its spellings contains `wanted`. */
export function spells(text: string, wanted: string): boolean {
  // This also removes the byte order mark that .NET writes.
  const json = text.trimStart();
  if (!/^["[{]/.test(json)) return false;
  try {
    JSON.parse(json);
  } catch {
    return false;
  }
  const compact = json.replace(STRING_OR_SPACE, (token) => (token.startsWith('"') ? token : ""));
  const spaced = compact.replace(STRING_OR_COLON, (token) => (token === ":" ? ": " : token));
  const resolved = (form: string) => form.replace(STRING, (string) => `"${JSON.parse(string) as string}"`);
  return [json, compact, spaced].some((form) => form.includes(wanted) || resolved(form).includes(wanted));
}
