// The streams of all fixtures, including those in the recordings of real servers.

import { readdirSync, readFileSync } from "node:fs";
import { Capture, load } from "broker-codecs";
import { streams as rawStreams } from "../fixtures.mjs";

await load();
const testdata = new URL("../../../../testdata/", import.meta.url);
const read = (name) => readFileSync(new URL(name, testdata));
const filesOf = (folder) => readdirSync(new URL(folder, testdata)).filter((file) => file.endsWith(".pcap")).map((file) => folder + file);

/** Returns each direction of each connection in a capture. */
function recorded(file) {
  const capture = new Capture({ showSecrets: true });
  capture.feed(read(file));
  capture.finish();
  const found = new Map();
  for (let index = 0; index < capture.length; index++) {
    const { protocol, conn, dir } = capture.line(index);
    const name = `${file} ${conn} ${dir}`;
    if (!found.has(name)) found.set(name, { protocol, parts: [] });
    found.get(name).parts.push(capture.saved(index));
  }
  capture.free();
  return [...found].map(([name, { protocol, parts }]) => ({ name, protocol, bytes: Buffer.concat(parts) }));
}

/** All streams: `{name, protocol, bytes, options}`. The options are valid for the entries and the inspector. */
export const streams = [
  ...rawStreams(),
  ...[...filesOf("bmq/broker/"), "fila/own-client.pcapng"].flatMap(recorded),
  ...["bmq", "fila", "fila-deployed", "mx"].map((name) => {
    return { name: `released/${name}`, protocol: name.split("-")[0], bytes: read(`released/${name}.bin`) };
  }),
].map((stream) => {
  if (stream.protocol !== "bmq") return { ...stream, options: {} };
  return { ...stream, options: { dialect: /^node\/|\/node-/.test(stream.name) ? "node-sdk" : "official" } };
});
