/** The spellings of JSON. Text is found as the filters do: with its escapes resolved, and with other white space. */

import { toHex } from "broker-codecs";

/** The characters next to which JSON can have white space. */
const PUNCTUATION = /["{}[\],: ]/;

const STRING = /"[^"\\]*(?:\\.[^"\\]*)*"/g;
const STRING_OR_SPACE = new RegExp(`${STRING.source}|\\s+`, "g");
const STRING_OR_COLON = new RegExp(`${STRING.source}|:`, "g");

/** Finds escapes, quotes, and numbers with a fraction or an exponent. A pattern for whole strings can overflow the stack. */
const FLOAT_OR_QUOTE = /\\.|"|(?<=[:,[])-?\d+[.e][\de+-]*/g;

/** Puts the floats of a line in quotes, because JavaScript would write `20.0` as `20`. */
export function quoteFloats(line: string): string {
  let isInString = false;
  return line.replace(FLOAT_OR_QUOTE, (token) => {
    if (token === '"') isInString = !isInString;
    return isInString || token === '"' ? token : `"${token}"`;
  });
}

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
