// Runs the examples of the README and the manual, and compares the results with their comments.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { test } from "node:test";
import { fileURLToPath } from "node:url";

// An example reads a recording.
process.chdir(fileURLToPath(new URL("../../..", import.meta.url)));

// The step `upgrade` passes the README of the last release.
const pages = ["../README.md", "../MANUAL.md"].map((name) => new URL(name, import.meta.url));
const files = process.env.NPM_README ? [process.env.NPM_README] : pages;
const text = files.map((file) => readFileSync(file, "utf8")).join("\n");
const examples = [...text.matchAll(/^```js\n([\s\S]*?)^```$/gm)].map(([, code]) => code);

/** Starts mini-broker on a free port, and tells it to the client. */
async function startBroker(t) {
  const broker = spawn(process.env.MINI_BROKER, ["--bmq", "127.0.0.1:0"], { stdio: ["ignore", "pipe", "inherit"] });
  t.after(() => broker.kill());
  const [line] = await once(createInterface(broker.stdout), "line");
  [, process.env.BMQ_PORT] = /^bmq listening on .*:(\d+)$/.exec(line);
}

test("one example is a client", () => assert.equal(examples.filter((code) => code.includes("BMQ_PORT")).length, 1));

test("there are examples", () => assert.ok(examples.length >= 2));

examples.forEach((code, at) => {
  test(`example ${at + 1}`, { timeout: 60_000 }, async (t) => {
    let checks = 0;
    const checked = code
      .replace(/^import (.*) from ("(?:broker-codecs|node:).*");$/gm, "const $1 = await importEntry($2);")
      .replace(/^([A-Za-z].*); \/\/ (.*)$/gm, (_, expression, says) => {
        if (/^(const|let) /.test(expression)) return `${expression};`;
        checks++;
        if (says === "the same bytes") return `assert.deepEqual(${expression}, bytes);`;
        return `assert.deepEqual(${expression}, ${says});`;
      });
    const run = Object.getPrototypeOf(async () => {}).constructor("assert", "importEntry", checked);
    const isClient = code.includes("BMQ_PORT");
    if (isClient) await startBroker(t);
    await run(assert, (entry) => import(entry));
    if (isClient) {
      // The second client would also get the first message, if that was not confirmed.
      await run(assert, (entry) => import(entry));
      [, process.env.BMQ_URI, process.env.BMQ_APP_ID] = /BMQ_URI=(\S+) BMQ_APP_ID=(\S+)/.exec(text);
      await run(assert, (entry) => import(entry));
      await run(assert, (entry) => import(entry));
    }
    assert.ok(checks > 0);
  });
});
