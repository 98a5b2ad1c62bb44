// Tests that only a decision applies an edit, and that the page then shows what the program would.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { browser, drawn, page, select, shows } from "./fresh.mjs";
import { linesOf, read } from "./harness.mjs";
import { data } from "./steps.mjs";
import { choose, edit, enqueue, event, GUID, hex, holdWorker, MESSAGE, openFrame, put, row, save, startEdit } from "./user.mjs";

const LIST = Array.from({ length: 40 }, (_, at) => `v${at}`);

/** Frames with more fields than the view has rows, and a text field of each. */
const TALL = [
  [data("operators/clean.pcap"), 6, `${MESSAGE}/payload`],
  [event("E", { list: LIST, text: "old" }), 0, "/message/payload/text"],
];

async function typeHalf([input, frame, pointer]) {
  await openFrame("input", input, frame);
  await startEdit(pointer);
  await page.fill("#tree input", "half");
}

/** Checks that the editor has kept its text and nothing was applied, and then completes the edit. */
async function finish([, , pointer]) {
  await drawn();
  assert.equal(await page.locator("#tree input").count(), 1);
  assert.equal(await page.inputValue("#tree input"), "half");
  assert.ok(await page.isHidden("#edited"));
  await page.keyboard.type(" and whole");
  await page.keyboard.press("Enter");
  await page.waitForSelector("#edited");
  await select(pointer);
  await shows(row(pointer), "half and whole");
  await save();
}

describe("typed text stays", () => {
  test("when the window loses the focus", async () => {
    for (const place of TALL) {
      await typeHalf(place);
      await page.keyboard.press("Control+Tab");
      // A browser without windows never loses the focus, so these are the events that another one sends.
      await page.evaluate(() => [document.activeElement, window].forEach((target) => target.dispatchEvent(new FocusEvent("blur"))));
      await finish(place);
    }
  });

  test("when the wheel scrolls its row out of view", async () => {
    for (const place of TALL) {
      await typeHalf(place);
      await page.hover("#tree");
      await page.mouse.wheel(0, -2000);
      await page.waitForSelector(row("/offset"));
      await finish(place);
    }
  });

  test("when a scroll bar is dragged", async () => {
    for (const [place, list] of [[TALL[0], "#list"], [TALL[1], "#tree"]]) {
      await typeHalf(place);
      const { x, y, width, height } = await page.locator(list).boundingBox();
      const top = await page.locator(list).evaluate(({ scrollTop }) => scrollTop);
      await page.mouse.move(x + width - 6, top === 0 ? y + 30 : y + height - 30);
      await page.mouse.down();
      await page.mouse.move(x + width - 6, top === 0 ? y + height : y, { steps: 3 });
      await page.mouse.up();
      await page.waitForFunction(([list, top]) => document.querySelector(list).scrollTop !== top, [list, top]);
      await finish(place);
    }
  });

  test("when Back leaves the view", async () => {
    await typeHalf(TALL[0]);
    await page.evaluate(() => history.back());
    await page.waitForSelector("#overview");
    await page.click("#view-frames");
    await page.click("#tree input");
    await finish(TALL[0]);
  });
});

describe("typed text is not lost without a word", () => {
  test("when a key selects another frame", async () => {
    for (const isTyped of [false, true]) {
      await openFrame("input", TALL[0][0], 6);
      await startEdit(TALL[0][2]);
      if (isTyped) await page.fill("#tree input", "half");
      await page.press("#list", "ArrowDown");
      await shows("#tree-title", "Frame 8");
      assert.equal(await page.isVisible("#refusal"), isTyped);
    }
    await shows("#edit-error", "Frame 7 did not take your edit");
    assert.ok(await page.isHidden("#save"));
  });

  test("when Back leads to frames without a selection", async () => {
    const release = await holdWorker();
    await page.setInputFiles("#picker", { name: "input", mimeType: "application/octet-stream", buffer: put("a") });
    await page.click("#view-frames");
    await page.click("#view-messages");
    await read(page, release);
    await choose(0);
    await startEdit(`${MESSAGE}/payload`);
    await page.fill("#tree input", "half");
    await page.evaluate(() => history.go(-2));
    await shows("#edit-error", "Frame 1 did not take your edit");
  });

  test("when Save is clicked in another view", async () => {
    await openFrame("input", put("a"));
    await edit(`${MESSAGE}/queueId`, "2");
    await page.waitForSelector("#edited");
    await startEdit(`${MESSAGE}/payload`);
    await page.fill("#tree input", "half");
    await page.evaluate(() => history.back());
    await page.waitForSelector("#overview");
    await page.click("#save");
    await shows("#status", /^The file lacks the value that you have typed.* has the credentials/);
  });

  test("when a key would open another editor, or hide this one", async () => {
    for (const [first, second] of [["ArrowUp", "e"], ["ArrowLeft", "ArrowLeft"]]) {
      await typeHalf(TALL[0]);
      await page.press("#tree", first);
      await page.keyboard.press(second);
      await finish(TALL[0]);
    }
  });

  test("when the page is closed, or a file is dropped", async () => {
    const asks = () => page.evaluate(() => !window.dispatchEvent(new Event("beforeunload", { cancelable: true })));
    for (const place of TALL) {
      await typeHalf(place);
      assert.ok(await asks());
      await page.setInputFiles("#picker", { name: "next", mimeType: "application/octet-stream", buffer: put("a") });
      await shows("#discard-text", "typed");
      await page.getByText("Keep them").click();
      await page.click("#tree input");
      await finish(place);
      await startEdit(place[2]);
      assert.ok(!(await asks()));
    }
  });
});

describe("bytes are read only in the form that the switch shows", () => {
  const PAYLOAD = `${MESSAGE}/payload`;
  const state = async () => [await page.textContent('#tree .switch [aria-pressed="true"]'), await page.inputValue("#tree input:focus")];
  const savedPayload = async (frame) => linesOf((await save()).bytes)[frame].message.messages[0].payload;

  test("text that looks like digits stays text", async () => {
    await openFrame("own.pcapng", data("fila/own-client.pcapng"), 10);
    for (const text of ["22", "123", "0x22", "68 69", "Zoë"]) {
      await edit(PAYLOAD, text);
      assert.equal(await savedPayload(10), hex(text));
    }
  });

  test("text has no quotes of its own", async () => {
    await openFrame("clean.pcap", data("operators/clean.pcap"), 6);
    await startEdit(PAYLOAD);
    await page.waitForSelector("#tree input:focus");
    await page.keyboard.press("End");
    await page.keyboard.type("1");
    await browser.shot("edit-text");
    await page.keyboard.press("Enter");
    assert.equal(await savedPayload(6), hex("orders 01"));
    await edit(PAYLOAD, '"a","b"');
    assert.equal(await savedPayload(6), hex('"a","b"'));
  });

  test("the switch keeps the bytes, and digits are never text", async () => {
    for (const frame of [put, enqueue]) {
      await openFrame("text.bin", frame("a\nb"));
      await startEdit(PAYLOAD);
      assert.deepEqual(await state(), ["Text", "a\\u{a}b"]);
      await shows("#edit-hint", "Text of 3 bytes");
      await page.click("#tree .switch :text('Hex')");
      assert.deepEqual(await state(), ["Hex", "610a62"]);
      await browser.shot("edit-hex");
      for (const wrong of ["616", "hello"]) {
        await page.fill("#tree input", wrong);
        await page.keyboard.press("Enter");
        await page.waitForSelector("#tree input[aria-invalid]:focus");
        await shows("#edit-error", "hexadecimal");
        assert.deepEqual(await state(), ["Hex", wrong]);
      }
      await page.keyboard.press("F2");
      assert.deepEqual(await state(), ["Text", "hello"]);
      await page.keyboard.press("F2");
      await page.fill("#tree input", "0x22 FF");
      await page.keyboard.press("Enter");
      assert.deepEqual((await save()).bytes, frame([0x22, 0xff]));
    }
  });

  test("a double click on Edit does not reach the switch", async () => {
    await openFrame("text.bin", put("a"));
    await select(PAYLOAD);
    await page.hover("#tree .row.selected .pen");
    for (const clickCount of [1, 2]) {
      await page.mouse.down({ clickCount });
      await page.mouse.up({ clickCount });
      await drawn();
    }
    assert.deepEqual(await state(), ["Text", "a"]);
  });

  test("a press on the switch that is given up leaves the keys to the field", async () => {
    await openFrame("text.bin", put("a"));
    await startEdit(PAYLOAD);
    await page.hover("#tree .switch :text('Hex')");
    await page.mouse.down();
    await page.mouse.move(0, 0);
    await page.mouse.up();
    await page.keyboard.press("Escape");
    await drawn();
    assert.equal(await page.locator("#tree input").count(), 0);
  });

  test("digits may start with 0X", async () => {
    await openFrame("binary.bin", enqueue([0xff]));
    await edit(PAYLOAD, "0XFE");
    await shows("#edited, #edit-error", /./);
    assert.ok(await page.isVisible("#edited"));
    assert.deepEqual((await save()).bytes, enqueue([0xfe]));
  });

  test("other bytes open as digits, and only typing replaces them", async () => {
    await openFrame("binary.bin", enqueue([0x61, 0xff]));
    await startEdit(PAYLOAD);
    assert.deepEqual(await state(), ["Hex", "61ff"]);
    await page.keyboard.press("F2");
    assert.deepEqual(await state(), ["Text", ""]);
    await shows("#edit-hint", "not UTF-8");
    await page.keyboard.press("Enter");
    await shows("#edit-error", "This does not change the bytes.");
    await startEdit(PAYLOAD);
    await page.keyboard.press("F2");
    await page.keyboard.type("cafe");
    await page.keyboard.press("Enter");
    assert.deepEqual((await save()).bytes, enqueue("cafe"));
  });
});

test("a GUID may be in lower case, and a number may start with zeros", async () => {
  const guid = GUID.replace("4A", "4B");
  await openFrame("put.bin", put("a"));
  await edit(`${MESSAGE}/guid`, guid.toLowerCase());
  await edit(`${MESSAGE}/queueId`, "007");
  assert.deepEqual((await save()).bytes, put("a", { guid, queueId: 7 }));
  await edit(`${MESSAGE}/queueId`, "007");
  await shows("#edit-error", "This does not change the bytes.");

  await openFrame("event.bin", event("E", { n: 1 }));
  await edit("/message/payload/n", "007");
  assert.deepEqual((await save()).bytes, event("E", { n: 7 }));
});

test("an integer that is too large does not fit", async () => {
  await openFrame("put.bin", put("a", { properties: [{ name: "n", type: "INT64", value: 1 }] }));
  await edit(`${MESSAGE}/properties/0/value`, String(2n ** 63n));
  await shows("#edit-error", "does not fit");
});

test("Save says that the file lacks a refused value", async () => {
  // The click on Save applies the value, or Enter has tried that before.
  for (const hasEnter of [false, true]) {
    await openFrame("put.bin", put("a"));
    await edit(`${MESSAGE}/payload`, "other");
    await page.waitForSelector("#edited");
    await startEdit(`${MESSAGE}/queueId`);
    await page.fill("#tree input", "abc");
    if (hasEnter) await page.keyboard.press("Enter").then(() => page.waitForSelector("#tree input[aria-invalid]"));
    await page.click("#save");
    await shows("#status", /^The file lacks the value that you have typed/);
    await page.press("#tree input", "Escape");
    await save();
  }
});

test("Save says that fates can change if a dump mixes its connections", async () => {
  const transfer = (bytes, from) => {
    return `> 2026/01/01 12:00:00.000000200  length=${bytes.length} from=${from} to=${from + bytes.length - 1}\n${hex(bytes).replace(/../g, " $&")}\n`;
  };
  const frame = put("a");
  // After two starts, the third transfer could continue either connection.
  for (const [offsets, isMixed] of [[[0, 0, frame.length], true], [[0, frame.length], false]]) {
    await openFrame("socat.txt", Buffer.from(offsets.map((from) => transfer(frame, from)).join("")));
    await edit(`${MESSAGE}/queueId`, "2");
    await save();
    assert.equal(/can change from unknown to unconfirmed/.test(await page.textContent("#status")), isMixed);
    if (isMixed) await browser.shot("saved-mixed");
  }
});

test("Tab applies an edit, and so does a click on Save", async () => {
  for (const place of TALL) {
    await typeHalf(place);
    await page.keyboard.press("Tab");
    await page.waitForSelector("#edited");
    assert.ok(await page.locator("#split-columns").evaluate((next) => next === document.activeElement));
    await startEdit(place[2]);
    await page.fill("#tree input", "second");
    assert.ok((await save()).bytes.includes("second"));
    await shows("#save-state", "All edits are saved");
  }
});

test("a double click opens its own field, although its first click applies an edit", async () => {
  const value = (at) => `${MESSAGE}/properties/${at}/value`;
  const cases = [
    [data("bmq/broker/python.pcap"), 4, value(3), value(4), "1099511627776"],
    [event("E", { list: LIST }), 0, "/message/payload/list/20", "/message/payload/list/21", "v21"],
    // The list is at its end, and the editor of bytes has a hint.
    [put("a"), 0, `${MESSAGE}/payload`, `${MESSAGE}/schemaId`, "0", `${MESSAGE}/dialect`],
  ];
  for (const [input, frame, first, second, text, lowest = second] of cases) {
    // The result of the edit arrives between the clicks, or after both.
    for (const isLate of [false, true]) {
      await openFrame("input", input, frame);
      await select(lowest);
      await page.click(`${row(first)} .name`);
      await page.keyboard.press("e");
      await page.fill("#tree input", "12345678");
      const boxes = () => Promise.all([row(second), "#tree", "#copy-line"].map((one) => page.locator(one).boundingBox()));
      const before = await boxes();
      const release = await holdWorker();
      const applied = () => release().then(() => page.waitForSelector("#changes")).then(drawn);
      await page.hover(`${row(second)} .value`);
      for (const clickCount of [1, 2]) {
        await page.mouse.down({ clickCount });
        await page.mouse.up({ clickCount });
        if (clickCount === (isLate ? 2 : 1)) await applied();
      }
      assert.deepEqual(await boxes(), before);
      assert.equal(await page.inputValue(`${row(second)} input:focus`), text);
      if (isLate) await browser.shot(`double-click-${frame}-${text}`);
      await save();
    }
  }
});

test("the footer says whether there are unsaved edits", async () => {
  for (const [input, pointer] of [[put("a"), `${MESSAGE}/payload`], [enqueue("a"), `${MESSAGE}/queue`]]) {
    await openFrame("input", input);
    const { height } = await page.locator("footer").boundingBox();
    for (const text of ["one", "two"]) {
      await edit(pointer, text);
      await shows(row(pointer), text);
      assert.doesNotMatch(await page.textContent("footer"), /Saved|are saved/);
      await shows("footer", "Unsaved edits");
      await browser.shot("unsaved");
      await save();
      await shows("footer", "All edits are saved");
      assert.equal((await page.locator("footer").boundingBox()).height, height);
      await browser.shot("saved");
    }
    await page.click("#revert");
    await page.waitForSelector("#saving", { state: "hidden" });
    assert.doesNotMatch(await page.textContent("#status"), /Saved/);
  }
});

describe("an edit of a Fila header", () => {
  const OWN = data("fila/own-client.pcapng");

  test("is refused if it changes how frames are joined", async () => {
    await openFrame("own.pcapng", OWN, 9);
    await edit("/flags", "1");
    await shows("#edit-error", "how Fila frames are joined");
    await browser.shot("joined");
    await page.click("#samples");
    await read(page, () => page.click('#sample-menu [data-sample="fila-continued.bin"]'));
    await page.waitForSelector('body[data-frame="0"]');
    for (let frame = 0; frame < 58; frame++) await page.press("#list", "ArrowDown");
    await shows("#tree-title", "Frame 59");
    await edit("/request_id", "25000");
    await shows("#edit-error", "how Fila frames are joined");
    assert.ok((await page.isHidden("#changes")) && (await page.isHidden("#save")));
  });

  test("is applied if it concerns no other frame", async () => {
    await openFrame("own.pcapng", OWN, 9);
    await edit("/request_id", "25000");
    const told = ({ type, layout, request_id, message }) => ({ type, layout, request_id, message });
    const expected = linesOf(OWN).map(told);
    expected[9].request_id = 25000;
    assert.deepEqual(linesOf((await save()).bytes).map(told), expected);
    assert.ok(await page.isHidden("#changes"));
  });
});
