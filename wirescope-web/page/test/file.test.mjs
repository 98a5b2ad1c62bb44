// Tests the page without a server.

import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { openPage } from "./harness.mjs";

test("the page asks for a server only if it is opened as a file", async () => {
  const { page, close } = await openPage();
  try {
    const advice = page.getByText("This page needs a web server");
    await page.waitForSelector("#sample-list .sample");
    assert.equal(await advice.isVisible(), false);
    await page.goto(pathToFileURL(join(process.env.PAGE, "index.html")).href);
    assert.equal(await advice.isVisible(), true);
  } finally {
    await close();
  }
});
