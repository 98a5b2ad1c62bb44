// Runs the examples of the README, and compares the results with their comments.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { fileURLToPath } from "node:url";

// An example reads a recording.
process.chdir(fileURLToPath(new URL("../../..", import.meta.url)));

const text = readFileSync(new URL("../README.md", import.meta.url), "utf8");
const examples = [...text.matchAll(/^```js\n([\s\S]*?)^```$/gm)].map(([, code]) => code);

test("there are examples", () => assert.ok(examples.length >= 2));

examples.forEach((code, at) => {
  test(`example ${at + 1}`, async () => {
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
    await run(assert, (entry) => import(entry));
    assert.ok(checks > 0);
  });
});
