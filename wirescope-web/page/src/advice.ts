/** The text for a filter that selects nothing. */

/** A string in a filter. */
const STRING = /"(\\.|[^"\\])*"/g;

/** A member of a payload, of properties or of headers, or a comparison with them. This approximates wirescope's `tests_contents`. */
const CONTENTS = /(\b(payload|properties|headers)|(?<!\.)\bvalue)\s*[.=!<>]/;

const QUOTES =
  'A number takes no quotes, but a whole payload and text such as "7" or "true" need them, and so does a name with a dot: ' +
  'payload."a.b" = "7". To see the real values of messages, select a row in Messages without a filter. Then search there.';

/** Says that nothing matches, with advice if wrong quotes can be the cause. */
export function noMatch(noun: "frame" | "message", filter: string): string {
  const text = `No ${noun} matches the filter.`;
  const code = filter.replace(STRING, '""').replace(/\[\d*\]/g, "");
  return CONTENTS.test(code) ? `${text} ${QUOTES}` : text;
}
