// Tests that an edit changes only what was typed, and the lengths and checksums that follow from it, or is refused with a reason.

import assert from "node:assert/strict";
import { test } from "node:test";
import { load } from "broker-codecs";
import { browser, page, select, shows } from "./fresh.mjs";
import { linesOf } from "./harness.mjs";
import { data } from "./steps.mjs";
import { choose, edit, enqueue, event, hex, MESSAGE, openFrame, put, row, save, startEdit } from "./user.mjs";

const { fila, mx } = await load();

const PAYLOAD = "/message/payload";
const EDITABLE = { bmq: `${MESSAGE}/queueId`, fila: "/request_id", mx: "/message/event" };
const FLOATS = '{"price":20.0,"zero":-0.0,"large":1e+16,"exact":9007199254740992.0}';

const eventOf = (payloadText) => Buffer.from(mx.encode({ type: "EVENT", message: { version: 1, event: "E", payloadText } }));
const job = (more) => {
  const message = { messages: [{ queue: "q", headers: [["k", "007"]], payload: "00ff", ...more }] };
  return Buffer.from(fila.encode({ type: "Enqueue", request_id: 1, message }));
};

/** Confirms the editor of each field, and returns its texts and the answers. The keys are sent in the page, which is much faster. */
function confirmAll() {
  return page.evaluate(async () => {
    const [tree, refusal, edited] = ["tree", "refusal", "edited"].map((id) => document.getElementById(id));
    const press = (target, key) => target.dispatchEvent(new KeyboardEvent("keydown", { key, bubbles: true, cancelable: true }));
    const answers = [];
    press(tree, "Home");
    for (let last; last !== tree.getAttribute("aria-activedescendant"); press(tree, "ArrowDown")) {
      last = tree.getAttribute("aria-activedescendant");
      if (tree.querySelector(".selected:not([hidden]) .pen") === null) continue;
      // The second time, the same text counts as typed, and so reaches the encoder.
      for (const isTyped of [false, true]) {
        document.getElementById("dismiss").click();
        press(tree, "e");
        const input = tree.querySelector("input");
        if (isTyped) input.dispatchEvent(new Event("input"));
        press(input, "Enter");
        while (refusal.hidden && edited.hidden) await new Promise((resolve) => setTimeout(resolve));
        answers.push([input.value, document.getElementById("edit-error").textContent]);
      }
    }
    return answers;
  });
}

test("opening and confirming the editor of any kind of field leaves the saved file unchanged", async () => {
  const values = { BOOL: true, CHAR: "0a", SHORT: -1, INT32: 7, INT64: 2n ** 62n + 1n, STRING: "a\r\n\\u{41}", BINARY: "efbbbf61" };
  const properties = [...Object.entries(values), ["STRING", { hex: "ff" }]].map(([type, value], at) => ({ name: `p${at}`, type, value }));
  const json = `${FLOATS.slice(0, -1)},"long":18446744073709551615,"digits":"007","word":"null","no":false,"none":null,"list":[],"map":{}}`;
  const control = data("bmq/cpp/cpp-props-new.c2b.bin");
  const counts = { depth: 0, in_flight: 0, active_fairness_keys: 0, active_consumers: 0, quantum: 0, leader_node_id: 0, replication_count: 0 };
  const throttle = { key: "k", tokens: -0, rate_per_second: 20, burst: "7ff8000000000001" };
  const message = { error_code: 0, ...counts, per_key_stats: [], per_throttle_stats: [throttle] };
  const stats = fila.encode({ type: "GetStatsResult", layout: "deployed", request_id: 1, message });
  const inputs = [
    [[put("a\nb", { flags: ["ACK_REQUESTED"], properties }), control.subarray(0, control.readUInt32BE(0))], ["4611686018427387905", "ff", "E_TCPCLIENT"]],
    [[job({ weight: 2 })], ["null", "007", "00ff"]],
    [[stats], ["-0.0", "20.0", throttle.burst]],
    [[eventOf(json), eventOf('{"a": 1.50}')], ["20.0", "-0.0", "1e+16", "9007199254740992.0", "18446744073709551615", "[]", '{"a": 1.50}']],
  ];
  for (const [frames, texts] of inputs) {
    // Only an edited capture can be saved, so a copy of the first frame gets an edit.
    const input = Buffer.concat(frames);
    await openFrame("input.bin", Buffer.concat([input, frames[0]]), frames.length);
    await edit(EDITABLE[linesOf(input)[0].protocol], "9");
    await page.waitForSelector("#edited");
    const answers = [];
    for (const frame of frames.keys()) answers.push(...(await choose(frame).then(confirmAll)));
    assert.deepEqual(answers.filter(([, answer]) => answer !== "This does not change the bytes."), []);
    assert.deepEqual(texts.filter((text) => !answers.some(([shown]) => shown === text)), []);
    assert.equal(hex((await save()).bytes.subarray(0, input.length)), hex(input));
  }
});

test("a JSON value keeps its type after a typing error", async () => {
  await openFrame("event.bin", event("E", { n: 1, b: true, s: "a" }));
  for (const [name, wrongs, reason, right] of [["n", ["2x", "true"], "a number", "2"], ["b", ["False", "0"], "true or false", "false"]]) {
    await startEdit(`${PAYLOAD}/${name}`);
    for (const text of [...wrongs, right]) {
      await page.fill("#tree input", text);
      await page.keyboard.press("Enter");
      if (text !== right) await shows("#edit-error", `${name}: expected ${reason}`).then(() => page.waitForSelector("#tree input[aria-invalid]:focus"));
    }
    await shows(`${row(`${PAYLOAD}/${name}`)} .value`, right);
  }
  await edit(`${PAYLOAD}/s`, "2");
  assert.equal(String((await save()).bytes), String(event("E", { n: 2, b: false, s: "2" })));
});

test("a JSON value gets another type through the switch", async () => {
  await openFrame("event.bin", event("E", { n: 1, s: "a", none: null }));
  for (const [name, shown, text] of [["n", "1", '"2x"'], ["s", '"a"', "2"], ["none", "null", "[true]"]]) {
    await startEdit(`${PAYLOAD}/${name}`);
    await page.keyboard.press("F2");
    assert.equal(await page.inputValue("#tree input"), shown);
    await page.fill("#tree input", text);
    if (name === "n") await browser.shot("edit-json");
    await page.keyboard.press("Enter");
  }
  assert.equal(String((await save()).bytes), String(event("E", { n: "2x", s: 2, none: [true] })));
});

test("an absent field takes a value of its declared type, and no other", async () => {
  await openFrame("job.bin", job({ delay_ms: 5 }));
  await edit(`${MESSAGE}/weight`, "heavy");
  await shows("#edit-error", "expected an integer");
  await page.keyboard.press("Escape");
  for (const [name, text] of [["fairness_key", "12345"], ["idempotency_key", '"true"'], ["weight", "12345"], ["delay_ms", "null"]]) {
    await edit(`${MESSAGE}/${name}`, text);
  }
  assert.deepEqual((await save()).bytes, job({ fairness_key: "12345", idempotency_key: '"true"', weight: 12345 }));

  // An enum has a number, which is no text.
  const update = (backoff) => {
    const message = { queue: "q", on_enqueue_change: 0, on_enqueue_script: "", on_failure_change: 0, on_failure_script: "", backoff };
    return Buffer.from(fila.encode({ type: "UpdateQueue", request_id: 1, message }));
  };
  await openFrame("update.bin", update(null));
  await edit("/message/backoff", "1");
  assert.deepEqual((await save()).bytes, update(1));
});

test("a number is shown and saved as it is written", async () => {
  await openFrame("floats.bin", eventOf(FLOATS));
  await select(`${PAYLOAD}/price`);
  assert.equal(await page.textContent(`${row(`${PAYLOAD}/price`)} .value`), "20.0");
  await edit(`${PAYLOAD}/zero`, "0.0");
  await edit(`${PAYLOAD}/price`, "19.90");
  assert.equal(String((await save()).bytes), String(eventOf(FLOATS.replace("20.0", "19.90").replace("-0.0", "0.0"))));
});

test("pasted text keeps its characters, also if it was copied in the editor", async () => {
  const text = "id,qty\r\n1,\t\\u{32}\n";
  const paste = async (pasted) => {
    await page.evaluate((pasted) => navigator.clipboard.writeText(pasted), pasted);
    await page.keyboard.press("Control+V");
  };
  for (const [frame, pointer] of [[put, `${MESSAGE}/payload`], [(s) => event("E", { s }), `${PAYLOAD}/s`]]) {
    await openFrame("input.bin", frame("old"));
    await startEdit(pointer);
    await paste(text);
    for (const key of ["Control+A", "Control+X", "Control+V", "Control+V", "Enter"]) await page.keyboard.press(key);
    assert.deepEqual((await save()).bytes, frame(text + text));
  }
  // The lines of a hex dump are no bytes.
  await openFrame("input.bin", enqueue([0xff]));
  await startEdit(`${MESSAGE}/payload`);
  await paste("01 02\n03\n");
  await page.keyboard.press("Enter");
  assert.deepEqual((await save()).bytes, enqueue([1, 2, 3]));
});

test("a character without bytes is refused", async () => {
  await openFrame("put.bin", put("a"));
  await edit(`${MESSAGE}/payload`, "\\u{d800}");
  await shows("#edit-error", "surrogate");
});

test("Save warns of a refused value in another frame, until it is dismissed or corrected", async () => {
  await openFrame("two.bin", Buffer.concat([put("a"), put("b")]));
  for (const [at, settle] of [() => page.click("#dismiss"), () => choose(0).then(() => edit(`${MESSAGE}/queueId`, "5"))].entries()) {
    await choose(0);
    await startEdit(`${MESSAGE}/queueId`);
    await page.fill("#tree input", "abc");
    await choose(1);
    // The edit of another field does not make up for it.
    await edit(`${MESSAGE}/payload`, `other ${at}`);
    await page.click("#save");
    await shows("#status", /^The file lacks the value that you have typed/);
    assert.equal(await page.textContent("#save-state"), "A value is not applied");
    await settle();
    await save();
    await shows("#save-state", "All edits are saved");
  }
});

// Only the first two messages of this frame are compressed.
for (const [pointer, text, isReplaced] of [
  [`${MESSAGE}/properties/0/value`, "false", true],
  [`${MESSAGE}/queueId`, "1", false],
  ["/message/messages/2/properties/0/value", "false", false],
]) {
  test(`the page says whether an edit of ${pointer} has replaced the sender's encoding`, async () => {
    await openFrame("zlib.pcap", data("bmq/broker/zlib.pcap"), 6);
    await edit(pointer, text);
    await page.waitForSelector("#edited");
    assert.equal((await page.textContent("#change-list")).includes("the sender's"), isReplaced);
  });
}

test("an optional text of Fila can become null, and the text null looks different", async () => {
  const key = `${MESSAGE}/fairness_key`;
  const saved = async () => linesOf((await save()).bytes)[0].message.messages[0].fairness_key;
  await openFrame("job.bin", job({ fairness_key: "a" }));
  await edit(key, "null");
  await shows(`${row(key)} .value`, /^"null"$/);
  assert.equal(await saved(), "null");
  await startEdit(key);
  await page.keyboard.press("F2");
  assert.equal(await page.inputValue("#tree input"), '"null"');
  await page.fill("#tree input", "null");
  await page.keyboard.press("Enter");
  await shows(`${row(key)} .value`, /^null$/);
  assert.equal(await saved(), null);
});

test("the error for a value of Fila names its field", async () => {
  await openFrame("job.bin", job({ weight: 1 }));
  await edit(`${MESSAGE}/weight`, "abc");
  await shows("#edit-error", /^message\.messages\[0\]\.weight: .*expected an integer/);
});

test("the row of a credential says that it is hidden", async () => {
  await openFrame("example.pcap", data("mx/live/example.pcap"), 2);
  await select(`${PAYLOAD}/password`);
  await shows(`${row(`${PAYLOAD}/password`)} .value`, /^13 bytes hidden$/);
  await page.fill("#find", "13 bytes hidden");
  await page.press("#find", "Enter");
  await shows("#status", "Found in frame 3");
  await openFrame("own.bin", event("E", { report: { redacted: true } }));
  await shows(`${row(`${PAYLOAD}/report/redacted`)} .value`, "true");
  assert.doesNotMatch(await page.textContent("#tree"), /hidden/);
});

test("an application's own data does not pass for a hidden credential", async () => {
  const own = { redacted: 5 };
  const withMember = (name, value, payload) =>
    Buffer.from(mx.encode({ type: "EVENT", message: { version: 1, event: "E", payloadText: JSON.stringify(payload), members: [{ name, value }] } }));
  for (const [input, at, hidden] of [
    [event("E", own), PAYLOAD],
    [event("E", { report: own }), `${PAYLOAD}/report`],
    [event("E", { body: { password: own } }), `${PAYLOAD}/body/password`],
    [withMember("extra", own, { report: own }), "/message/members/0/value"],
    [event("auth", { key: "abc" }), `${PAYLOAD}/key`, "3 bytes hidden"],
    [event("E", { Password: "a", key: "abcd" }), `${PAYLOAD}/key`, "4 bytes hidden"],
    [withMember("password", "a", { key: "ab" }), `${PAYLOAD}/key`, "2 bytes hidden"],
  ]) {
    await openFrame("own.bin", input);
    await select(at);
    if (hidden === undefined) assert.doesNotMatch(await page.innerText("#tree"), /hidden/, at);
    else await shows(`${row(at)} .value`, hidden);
    await page.fill("#find", hidden ?? "5 bytes hidden");
    await page.press("#find", "Enter");
    await shows("#status", hidden === undefined ? "was not found" : "Found in frame 1");
  }
});
