// Steps of a user, and inputs, that several tests share.

import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { stringify, toHex } from "broker-codecs";
import { read } from "./harness.mjs";

export const data = (name) => readFileSync(new URL(`../../../testdata/${name}`, import.meta.url));

/** Returns the stream or the capture that the command line makes of lines. */
export const encode = (lines) =>
  execFileSync(process.env.WIRESCOPE, ["encode"], { input: lines.map((line) => stringify(line)).join("\n"), maxBuffer: 1 << 30 });

/** Returns a tar archive with one file. Only the magic word and the place of the contents matter here. */
export function tar(name, bytes) {
  const header = Buffer.alloc(512);
  header.write(name);
  header.write("ustar\x0000", 257);
  return Buffer.concat([header, bytes, Buffer.alloc(1024)]);
}

/** Returns frames as Node prints them: it shortens those with more than 50 bytes. */
export function printed(...frames) {
  const line = (frame) => toHex(frame.subarray(0, 50)).replace(/../g, " $&") + (frame.length > 50 ? ` ... ${frame.length - 50} more bytes` : "");
  return Buffer.from(frames.map((frame) => `<Buffer${line(frame)}>\n`).join(""));
}

export const PNG = Buffer.from("89504e470d0a1a0a0000000d49484452000000010000000108060000001f15c489", "hex");

/** Drops files on the page. Each is a name and bytes. */
export function drop(page, ...files) {
  const dispatch = (files) => {
    const dataTransfer = new DataTransfer();
    for (const [name, text] of files) dataTransfer.items.add(new File([Uint8Array.from(atob(text), (one) => one.charCodeAt(0))], name));
    document.querySelector("main").dispatchEvent(new DragEvent("drop", { dataTransfer, bubbles: true, cancelable: true }));
  };
  return read(page, () => page.evaluate(dispatch, files.map(([name, bytes]) => [name, Buffer.from(bytes).toString("base64")])));
}
