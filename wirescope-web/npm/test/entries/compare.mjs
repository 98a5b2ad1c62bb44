// Brings the frames of the entries and the lines of the inspector into one form. Also runs in browsers.

const hex = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");

/** Returns a value with hexadecimal text for bytes, and digits for bigints. */
export function plain(value) {
  if (value instanceof Uint8Array) return hex(value);
  if (typeof value === "bigint") return `${value}`;
  if (Array.isArray(value)) return value.map(plain);
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, member]) => [name, plain(member)]));
}

/** Returns the frames of a stream that arrives in chunks, whose lengths `lengthOf` chooses. */
export function decode(codec, bytes, options, lengthOf = () => bytes.length) {
  const decoder = codec.decoder(options);
  const frames = [];
  for (let at = 0, index = 0; at < bytes.length; index++) {
    const chunk = bytes.subarray(at, at + lengthOf(index));
    for (const frame of decoder.feed(chunk)) frames.push(frame);
    at += chunk.length;
  }
  return [...frames, ...decoder.finish()];
}
