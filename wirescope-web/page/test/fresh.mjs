// Gives each test of the importing file a reloaded page, and fails the test after an error or a request to another server.

import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, afterEach, before, beforeEach } from "node:test";
import { openPage } from "./harness.mjs";

/** A folder for the files of the tests. */
export const folder = mkdtempSync(join(tmpdir(), "wirescope-page-"));

export let browser;
export let page;

before(async () => {
  browser = await openPage({ path: "", viewport: { width: 1280, height: 720 } });
  page = browser.page;
  // A test may leave edits behind.
  page.on("dialog", (dialog) => dialog.accept());
});

beforeEach(async () => {
  await page.unrouteAll();
  await page.reload();
  await page.waitForSelector("#sample-list .sample");
});

afterEach(() => assert.deepEqual([browser.strays.splice(0), browser.faults.splice(0)], [[], []]));

after(async () => {
  await browser?.close();
  rmSync(folder, { recursive: true });
});

/** Waits until a visible element contains a text. The lists keep hidden rows with old texts. */
export const shows = (selector, text) => page.locator(selector, { hasText: text }).filter({ visible: true }).first().waitFor();

/** Waits for the next picture, in which the lists draw their changed rows. */
export const drawn = () => page.evaluate(() => new Promise((resolve) => requestAnimationFrame(() => resolve())));

/** Selects a member with the keyboard, because the tree draws only its visible rows. */
export async function select(pointer) {
  await page.press("#tree", "Home");
  for (let steps = 0; (await page.locator(`#tree .row.selected:not([hidden])[data-pointer="${pointer}"]`).count()) === 0; steps++) {
    assert.ok(steps < 100, `${pointer} does not exist`);
    await page.keyboard.press("ArrowDown");
  }
}
