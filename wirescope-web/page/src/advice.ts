/** The text for a filter that selects nothing. */

/** A string in a filter. */
const STRING = /"(\\.|[^"\\])*"/g;

/** A member of a payload, of properties or of headers, or a comparison with them. This approximates wirescope's `tests_contents`. */
const CONTENTS = /(\b(payload|properties|headers)|(?<!\.)\bvalue)\s*[.=!<>]/;

const QUOTES = [
  "A number takes no quotes: payload.count = 7",
  'Text such as "7" or "true" needs quotes: payload.id = "7", payload = "42"',
  'A name with a dot needs quotes: properties."mqtt.topic" exists',
  '< and > compare text by its bytes, so "10" is less than "5".',
  "To see real values, select a row in Messages without a filter. Then search there.",
].join("\n");

/** Says that nothing matches, with advice if wrong quotes can be the cause. */
export function noMatch(noun: "frame" | "message", filter: string): string {
  const text = `No ${noun} matches the filter.`;
  const code = filter.replace(STRING, '""').replace(/\[\d*\]/g, "");
  return CONTENTS.test(code) ? `${text} ${QUOTES}` : text;
}
