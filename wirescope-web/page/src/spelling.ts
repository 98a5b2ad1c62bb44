/** Finds text in JSON as the filters do: with its escapes resolved, and with other white space. */

import { toHex } from "broker-codecs";

/** The characters next to which JSON can have white space. */
const PUNCTUATION = /["{}[\],: ]/;

/** The start of one of JSON's escapes, in hexadecimal digits. */
const HEX_ESCAPE = /5c(22|2f|5c|62|66|6e|72|74|75)/;

const STRING = /"[^"\\]*(?:\\.[^"\\]*)*"/g;
const STRING_OR_SPACE = new RegExp(`${STRING.source}|\\s+`, "g");
const STRING_OR_COLON = new RegExp(`${STRING.source}|:`, "g");

/** Returns false if no JSON in the text of a line can spell `wanted`. This is much faster than parsing the line. */
export function maySpell(line: string, wanted: string): boolean {
  if (line.includes("\\") || HEX_ESCAPE.test(line)) return true;
  const has = (word: string) => line.includes(word) || line.includes(toHex(new TextEncoder().encode(word)));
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
