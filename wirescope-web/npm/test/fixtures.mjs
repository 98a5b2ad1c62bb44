// The fixtures of the project, and the output of the command line for them.

import { execFileSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync } from "node:fs";

const testdata = new URL("../../../testdata/", import.meta.url);

/** Returns the test vectors of a file, which has a JSON object on each line. */
export function vectors(file) {
  return readFileSync(new URL(file, testdata), "utf8").trim().split("\n").map((line) => JSON.parse(line));
}

/** Returns the bytes of a form: hexadecimal text, repeated text, a frame with generated text, or a list of forms. */
function bytesOf(form) {
  if (form === undefined || form === null) return undefined;
  if (typeof form === "string") return Buffer.from(form, "hex");
  if (Array.isArray(form)) return Buffer.concat(form.map(bytesOf));
  const { prefix, repeat, times, suffix } = form;
  if (prefix === undefined) return Buffer.from(repeat.repeat(times), "hex");
  const text = Buffer.from(prefix + repeat.repeat(times) + suffix);
  const length = Buffer.alloc(4);
  length.writeUInt32BE(text.length);
  return Buffer.concat([length, text]);
}

/** Returns all raw streams: `{name, protocol, bytes}`. */
export function streams() {
  const found = [];
  for (const folder of ["cpp", "node", "tolerance"]) {
    for (const file of readdirSync(new URL(`bmq/${folder}/`, testdata)).filter((file) => file.endsWith(".bin")).sort()) {
      found.push({ name: `${folder}/${file}`, protocol: "bmq", bytes: readFileSync(new URL(`bmq/${folder}/${file}`, testdata)) });
    }
  }
  for (const protocol of ["fila", "mx"]) {
    for (const [file, member] of [["good", "frame"], ["bad", "bytes"], ["bad", "frame"], ["good", "generator"], ["stream", "bytes"]]) {
      for (const vector of vectors(`${protocol}/${file}.jsonl`)) {
        const bytes = bytesOf(vector[member]);
        if (bytes !== undefined) found.push({ name: `${protocol}/${vector.name}`, protocol, bytes });
      }
    }
  }
  for (const { name, bytes } of vectors("fila/deployed.jsonl")) {
    found.push({ name: `fila/${name}`, protocol: "fila", bytes: bytesOf(bytes) });
  }
  return found;
}

/** Returns the packet captures: `{name, bytes}`. */
export function captures() {
  const folder = new URL("pcap/", testdata);
  if (!existsSync(folder)) return [];
  const files = readdirSync(folder).filter((file) => /\.pcap(ng)?$/.test(file)).sort();
  return files.map((name) => ({ name, bytes: readFileSync(new URL(name, folder)) }));
}

/** Returns the output of the command line. The input may be malformed. */
export function wirescope(args, input) {
  // A wide terminal, so that nothing is truncated.
  const env = { ...process.env, COLUMNS: "10000000" };
  const options = { input, env, encoding: "utf8", maxBuffer: 1 << 30, stdio: ["pipe", "pipe", "pipe"] };
  try {
    return execFileSync(process.env.WIRESCOPE, [...args, "-"], options);
  } catch (error) {
    if (error.status === 1) return error.stdout;
    throw error;
  }
}

/** Returns a function that returns integers below its argument. Like the other property tests, it has the same ones in each run. */
export function randomOf(name) {
  let state = [...`${process.env.PROPTEST_RNG_SEED ?? 1} ${name}`].reduce((sum, one) => Math.imul(sum, 31) + one.charCodeAt(0), 7);
  return (end) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((state / 2 ** 32) * end);
  };
}
