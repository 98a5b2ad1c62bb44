// Tests the page in a browser, and compares it with the command line.
// Lists keep hidden spare rows with old contents, so selectors of rows need `:not([hidden])`.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { after, before, describe, test } from "node:test";
import { load, parse, stringify } from "broker-codecs";
import { SAMPLES } from "../samples.mjs";
import { DUMPS } from "./dumps.mjs";
import { linesOf, openPage, pick, read, textOf } from "./harness.mjs";

let browser;
let page;

before(async () => {
  browser = await openPage({ viewport: { width: 1360, height: 860 } });
  page = browser.page;
  await page.waitForSelector("#sample-list .sample");
});

after(async () => {
  await browser?.close();
});

/** Returns the bytes of a sample. */
async function sample(file) {
  return Buffer.from(await page.evaluate(async (file) => [...new Uint8Array(await (await fetch(`./samples/${file}`)).arrayBuffer())], file));
}

/** Repeats a check for some seconds until it succeeds, as the page is updated asynchronously. */
async function eventually(check) {
  for (const end = Date.now() + 5000; ; await page.waitForTimeout(25)) {
    try {
      return await check();
    } catch (error) {
      if (Date.now() > end) throw error;
    }
  }
}

/** Opens a sample with a click. */
const open = (file) =>
  read(page, async () => {
    if (await page.isVisible("#welcome")) await page.click(`#sample-list [data-sample="${file}"]`);
    else {
      await page.click("#samples");
      await page.click(`#sample-menu [data-sample="${file}"]`);
    }
  });

/** Changes an option, and waits until the capture is read again. */
async function option(id, value) {
  if (!(await page.isVisible("#options"))) await page.click("#options-button");
  if (typeof value === "boolean") await page.setChecked(`#${id}`, value);
  else await page.selectOption(`#${id}`, value);
}

/** Returns the text in the clipboard. */
const copied = () => page.evaluate(() => navigator.clipboard.readText());

/** Selects a field with the keyboard. */
async function field(pointer) {
  await page.focus("#tree");
  await page.keyboard.press("Home");
  for (let row = 0; row < 200; row++) {
    if ((await selectedField()) === pointer) return;
    await page.keyboard.press("ArrowDown");
  }
  assert.fail(`${pointer} does not exist`);
}

const selectedField = () => page.getAttribute("#tree .row.selected:not([hidden])", "data-pointer");

/** Erases the text and the count of the current filter, so that a test cannot take them for those of the next one. */
const eraseFilterTexts = () =>
  page.evaluate(() => {
    document.querySelector("#filter").value = "";
    document.querySelector("#shown").textContent = "";
  });

/** Returns the numbers of the visible frames. */
const numbers = () =>
  page.$$eval("#list .row:not([hidden])", (rows) => rows.map((row) => Number(row.querySelector(".number").textContent)).sort((a, b) => a - b));

/** Waits until the details of a frame are shown. */
const shows = (frame) => page.waitForFunction((frame) => document.body.dataset.frame === String(frame), frame);

/** Selects a visible frame with a click. */
async function choose(frame) {
  await page.click(`#frame-${frame}`);
  await shows(frame);
}

/** Returns all rows of the tree, with the pointer and text of each. The view is made high enough for all of them. */
async function treeRows() {
  await page.focus("#tree");
  await page.keyboard.press("*");
  const height = await page.$eval("#tree .sizer", (sizer) => sizer.clientHeight);
  await page.setViewportSize({ width: 1360, height: 860 + 2 * height });
  await page.waitForFunction(() => {
    const rows = document.querySelectorAll("#tree .row:not([hidden])").length;
    return rows * 24 === document.querySelector("#tree .sizer").clientHeight;
  });
  const rows = await page.$$eval("#tree .row:not([hidden])", (rows) =>
    rows
      .sort((a, b) => Number(a.dataset.row) - Number(b.dataset.row))
      .map((row) => [row.dataset.pointer, (row.querySelector(".aside") ?? row.querySelector(".value")).textContent ?? ""]),
  );
  await page.setViewportSize({ width: 1360, height: 860 });
  return rows;
}

/** Returns the expected rows for a line, with the pointer of each member. */
function rowsOf(value, path = "") {
  return Object.entries(value).flatMap(([name, member]) => {
    const at = `${path}/${name}`;
    if (member === null || typeof member !== "object") return [[at, typeof member === "string" ? member : stringify(member)]];
    const entries = Object.keys(member).length;
    if (entries === 0) return [[at, Array.isArray(member) ? "[]" : "{}"]];
    const own = Array.isArray(member) ? `${entries} ${entries === 1 ? "item" : "items"}` : "";
    return [[at, own], ...rowsOf(member, at)];
  });
}

/** Truncates long values like the page does. */
const cut = (rows) => rows.map(([at, text]) => [at, text.length > 240 ? `${text.slice(0, 239)}…` : text]);

test("the page starts with the welcome text", async () => {
  assert.ok(await page.isVisible("#welcome"));
  assert.equal(await page.locator("#sample-list .sample").count(), SAMPLES.length);
  await browser.shot("welcome");
});

describe("samples", () => {
  for (const { file } of SAMPLES) {
    test(file, async () => {
      await open(file);
      const bytes = await sample(file);
      const lines = textOf(bytes).trim().split("\n").map(parse);
      assert.match(await page.textContent("#status"), new RegExp(`^${lines.length.toLocaleString("en")} frames`));
      const errors = lines.flatMap((line, at) => (line.error ? [at] : []));
      if (errors.length > 0) assert.match(await page.textContent("#status"), new RegExp(` ${errors.length} errors?`));
      for (const frame of [...new Set([0, 1, 2, 5, 8].filter((at) => at < lines.length))]) {
        await choose(frame);
        const line = lines[frame];
        await eventually(async () => assert.deepEqual(await treeRows(), cut(rowsOf(line)), `frame ${frame}`));
        // Packets also contain headers, so only raw streams are compared.
        if (line.conn === undefined) {
          const start = bytes.subarray(line.offset, line.offset + Math.min(16, line.length)).toString("hex");
          await eventually(async () => {
            const first = await page.textContent("#hex .row:not([hidden]):has(#byte-0)");
            assert.ok(first.startsWith(`000000${start}`), first);
          });
        }
        const row = page.locator(`#frame-${frame}`);
        assert.equal(await row.locator(".type").textContent(), String(line.type));
        assert.equal((await row.getAttribute("class")).includes("error"), line.error !== undefined);
      }
      await page.focus("#list");
      await browser.shot(`sample-${file.split(".")[0]}`);
    });
  }
});

test("selecting a field selects its bytes, and the reverse", async () => {
  await open("blazingmq-properties.bin");
  await choose(2);
  await page.focus("#tree");
  await page.keyboard.press("End");
  while (!(await page.locator('#tree .selected:not([hidden])[data-pointer$="/payload"]').count())) await page.keyboard.press("ArrowUp");
  // Rows are used again, so their order in the document is not that on the screen.
  const selected = () =>
    page.$$eval("#hex .row:not([hidden]) .byte.in", (cells) =>
      cells.sort((a, b) => a.id.localeCompare(b.id, "en", { numeric: true })).map((cell) => cell.textContent).join(""),
    );
  await eventually(async () => assert.equal(Buffer.from(await selected(), "hex").toString(), "payload-1"));
  await eventually(async () => assert.match(await page.textContent("#place"), /^168–176 · payload/));
  await page.click("#hex .row:not([hidden]) #byte-17");
  await page.waitForSelector('#tree .selected:not([hidden])[data-pointer="/message/messages/0/queueId"]');
  await eventually(async () => assert.equal(await selected(), "00000000"));
  await eventually(async () => assert.match(await page.textContent("#place"), /^17 · queueId 0/));
  await page.focus("#hex");
  for (let step = 0; step < 4; step++) await page.keyboard.press("ArrowRight");
  await page.waitForSelector('#tree .selected:not([hidden])[data-pointer="/message/messages/0/guid"]');
  await browser.shot("selection");
});

test("an edited field changes the bytes, and can be undone", async () => {
  await open("blazingmq-properties.bin");
  await choose(2);
  const summary = () => page.textContent("#frame-2 .info");
  const original = await summary();
  const field = '#tree .row:not([hidden])[data-pointer="/message/messages/0/queueId"]';
  await page.click(field);
  await page.keyboard.press("Enter");
  await page.fill("#tree input", "77");
  await page.keyboard.press("Enter");
  await page.waitForSelector("#edited:not([hidden])");
  await eventually(async () => assert.equal(await page.textContent(`${field} .value`), "77"));
  await eventually(async () => assert.deepEqual(await page.$$eval("#hex .row:not([hidden]) .byte.changed", (cells) => cells.map((cell) => [cell.id, cell.textContent])), [["byte-19", "4d"]]));
  await eventually(async () => assert.ok(await page.locator("#frame-2.edited").count()));
  await eventually(async () => assert.equal(await summary(), original.replace(/^[^,]*/, "queue 77")));
  await browser.shot("edited");

  await page.click(field);
  await page.keyboard.press("Enter");
  await page.fill("#tree input", "many");
  await page.keyboard.press("Enter");
  await page.waitForSelector("#edit-error:not([hidden])");
  await eventually(async () => assert.match(await page.textContent("#edit-error"), /queueId: must be an integer/));

  const download = page.waitForEvent("download");
  await page.click("#save");
  const saved = readFileSync(await (await download).path());
  const bytes = await sample("blazingmq-properties.bin");
  const differ = [...saved].flatMap((byte, at) => (byte === bytes[at] ? [] : [at]));
  assert.deepEqual(differ, [236 + 19]);
  assert.equal(linesOf(saved)[2].message.messages[0].queueId, 77);

  await page.click("#revert");
  await page.waitForSelector("#edited", { state: "hidden" });
  await eventually(async () => assert.equal(await page.locator("#hex .row:not([hidden]) .byte.changed").count(), 0));
  await eventually(async () => assert.equal(await summary(), original));
});

test("requests and responses have buttons for each other", async () => {
  const file = SAMPLES.find(({ file }) => file.endsWith(".pcap")).file;
  await open(file);
  const lines = linesOf(await sample(file));
  const answer = lines.findIndex(({ requests }) => requests !== undefined);
  const [{ offset }] = lines[answer].requests;
  const other = lines[answer].dir === "c2s" ? "s2c" : "c2s";
  const request = lines.findIndex((line) => line.conn === lines[answer].conn && line.dir === other && line.offset === offset);
  await choose(answer);
  const button = page.locator(`#related [data-frame="${request}"]`);
  await eventually(async () => assert.match(await button.textContent(), new RegExp(`^answers ${request + 1} · [\\d.]+m?s`)));
  await browser.shot("related");
  await button.click();
  await shows(request);
  const back = page.locator(`#related [data-frame="${answer}"]`);
  await eventually(async () => assert.match(await back.textContent(), new RegExp(`^answered by ${answer + 1}`)));
  await page.focus("#list");
  await page.keyboard.press("r");
  await shows(answer);
});

test("filters show matching frames, and errors contain the position", async () => {
  await open("blazingmq-properties.bin");
  await page.keyboard.press("/");
  await eventually(async () => assert.equal(await page.evaluate(() => document.activeElement.id), "filter"));
  await page.keyboard.type('type = PUT and payload contains "payload-2"');
  await page.waitForFunction(() => document.querySelector("#shown").textContent === "1 of 16 shown");
  await eventually(async () => assert.equal(await page.getAttribute("#list", "aria-rowcount"), "1"));
  await eventually(async () => assert.equal(await page.textContent("#frame-0 .number"), "4"));
  await browser.shot("filter");
  await page.fill("#filter", "type = = PUT");
  await page.waitForSelector("#filter-error:not([hidden])");
  await eventually(async () => assert.match(await page.textContent("#filter-error"), /column \d+/));
  await browser.shot("filter-error");
  await page.keyboard.press("Escape");
  await page.waitForFunction(() => document.querySelector("#list").getAttribute("aria-rowcount") === "16");
});

test("clearing a filter stops it, and the error button shows frames with errors", async () => {
  await open("fila-errors.bin");
  const lines = linesOf(await sample("fila-errors.bin"));
  const errors = lines.filter(({ error }) => error).length;
  await page.click("#only-errors");
  await page.fill("#filter", "offset >= 0");
  await page.waitForFunction((errors) => document.querySelector("#shown").textContent.startsWith(`${errors} of`), errors);
  await page.keyboard.press("Escape");
  await page.click("#only-errors");
  await page.waitForFunction((count) => document.querySelector("#list").getAttribute("aria-rowcount") === String(count), lines.length);
  await page.fill("#filter", "type exists");
  await page.keyboard.press("Enter");
  await page.fill("#filter", "");
  await page.waitForTimeout(600);
  await eventually(async () => assert.equal(await page.textContent("#shown"), ""));
  assert.equal(await page.getAttribute("#list", "aria-rowcount"), String(lines.length));
});

test("a filter keeps the selected frame and its place", async () => {
  await open("three-protocols.pcap");
  const lines = linesOf(await sample("three-protocols.pcap"));
  const frame = lines.findIndex(({ type }, at) => at > 200 && type !== "PUT");
  await page.focus("#list");
  await page.keyboard.press("End");
  await shows(lines.length - 1);
  await page.evaluate((top) => (document.querySelector("#list").scrollTop = top), (frame - 3) * 24);
  await choose(frame);
  await page.fill("#filter", "type = PUT");
  await page.keyboard.press("Enter");
  await page.waitForFunction(() => document.querySelector("#shown").textContent.includes(" of "));
  // The frame is hidden, but its details remain visible, and the list stays at its position.
  assert.equal(await page.textContent("#tree-title"), `Frame ${frame + 1}`);
  assert.equal(await page.locator("#list .selected:not([hidden])").count(), 0);
  const near = lines.findLastIndex(({ type }, at) => at < frame && type === "PUT");
  await eventually(async () => assert.ok((await numbers()).includes(near + 1)));
  await page.fill("#filter", "");
  await page.keyboard.press("Enter");
  await eventually(async () => assert.ok(await page.locator(`#frame-${frame}.selected`).isVisible()));
  // If the selected frame is hidden, the arrow keys select the next visible one.
  await page.fill("#filter", "type = PUT");
  await page.keyboard.press("Enter");
  await page.waitForFunction(() => document.querySelector("#shown").textContent.includes(" of "));
  await page.focus("#list");
  await page.keyboard.press("ArrowUp");
  await shows(near);
});

test("frames can be filtered by a value and by their connection", async () => {
  await open("three-protocols.pcap");
  const lines = linesOf(await sample("three-protocols.pcap"));
  const frame = lines.findIndex(({ type }) => type === "PUT");
  const count = (test) => page.waitForFunction((count) => document.querySelector("#list").getAttribute("aria-rowcount") === String(count), lines.filter(test).length);
  await page.fill("#filter", "type = PUT");
  await page.keyboard.press("Enter");
  await count(({ type }) => type === "PUT");
  await page.keyboard.press("ArrowDown");
  await shows(frame);
  await field("/message/messages/0/guid");
  await page.keyboard.press("f");
  const { guid } = lines[frame].message.messages[0];
  assert.equal(await page.inputValue("#filter"), `guid = "${guid}"`);
  await count((line) => JSON.stringify(line.message ?? "").includes(`"guid":"${guid}"`));
  await page.click("#follow");
  assert.equal(await page.inputValue("#filter"), `conn = ${lines[frame].conn}`);
  await count(({ conn }) => conn === lines[frame].conn);
  await field("/type");
  await page.keyboard.press("Shift+F");
  assert.equal(await page.inputValue("#filter"), `conn = ${lines[frame].conn} and type = PUT`);
  await count(({ conn, type }) => conn === lines[frame].conn && type === "PUT");
  await browser.shot("follow");
});

test("a long text becomes a filter, and a condition is added to both sides of ||", async () => {
  const { bmq } = await load();
  const message = { queueId: 1, correlationId: 1, payload: "61".repeat(300_000) };
  await pick(page, "long.bin", Buffer.from(bmq.encode({ type: "PUT", message: { messages: [message] } })));
  await choose(0);
  await field("/message/messages/0/payload");
  await page.keyboard.press("f");
  assert.equal(await page.inputValue("#filter"), `payload starts with ${"a".repeat(80)}`);
  await page.fill("#filter", "offset = 0 || offset = 8");
  await page.keyboard.press("Enter");
  await field("/type");
  await page.keyboard.press("Shift+F");
  assert.equal(await page.inputValue("#filter"), "(offset = 0 || offset = 8) and type = PUT");
  await page.fill("#filter", "");
  await page.keyboard.press("Enter");
});

test("text in a MessageX message becomes a filter for text, even if it looks like bytes", async () => {
  const { mx } = await load();
  const message = { version: 1, event: "MESSAGE_DELIVERED", payload: { raw: "cafe", hex: "cafe", type: "CHAR", value: "cafe" } };
  await pick(page, "text.bin", Buffer.from(mx.encode({ type: "EVENT", message })));
  await eventually(async () => assert.equal(await page.textContent("#tree-title"), "Frame 1"));
  await page.press("#tree", "*");
  for (const name of ["raw", "hex", "value"]) {
    await field(`/message/payload/${name}`);
    await eraseFilterTexts();
    await page.keyboard.press("f");
    assert.equal(await page.inputValue("#filter"), `payload.${name} = cafe`);
    await eventually(async () => assert.equal(await page.textContent("#shown"), "1 of 1 shown"));
  }
});

/** Opens a MessageX event with this payload, and an empty one. */
async function openPayload(payload, name = "text.bin") {
  const { mx } = await load();
  const frames = [payload, {}].map((payload) => mx.encode({ type: "EVENT", message: { version: 1, event: "E", payload } }));
  await pick(page, name, Buffer.concat(frames));
  await eventually(async () => assert.equal(await page.textContent("#tree-title"), "Frame 1"));
  await page.press("#tree", "*");
}

/** Texts, and how the page shows them. */
const TEXTS = [
  ["one\r\ntwo", "one\\u{d}\\u{a}two"],
  ["a\u202eb", "a\\u{202e}b"],
  ["Köln 日本語 🎉", "Köln 日本語 🎉"],
  ["C:\\users\\new", "C:\\users\\new"],
];

test("names and values are escaped only where they could mislead, and still become filters", async () => {
  for (const [text, shown] of TEXTS) {
    await openPayload({ [text]: text });
    await field(`/message/payload/${text}`);
    const row = page.locator("#tree .row.selected:not([hidden])");
    assert.deepEqual(await row.locator(".name, .value").allTextContents(), [shown, shown]);
    await eraseFilterTexts();
    await row.locator(".funnel").click();
    await eventually(async () => assert.equal(await page.textContent("#shown"), "1 of 2 shown"));
  }
});

test("the name of a file is escaped, also in the title", async () => {
  await openPayload({}, "Köln\u202e.bin");
  assert.equal(await page.title(), "Köln\\u{202e}.bin · wirescope");
  assert.equal(await page.getAttribute("#file", "title"), "Köln\\u{202e}.bin");
});

test("the error of an edit escapes the name of a member", async () => {
  await openPayload({ "a\u202eb": 1, password: "x" });
  await field("/message/event");
  await page.keyboard.press("Enter");
  await page.fill("#tree input", "F");
  await page.keyboard.press("Enter");
  await eventually(async () => assert.match(await page.textContent("#edit-error"), /a\\u\{202e\}b/));
});

test("the editor keeps every character that the user does not change", async () => {
  for (const [text, shown] of [...TEXTS, ["\\u{41}", "\\u{5c}u{41}"]]) {
    await openPayload({ text });
    await field("/message/payload/text");
    await page.keyboard.press("Enter");
    await page.waitForSelector("#tree input:focus");
    await page.click("#filter");
    await page.press("#tree", "Enter");
    await page.waitForSelector("#tree input:focus");
    const offered = await page.inputValue("#tree input");
    await page.keyboard.press("Enter");
    await eventually(async () => assert.equal(await page.textContent("#edit-error"), "This does not change the bytes."));
    assert.ok(await page.isHidden("#edited"), shown);
    assert.equal(offered, shown);

    await page.keyboard.press("Enter");
    await page.fill("#tree input", `${offered}!`);
    await page.keyboard.press("Enter");
    const download = page.waitForEvent("download");
    await page.click("#save");
    assert.equal(linesOf(readFileSync(await (await download).path()))[0].message.payload.text, `${text}!`);
    await page.click("#revert");
    await page.waitForSelector("#edited", { state: "hidden" });
  }
});

test("a filter searches the payloads of MessageX", async () => {
  await pick(page, "example.pcap", readFileSync(new URL("../../../testdata/mx/live/example.pcap", import.meta.url)));
  await page.fill("#filter", 'payload contains "coffee"');
  await eventually(async () => assert.match(await page.textContent("#shown"), /^2 of \d+ shown$/));
});

test("every field can be used as a filter", async () => {
  for (const file of ["blazingmq-properties.bin", "fila-messages.bin", "messagex.bin", "fila-errors.bin"]) {
    await open(file);
    for (const frame of [2, 5]) {
      await choose(frame);
      const count = Math.min(40, (await treeRows()).length);
      await page.keyboard.press("Home");
      const filters = new Set();
      for (let row = 0; row < count; row++, await page.focus("#tree"), await page.keyboard.press("ArrowDown")) {
        await eraseFilterTexts();
        // A click waits for the browser to draw, which takes much longer than the key.
        if (row === 0) await page.click("#tree .selected:not([hidden]) .funnel");
        else await page.keyboard.press("f");
        const filter = await page.inputValue("#filter");
        // An empty list or object sets no filter.
        if (filter === "") continue;
        await page.waitForFunction(() => / of |column/.test(document.querySelector("#shown").textContent + document.querySelector("#filter-error").textContent));
        assert.equal(await page.textContent("#filter-error"), "", filter);
        assert.ok(await page.locator(`#list .selected:not([hidden])`).count(), `${file}: ${filter}`);
        filters.add(filter);
      }
      assert.ok(filters.size > count / 2, `${file}: ${count} rows set only ${filters.size} filters`);
      await page.fill("#filter", "");
      await page.keyboard.press("Enter");
      await page.waitForFunction(() => document.querySelector("#shown").textContent === "");
    }
  }
});

test("the filter examples work", async () => {
  await open("blazingmq-properties.bin");
  await page.click("#filter-help");
  await browser.shot("filter-help");
  const examples = await page.locator("#filters .example").allTextContents();
  assert.ok(examples.length > 5);
  for (const [at, example] of examples.entries()) {
    await eraseFilterTexts();
    if (at > 0) await page.click("#filter-help");
    await page.locator("#filters .example").nth(at).click();
    assert.equal(await page.inputValue("#filter"), example);
    await page.waitForFunction(() => document.querySelector("#shown").textContent.includes(" of "));
    assert.equal(await page.textContent("#filter-error"), "");
  }
});

test("finds text and bytes in frames", async () => {
  await open("blazingmq-properties.bin");
  await page.focus("#list");
  await page.keyboard.press("b");
  await page.keyboard.type("name-test");
  const places = [];
  const bytes = await sample("blazingmq-properties.bin");
  const lines = linesOf(bytes);
  lines.forEach(({ offset, length }, frame) => {
    const own = bytes.subarray(offset, offset + length);
    for (let at = own.indexOf("name-test"); at >= 0; at = own.indexOf("name-test", at + 1)) places.push([frame, at]);
  });
  assert.ok(places.length > 1);
  const selected = async ([frame, at]) => {
    await shows(frame);
    await eventually(async () => assert.ok(await page.locator(`#hex .row:not([hidden]) #byte-${at}.in`).count()));
  };
  for (const place of [...places, places[0]]) {
    await page.keyboard.press("Enter");
    await selected(place);
  }
  await browser.shot("find");
  await page.keyboard.press("Shift+Enter");
  await selected(places.at(-1));
  await page.fill("#find", "0x6e616d652d746573740");
  await page.keyboard.press("Enter");
  await eventually(async () => assert.match(await page.textContent("#status"), /pairs of hexadecimal digits/));
  await page.fill("#find", "0x00ff00ff00ff");
  await page.keyboard.press("Enter");
  await eventually(async () => assert.match(await page.textContent("#status"), /was not found/));
});

test("copies bytes as hex, but no credentials", async () => {
  await open("blazingmq-properties.bin");
  await choose(2);
  await field("/message/messages/0/guid");
  await page.keyboard.press("x");
  await eventually(async () => assert.equal(await page.textContent("#status"), "Copied 16 bytes."));
  assert.equal((await copied()).toUpperCase(), linesOf(await sample("blazingmq-properties.bin"))[2].message.messages[0].guid);
  const key = "SUPERSECRETKEY42";
  const handshake = Buffer.concat([Buffer.from("0000001f010000000000000101" + "0010", "hex"), Buffer.from(key), Buffer.alloc(4)]);
  await pick(page, "handshake.bin", handshake);
  await shows(0);
  await eventually(async () => assert.match(await page.textContent("#hex"), /\*\*/));
  await page.click("#copy-hex");
  await eventually(async () => assert.match(await page.textContent("#status"), /^Copied \d+ bytes. \d+ bytes are hidden and copied as 2a/));
  assert.ok(!Buffer.from(await copied(), "hex").includes(key));
  // Hidden bytes cannot be found.
  await page.fill("#find", key);
  await page.keyboard.press("Enter");
  await eventually(async () => assert.match(await page.textContent("#status"), /was not found/));
  await browser.shot("secrets");
});

test("edits are discarded only after confirmation", async () => {
  await open("blazingmq-properties.bin");
  await choose(2);
  await field("/message/messages/0/queueId");
  await page.keyboard.press("e");
  await page.fill("#tree input", "77");
  await page.keyboard.press("Enter");
  await page.waitForSelector("#edited:not([hidden])");
  await option("strict", true);
  await page.waitForSelector("#discard-dialog[open]");
  await browser.shot("discard");
  await page.keyboard.press("Escape");
  // The browser reports later that the dialog has closed. Only then does the page reset the option.
  await eventually(async () => assert.equal(await page.isChecked("#strict"), false));
  assert.ok(await page.isVisible("#edited"));
  await read(page, async () => {
    await option("strict", true);
    await page.click('#discard-dialog [value="discard"]');
  });
  await eventually(async () => assert.equal(await page.locator("#list .edited:not([hidden])").count(), 0));
  assert.equal(await page.isChecked("#strict"), true);
  await read(page, () => option("strict", false));
  await page.keyboard.press("Escape");
});

test("saves an edited packet capture as a packet capture", async () => {
  await open("three-protocols.pcap");
  const before = linesOf(await sample("three-protocols.pcap"));
  const frame = before.findIndex(({ type, message }) => type === "PUT" && message.messages[0].payload);
  await page.fill("#filter", "type = PUT");
  await page.keyboard.press("Enter");
  await page.waitForFunction(() => document.querySelector("#shown").textContent.includes(" of "));
  await page.keyboard.press("Home");
  await shows(frame);
  await field("/message/messages/0/payload");
  await page.keyboard.press("e");
  await page.fill("#tree input", "x".repeat(3000));
  await page.keyboard.press("Enter");
  await page.waitForSelector("#edited:not([hidden])");
  const download = page.waitForEvent("download");
  await page.click("#save");
  assert.equal((await download).suggestedFilename(), "edited-three-protocols.pcapng");
  const after = linesOf(readFileSync(await (await download).path()));
  assert.equal(after.length, before.length);
  const told = ({ conn, dir, type, time, message }) => ({ conn, dir, type, time, message });
  after.forEach((line, at) => {
    if (at !== frame) assert.deepEqual(told(line), told(before[at]), `frame ${at}`);
  });
  assert.equal(after[frame].message.messages[0].payload, "78".repeat(3000));
  await page.click("#revert");
  await page.waitForSelector("#edited", { state: "hidden" });
});

test("finds frames after damage, unless the option is off", async () => {
  const unit = await sample("blazingmq-properties.bin");
  const damaged = Buffer.concat([unit.subarray(0, 236), Buffer.from("0000000102030405", "hex"), unit.subarray(236)]);
  await pick(page, "damaged.bin", damaged);
  await eventually(async () => assert.match(await page.textContent("#status"), /^17 frames.*1 error/));
  await choose(2);
  // The error and its bytes are selected.
  await page.waitForSelector('#tree .selected:not([hidden])[data-pointer="/error"]');
  await eventually(async () => assert.deepEqual(await page.$$eval("#hex .row:not([hidden]) .byte.in", (cells) => cells.map(({ id }) => id)), ["byte-0", "byte-1", "byte-2", "byte-3"]));
  await read(page, () => option("resync", false));
  await eventually(async () => assert.match(await page.textContent("#status"), /^3 frames.*1 error/));
  await read(page, () => option("resync", true));
  await page.keyboard.press("Escape");
});

test("selecting an error or its members selects its bytes", async () => {
  await open("fila-errors.bin");
  const lines = linesOf(await sample("fila-errors.bin"));
  const frame = lines.findIndex(({ error }) => error?.reason === "bad_bool" || /must be 0 or 1/.test(error?.text));
  await choose(frame);
  for (const pointer of ["/error", "/error/text"]) {
    await field("/type");
    await field(pointer);
    await eventually(async () => assert.ok(await page.locator(`#hex .row:not([hidden]) #byte-${lines[frame].error.offset}.in`).count(), pointer));
  }
});

test("shows relative times or times of day", async () => {
  await open("three-protocols.pcap");
  const lines = linesOf(await sample("three-protocols.pcap"));
  const time = () => page.textContent("#frame-4 .time");
  const seconds = (Date.parse(lines[4].time) - Date.parse(lines[0].time)) / 1000;
  await eventually(async () => assert.ok(Math.abs(Number(await time()) - seconds) < 0.002, await time()));
  await page.click(".time-form");
  await eventually(async () => assert.equal(await time(), lines[4].time.slice(11, 26)));
  await page.click(".time-form");
  // Each connection has its own colour.
  const colors = await page.$$eval("#list .row:not([hidden]) .conn", (cells) => cells.map((cell) => [cell.textContent.split(" ")[0], getComputedStyle(cell).borderLeftColor]));
  assert.equal(new Set(colors.map(([, color]) => color)).size, new Set(colors.map(([conn]) => conn)).size);
});

test("shows the whole direction after a long number of a connection", async () => {
  const file = "silent-worker.pcap.gz";
  await pick(page, file, readFileSync(new URL(`../../../testdata/truth/${file}`, import.meta.url)));
  const usual = page.viewportSize();
  for (const width of [390, usual.width]) {
    await page.setViewportSize({ ...usual, width });
    await page.focus("#list");
    await page.keyboard.press("End");
    await eventually(async () => {
      const cells = await page.$$eval("#list .row:not([hidden]) .conn", (cells) => cells.map((cell) => [cell.textContent, cell.scrollWidth - cell.clientWidth]));
      assert.ok(cells.some(([text]) => /^\d{3} /.test(text)));
      assert.deepEqual(cells.filter(([, hidden]) => hidden > 0), [], `at ${width} px`);
    });
  }
});

test("reads the dumps of Wireshark", async () => {
  for (const { dump, types } of DUMPS) {
    await page.focus("body");
    await page.click("#paste");
    await page.fill("#paste-text", dump);
    await read(page, () => page.click("#paste-go"));
    await eventually(async () => assert.deepEqual(await page.$$eval("#list .row:not([hidden]) .type", (cells) => cells.map((cell) => cell.textContent).sort()), [...types].sort()));
  }
});

test("a double click edits a value, and other clicks do not", async () => {
  await open("blazingmq-properties.bin");
  await choose(2);
  const row = '#tree .row:not([hidden])[data-pointer="/message/messages/0/queueId"]';
  const value = await page.textContent(`${row} .value`);
  await page.click(`${row} .value`);
  await page.dblclick(`${row} .name`);
  await page.dblclick('#tree .row:not([hidden])[data-pointer="/length"] .value');
  assert.equal(await page.locator("#tree input").count(), 0);
  await page.dblclick(`${row} .value`);
  await page.waitForSelector(`${row} input:focus`);
  assert.equal(await page.inputValue(`${row} input`), value);
  await page.keyboard.press("Escape");
});

test("an edit is applied by a click on another place", async () => {
  await open("blazingmq-properties.bin");
  await choose(2);
  await page.click('#tree .row:not([hidden])[data-pointer="/message/messages/0/queueId"]');
  await page.keyboard.press("Enter");
  await page.fill("#tree input", "78");
  await page.click("#filter");
  await page.waitForSelector("#edited:not([hidden])");
  assert.equal(await page.evaluate(() => document.activeElement.id), "filter");
  await eventually(async () => assert.equal(await page.textContent('#tree .row:not([hidden])[data-pointer="/message/messages/0/queueId"] .value'), "78"));
  await page.click("#revert");
  await page.waitForSelector("#edited", { state: "hidden" });
});

test("errors are marked, and a key selects the next one", async () => {
  await open("fila-errors.bin");
  const lines = linesOf(await sample("fila-errors.bin"));
  const errors = lines.flatMap((line, at) => (line.error ? [at] : []));
  assert.ok(errors.length > 5);
  await page.click("#only-errors");
  await page.waitForFunction((count) => document.querySelector("#list").getAttribute("aria-rowcount") === String(count), errors.length);
  await eventually(async () => assert.equal(await page.locator("#list .row:not([hidden]):not(.error)").count(), 0));
  await page.click("#only-errors");
  await page.focus("#list");
  await page.keyboard.press("Home");
  await page.keyboard.press("n");
  await shows(errors.find((at) => at > 0));
  await page.waitForSelector("#tree .row.error:not([hidden])");
  await browser.shot("errors");
});

test("reports a damaged file", async () => {
  await pick(page, "broken.bin", Buffer.from("000000084b020000000000010203040506070809", "hex"));
  await shows(0);
  await eventually(async () => assert.match(await page.textContent("#status"), /2 frames.*1 error/));
  await choose(1);
  await eventually(async () => assert.match(await page.textContent("#tree"), /length_too_small/));
  await eventually(async () => assert.equal(await page.locator("#frame-1.error .type").textContent(), "unreadable"));
  await browser.shot("broken");
  await pick(page, "nothing.txt", Buffer.from("GET / HTTP/1.1\r\n\r\n"));
  await page.click("#notes");
  await eventually(async () => assert.ok((await page.textContent("#note-list")).length > 10));
  await page.keyboard.press("Escape");
  await eventually(async () => assert.match(await page.textContent("#nothing"), /No frames found.*text in an unknown form/s));
  assert.ok(await page.isHidden("#panes"));
  await browser.shot("unknown");
  await pick(page, "empty.bin", Buffer.alloc(0));
  await eventually(async () => assert.match(await page.textContent("#nothing"), /The file is empty/));
});

test("opens dropped files and pasted hex", async () => {
  const drop = await page.evaluateHandle(() => {
    const data = new DataTransfer();
    data.items.add(new File([new Uint8Array([0, 0, 0, 8, 0x4b, 2, 0, 0])], "dropped.bin"));
    return data;
  });
  await read(page, () => page.dispatchEvent("main", "drop", { dataTransfer: drop }));
  await eventually(async () => assert.equal(await page.textContent("#file"), "dropped.bin"));
  await eventually(async () => assert.equal(await page.textContent("#frame-0 .type"), "HEARTBEAT_REQ"));
  await page.focus("#list");
  await page.keyboard.press("p");
  await page.fill("#paste-text", "00 00 00 08 4c 02 00 00");
  await read(page, () => page.click("#paste-go"));
  await eventually(async () => assert.equal(await page.textContent("#frame-0 .type"), "HEARTBEAT_RSP"));
});

test("protocol and dialect can be set", async () => {
  await open("blazingmq-node-zlib.bin");
  const before = await page.textContent("#status");
  await read(page, () => option("dialect", "official"));
  assert.equal(await page.textContent("#options-button"), "Options (1)");
  await browser.shot("options");
  await eventually(async () => assert.notEqual(await page.textContent("#status"), before));
  await read(page, () => option("dialect", "auto"));
  await read(page, () => option("protocol", "mx"));
  await eventually(async () => assert.match(await page.textContent("#status"), /error/));
  await read(page, () => option("protocol", "auto"));
  await eventually(async () => assert.equal(await page.textContent("#status"), before));
  await page.keyboard.press("Escape");
  assert.ok(await page.isHidden("#options"));
});

test("everything works with the keyboard", async () => {
  await open("fila-messages.bin");
  await page.focus("#list");
  await page.keyboard.press("End");
  const count = Number(await page.getAttribute("#list", "aria-rowcount"));
  await shows(count - 1);
  await page.keyboard.press("Home");
  await page.keyboard.press("ArrowDown");
  await page.keyboard.press("PageDown");
  await page.waitForFunction(() => Number(document.body.dataset.frame) > 5);
  const focus = () => page.evaluate(() => document.activeElement.id);
  await page.keyboard.press("Enter");
  assert.equal(await focus(), "tree");
  await page.keyboard.press("F6");
  assert.equal(await focus(), "hex");
  await page.keyboard.press("Shift+F6");
  assert.equal(await focus(), "tree");
  await page.keyboard.press("3");
  assert.equal(await focus(), "hex");
  await page.keyboard.press("?");
  assert.ok(await page.isVisible("#help-dialog"));
  await browser.shot("help");
  await page.keyboard.press("Escape");
  assert.ok(!(await page.isVisible("#help-dialog")));
  await page.keyboard.press("c");
  await page.waitForFunction(() => document.querySelector("#status").textContent === "Copied the line.");
  assert.ok(textOf(await sample("fila-messages.bin")).split("\n").includes(await copied()));
});

test("dark and light colours have enough contrast", async () => {
  await open("fila-errors.bin");
  for (const theme of ["light", "dark"]) {
    while ((await page.evaluate(() => document.documentElement.dataset.theme)) !== theme) await page.click("#theme");
    const low = await page.evaluate(lowContrast);
    assert.deepEqual(low, [], theme);
    await browser.shot(`theme-${theme}`);
  }
  await page.click("#theme");
});

/** Returns the visible texts whose contrast with their background is below 4.5. */
function lowContrast() {
  const canvas = new OffscreenCanvas(1, 1).getContext("2d", { willReadFrequently: true });
  const rgb = (color) => {
    canvas.clearRect(0, 0, 1, 1);
    canvas.fillStyle = color;
    canvas.fillRect(0, 0, 1, 1);
    return [...canvas.getImageData(0, 0, 1, 1).data];
  };
  const luminance = ([r, g, b]) => {
    const [x, y, z] = [r, g, b].map((v) => (v / 255 <= 0.04045 ? v / 255 / 12.92 : ((v / 255 + 0.055) / 1.055) ** 2.4));
    return 0.2126 * x + 0.7152 * y + 0.0722 * z;
  };
  const behind = (element) => {
    for (let at = element; at !== null; at = at.parentElement) {
      const color = rgb(getComputedStyle(at).backgroundColor);
      if (color[3] === 255) return color;
    }
    return [255, 255, 255, 255];
  };
  const low = [];
  for (const element of document.querySelectorAll("body *")) {
    const own = [...element.childNodes].some((node) => node.nodeType === Node.TEXT_NODE && node.data.trim() !== "");
    if (!own || !element.checkVisibility() || element.matches("option, noscript")) continue;
    const [a, b] = [luminance(rgb(getComputedStyle(element).color)), luminance(behind(element))];
    const contrast = (Math.max(a, b) + 0.05) / (Math.min(a, b) + 0.05);
    if (contrast < 4.5) low.push(`${element.tagName}.${element.className} ${contrast.toFixed(2)} ${element.textContent.slice(0, 20)}`);
  }
  return low;
}

test("controls have names, and panes have roles", async () => {
  const nameless = await page.$$eval("button, input, select, textarea, [role=grid], [role=tree], [role=separator], dialog", (all) =>
    all
      .filter((element) => element.checkVisibility())
      .filter((element) => {
        const by = element.getAttribute("aria-labelledby");
        const name = element.getAttribute("aria-label") ?? (by && document.getElementById(by)?.textContent) ?? element.labels?.[0]?.textContent ?? element.textContent;
        return name.trim() === "";
      })
      .map((element) => element.outerHTML.slice(0, 120)),
  );
  assert.deepEqual(nameless, []);
  const active = await page.getAttribute("#list", "aria-activedescendant");
  assert.ok(await page.locator(`[id="${active}"]`).count());
});

test("the page fits small windows, with all columns of the bytes", async () => {
  await open("three-protocols.pcap");
  await choose(3);
  // The last size is that of a window of 1360 by 860 pixels at 200 %.
  for (const [width, height] of [[1024, 768], [390, 800], [680, 430]]) {
    await page.setViewportSize({ width, height });
    await eventually(async () => {
      assert.ok((await page.evaluate(() => document.documentElement.scrollWidth)) <= width);
      const { scroll, client, chars } = await page.$eval("#hex", (pane) => ({
        scroll: pane.scrollWidth,
        client: pane.clientWidth,
        chars: Math.max(...Array.from(pane.querySelectorAll(".row:not([hidden]) .char"), (cell) => cell.getBoundingClientRect().right)),
      }));
      assert.ok(scroll <= client && chars <= width, `${width}: ${scroll} of ${client}, ${chars}`);
    });
    await browser.shot(`window-${width}`);
  }
  await page.setViewportSize({ width: 1360, height: 860 });
});

test("reads 100 MiB with progress while the page stays responsive", { timeout: 240_000 }, async () => {
  const unit = await sample("blazingmq-properties.bin");
  await page.evaluate(
    ({ unit, times }) => {
      const part = new Uint8Array(unit);
      const file = new File(Array.from({ length: times }, () => part), "large.bin");
      const data = new DataTransfer();
      data.items.add(file);
      window.measured = { longest: 0, steps: new Set() };
      let last = performance.now();
      const tick = () => {
        const now = performance.now();
        window.measured.longest = Math.max(window.measured.longest, now - last);
        last = now;
        window.measured.steps.add(document.querySelector("#progress").getAttribute("aria-valuenow"));
        window.measured.frame = requestAnimationFrame(tick);
      };
      tick();
      document.querySelector("main").dispatchEvent(new DragEvent("drop", { dataTransfer: data, bubbles: true, cancelable: true }));
    },
    { unit: [...unit], times: Math.ceil((100 << 20) / unit.length) },
  );
  const started = Date.now();
  await page.waitForFunction(() => Number(document.querySelector("#progress").getAttribute("aria-valuenow")) > 20, null, { timeout: 120_000 });
  await page.focus("#list");
  await page.keyboard.press("PageDown");
  await browser.shot("progress");
  await page.waitForFunction(() => document.querySelector("#status").textContent.includes("frames ·"), null, { timeout: 200_000 });
  const { longest, steps } = await page.evaluate(() => {
    cancelAnimationFrame(window.measured.frame);
    return { longest: window.measured.longest, steps: Array.from(window.measured.steps, Number) };
  });
  console.log(`100 MiB in ${((Date.now() - started) / 1000).toFixed(1)} s; longest gap between two pictures ${longest.toFixed(0)} ms`);
  // The worker reports at fixed intervals, so a faster machine shows fewer steps.
  assert.ok(steps.some((percent) => percent > 10 && percent < 90), `steps of progress: ${steps}`);
  assert.ok(longest < 1000, `a gap of ${longest} ms`);
  await page.keyboard.press("End");
  const count = Number(await page.getAttribute("#list", "aria-rowcount"));
  await shows(count - 1);
  await browser.shot("large");
});

/** Drops a long file of repeated bytes, and waits until a part of it is read. */
async function dropLong(unit) {
  await page.evaluate((unit) => {
    const part = new Uint8Array(unit);
    const data = new DataTransfer();
    data.items.add(new File(Array.from({ length: 1300 }, () => part), "large.bin"));
    document.querySelector("main").dispatchEvent(new DragEvent("drop", { dataTransfer: data, bubbles: true, cancelable: true }));
  }, [...unit]);
  await page.waitForFunction(() => Number(document.querySelector("#list").getAttribute("aria-rowcount")) > 0);
}

test("reading can be stopped", async () => {
  await dropLong(await sample("blazingmq-properties.bin"));
  await page.click("#cancel");
  await page.waitForFunction(() => document.querySelector("#status").textContent.includes("stopped after"));
  assert.ok(await page.isHidden("#cancel"));
  // The frames that were read remain.
  await choose(1);
});

test("opening a capture while another one is read shows only its own frames", async () => {
  const unit = await sample("blazingmq-properties.bin");
  await dropLong(unit);
  await pick(page, "small.bin", unit);
  await page.waitForTimeout(500);
  assert.match(await page.textContent("#status"), /^16 frames/);
  assert.equal(await page.getAttribute("#list", "aria-rowcount"), "16");
});

test("scrolls through a million frames", { timeout: 240_000 }, async () => {
  await page.evaluate((times) => {
    const part = new Uint8Array(8 * 10_000);
    for (let at = 0; at < part.length; at += 8) part.set([0, 0, 0, 8, 0x4b, 2, 0, 0], at);
    const data = new DataTransfer();
    data.items.add(new File(Array.from({ length: times }, () => part), "million.bin"));
    document.querySelector("main").dispatchEvent(new DragEvent("drop", { dataTransfer: data, bubbles: true, cancelable: true }));
  }, 100);
  await page.waitForFunction(() => document.querySelector("#status").textContent.startsWith("1,000,000 frames"), null, { timeout: 200_000 });
  await page.focus("#list");
  await page.keyboard.press("End");
  await shows(999_999);
  assert.ok(await page.isVisible("#frame-999999"));
  await page.evaluate(() => (document.querySelector("#list").scrollTop /= 2));
  const drawnRows = () => page.$$eval("#list .row:not([hidden])", (rows) => rows.map((row) => Number(row.dataset.row)));
  await eventually(async () => {
    const rows = await drawnRows();
    assert.ok(Math.min(...rows) > 400_000 && Math.max(...rows) < 600_000, `${rows}`);
    assert.ok(rows.length < 100);
  });
  await page.hover("#list");
  const first = Math.min(...(await drawnRows()));
  await page.mouse.wheel(0, 240);
  await eventually(async () => assert.equal(Math.min(...(await drawnRows())) - first, 10));
  await browser.shot("million");
});

test("the page sent no requests to other servers, and had no errors", async () => {
  assert.deepEqual([browser.strays, browser.faults], [[], []]);
});

test("the page's policy blocks requests to other servers", async (context) => {
  let requests = 0;
  const other = createServer((_, response) => {
    requests++;
    response.writeHead(200, { "access-control-allow-origin": "*" }).end();
  });
  await new Promise((resolve) => other.listen(0, "127.0.0.1", resolve));
  context.after(() => other.close());
  const url = `http://127.0.0.1:${other.address().port}/`;
  assert.ok(await page.evaluate((url) => fetch(url).then(() => false, () => true), url));
  assert.equal(requests, 0);
});
