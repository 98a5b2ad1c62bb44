// Tests that each view shows the answers of the program for the present file and state, and that typed text is understood.

import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { appendFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, test } from "node:test";
import { gzipSync } from "node:zlib";
import { load } from "broker-codecs";
import { browser, drawn, folder, page, select, shows } from "./fresh.mjs";
import { linesOf, pick, read } from "./harness.mjs";
import { data, drop, encode, printed } from "./steps.mjs";

const codecs = await load();
const { bmq, mx } = codecs;
const FLOW = data("bmq/broker/flow.pcap");
const THREE = data("pcap/three-protocols.pcap");
const UUID = "0190a1b2-c3d4-7e5f-8a9b-0c1d2e3f4a5b";

const hex = (text) => Buffer.from(text).toString("hex");
const go = (move) => page.evaluate((move) => new Promise((resolve) => (addEventListener("popstate", () => resolve(), { once: true }), history[move]())), move);
const event = (payload) => Buffer.from(mx.encode({ type: "EVENT", message: { version: 1, event: "E", payload } }));
const put = (text) => Buffer.from(bmq.encode({ type: "PUT", message: { messages: [{ queueId: 1, guid: "40".repeat(16), payload: hex(text) }] } }));
const rowsOf = (input) => execFileSync(process.env.WIRESCOPE, ["messages", "--json", "-q", "-"], { input, encoding: "utf8" }).trim().split("\n").map((row) => JSON.parse(row));

/** Returns a capture of lines, a second apart. */
const timed = (lines) => encode(lines.map((line, at) => ({ ...line, time: new Date(1000 * (at + 1e9)).toISOString() })));

function fila(dir, type, request_id, message) {
  const [line] = codecs.fila.decode(codecs.fila.encode({ layout: "deployed", type, request_id, message }), { layout: "deployed" });
  return { ...line, conn: 0, dir };
}

const HANDSHAKE = [
  fila("c2s", "Handshake", 0, { protocol_version: 1, api_key: null }),
  fila("s2c", "HandshakeOk", 0, { negotiated_version: 1, node_id: 0, max_frame_size: 0 }),
];

/** The frames of a Fila message, up to its delivery. */
const DELIVERED = [
  ...HANDSHAKE,
  fila("c2s", "Consume", 1, { queue: "jobs" }),
  fila("s2c", "ConsumeOk", 1, { consumer_id: "c" }),
  fila("c2s", "Enqueue", 2, { messages: [{ queue: "jobs", headers: [], payload: "61" }] }),
  fila("s2c", "EnqueueResult", 2, { results: [{ error_code: 0, message_id: UUID }] }),
  fila("s2c", "Delivery", 1, {
    messages: [{ message_id: UUID, queue: "jobs", headers: [], payload: "61", fairness_key: "", weight: 1, throttle_keys: [], attempt_count: 1, enqueued_at: 0, leased_at: 0 }],
  }),
];

/** Returns the frames of a Fila message that gets no id. */
const refusal = (request) => [
  fila("c2s", "Enqueue", request, { messages: [{ queue: "gone", headers: [], payload: "62" }] }),
  fila("s2c", "EnqueueResult", request, { results: [{ error_code: 1, message_id: "" }] }),
];

async function setFilter(box, text) {
  await page.fill(box, text);
  await page.press(box, "Enter");
}

/** Changes an option, and waits until the capture is read again. */
async function setOption(id, value) {
  await page.click("#options-button");
  await read(page, () => (value === true ? page.check(id) : page.selectOption(id, value)));
  await page.keyboard.press("Escape");
}

describe("like the program, the page", () => {
  test("says that unconfirmed messages are too recent to count as stuck", async () => {
    const hanging = encode(linesOf(data("released/rejected.pcapng")).slice(0, 7));
    for (const input of [hanging, timed(DELIVERED)]) {
      const { stderr } = spawnSync(process.env.WIRESCOPE, ["clients", "-"], { input, encoding: "utf8" });
      const [line] = /unconfirmed messages are too recent.*/.exec(stderr);
      await pick(page, "hang.pcap", input);
      assert.doesNotMatch(await page.textContent("#problems"), /None found/);
      await browser.shot("too-recent");
      await page.locator(".problem", { hasText: line }).click();
      await shows("#message-shown", "1 of 1 shown");
    }
    await pick(page, "rejected.pcapng", data("released/rejected.pcapng"));
    assert.doesNotMatch(await page.textContent("#problems"), /too recent/);
  });

  test("shows all frames that decide a fate, and no others", async () => {
    const item = { queue: "jobs", message_id: UUID };
    const acked = timed([...DELIVERED, ...refusal(9), fila("c2s", "Ack", 3, { items: [item] }), fila("s2c", "AckResult", 3, { results: [0] })]);
    const old = (dir, type, messages) => ({ protocol: "bmq", conn: 0, dir, type, message: { messages } });
    const guid = "0".repeat(32);
    const refused = timed([
      old("c2s", "PUT", [1, 2].map((correlationId) => ({ queueId: 1, correlationId, flags: ["ACK_REQUESTED"], payload: `6${correlationId}` }))),
      ...[1, 2].map((correlationId) => old("s2c", "ACK", [{ status: "LIMIT_MESSAGES", correlationId, guid, queueId: 1 }])),
    ]);
    const lines = linesOf(data("released/rejected.pcapng"));
    // The second connection uses the same tag and the same request ids.
    const confirmed = lines.map((line) => JSON.parse(JSON.stringify({ ...line, conn: 1, raw: undefined }).replace("NACK", "ACK").replace("m-1", "m-2").replace('"orderId":1', '"orderId":2')));
    const both = timed([...lines, ...confirmed]);
    const cases = [
      [data("released/rejected.pcapng"), 0, [5, 6, 7, 8, 9]],
      [both, 0, [5, 6, 7, 8, 9]],
      [both, 1, [14, 15, 16, 17, 18]],
      [acked, 0, [5, 6, 7, 10, 11]],
      [acked, 1, [8, 9]],
      [data("bmq/broker/noguid.pcap"), 1, [9, 10, 11, 12]],
      [refused, 1, [1, 3]],
    ];
    for (const [input, message, frames] of cases) {
      await pick(page, "a.pcap", input);
      await page.click("#view-messages");
      await page.click(`#message-${message}`);
      await shows("#message-facts", rowsOf(input)[message].id ?? "refused");
      await page.click("#message-frames");
      await shows("#shown", /\d shown/);
      await page.waitForSelector(`body[data-frame="${frames[0] - 1}"]`);
      await drawn();
      const numbers = await page.locator("#list .row:not([hidden]) .number").allTextContents();
      assert.deepEqual(numbers.map(Number).sort((a, b) => a - b), frames);
      assert.equal(linesOf(input, "--where", await page.inputValue("#filter")).length, frames.length);
      await browser.shot(`fate-frames-${frames.join("-")}`);
    }
    await page.waitForSelector('#tree .row.selected:not([hidden])[data-pointer="/message/messages/1"]');
  });

  test("marks the bytes of the fields that a shortened frame has", async () => {
    const enqueue = codecs.fila.encode({ layout: "deployed", type: "Enqueue", request_id: 2, message: { messages: [{ queue: "jobs", headers: [], payload: "61".repeat(99) }] } });
    const handshake = codecs.fila.encode({ ...HANDSHAKE[0] });
    const cases = [
      [data("everyday/blazingmq-shortened.txt"), 0, "messages/0/guid", 16],
      [put("a".repeat(500)).subarray(0, 256), 0, "truncated/guid", 16],
      [printed(handshake, enqueue), 1, "truncated/messages/0/queue", 6],
      [event({ text: "a".repeat(99) }).subarray(0, 80), 0, "truncated/event", 3],
    ];
    for (const [input, frame, member, length] of cases) {
      await pick(page, "short", input);
      await page.click("#view-frames");
      // A click on the selected frame would show its fields again, at any time during the next steps.
      if (frame > 0) await page.click(`#frame-${frame}`);
      await page.waitForSelector(`body[data-frame="${frame}"]`);
      await page.press("#tree", "*");
      await select(`/partial/${member}`);
      await drawn();
      assert.equal(await page.locator("#hex .row:not([hidden]) [id^=byte-].in").count(), length, member);
      await browser.shot(`shortened-${member.replaceAll("/", "-")}`);
      await page.keyboard.press("f");
      await shows("#shown", /^1 of/);
    }
  });

  test("says that a capture has no packets", async () => {
    const pcapng = data("released/rejected.pcapng");
    const header = pcapng.subarray(0, pcapng.readUInt32LE(4));
    for (const input of [data("pcap/empty.pcap"), gzipSync(header)]) {
      await pick(page, "empty", input);
      await shows("#nothing-title", "The capture has no packets");
    }
    await browser.shot("no-packets");
    await drop(page, ["a.pcap", data("pcap/empty.pcap")], ["b.pcapng", header]);
    await shows("#nothing-notes", "b.pcapng: the capture has no packets");
    await drop(page, ["a.pcap", ""], ["c.pcapng", header]);
    await shows("#nothing-notes", "c.pcapng: the capture has no packets");
    await drop(page, ["a.pcap", data("pcap/empty.pcap")], ["tls.pcap", data("everyday/encrypted.pcap")]);
    await shows("#nothing-title", "No frames found");
  });

  test("tells empty files from files that cannot be read", async () => {
    await drop(page, ["a.pcap", ""], ["b.pcap.gz", gzipSync("")]);
    await shows("#nothing-title", "The files are empty");
    assert.deepEqual(await page.locator("#nothing-notes li").allTextContents(), ["a.pcap: the input is empty", "b.pcap.gz: the input is empty"]);
    await browser.shot("empty-files");
    await drop(page, ["b.pcap.gz", gzipSync("")]);
    await shows("#nothing-title", "The file is empty");
    for (const [name, bytes] of [["cut.gz", gzipSync(FLOW).subarray(0, 30)], ["cut.zst", Buffer.from("28b52ffd20", "hex")]]) {
      await drop(page, [name, bytes]);
      await shows("#nothing", `${name}: cannot decompress`);
      assert.doesNotMatch(await page.textContent("#nothing"), /empty/);
    }
  });
});

describe("a view", () => {
  test("has no dialog of the previous file", async () => {
    for (const button of ["#notes", "#samples"]) {
      await pick(page, "gap.pcap", data("pcap/gap-across-frames.pcap"));
      await page.click(button);
      await page.waitForSelector("dialog[open]");
      await drop(page, ["flow.pcap", FLOW]);
      assert.equal(await page.locator("dialog[open]").count(), 0);
    }
  });

  test("returns with its own messages after Back and Forward", async () => {
    await pick(page, "three.pcap", THREE);
    const visits = [];
    for (const [link, row] of [[".fate.confirmed", 2], [".fate.accepted", 1]]) {
      await page.click("#view-overview");
      await page.click(`#overview ${link}`);
      const rows = rowsOf(THREE).filter(({ fate }) => link.endsWith(`.${fate}`));
      await shows("#message-shown", new RegExp(`^${rows.length} of`));
      await page.click(`#message-${row}`);
      visits.push({ filter: await page.inputValue("#message-filter"), count: rows.length, row });
    }
    // A new option keeps the entries.
    await setOption("#secrets", true);
    for (const [move, { filter, count, row }] of [["back", visits[0]], ["forward", visits[1]]]) {
      await go(move);
      await go(move);
      assert.equal(await page.inputValue("#message-filter"), filter);
      await shows("#message-shown", new RegExp(`^${count} of`));
      await page.waitForSelector(`#message-${row}.selected`);
    }
  });

  test("returns with its own frames, but not with those of another file", async () => {
    const capture = data("mx/live/tour.pcap");
    await pick(page, "tour.pcap", capture);
    const visits = [];
    for (const row of [1, 2]) {
      await page.click("#view-overview");
      await page.click(`#clients tbody tr:nth-child(${row}) button`);
      const filter = await page.inputValue("#filter");
      const count = linesOf(capture, "--where", filter).length;
      await shows("#shown", new RegExp(`^${count} of`));
      await page.click(`#frame-${row}`);
      visits.push({ filter, count, number: await page.textContent(`#frame-${row} .number`) });
    }
    for (const [move, { filter, count, number }] of [["back", visits[0]], ["forward", visits[1]]]) {
      await go(move);
      await go(move);
      assert.equal(await page.inputValue("#filter"), filter);
      await shows("#shown", new RegExp(`^${count} of`));
      await shows("#tree-title", new RegExp(`^Frame ${number}$`));
    }
    await pick(page, "flow.pcap", FLOW);
    await page.click("#view-frames");
    assert.equal(await page.inputValue("#filter"), "");
  });

  test("has the frames of the selected message, although its details have not arrived", async () => {
    await pick(page, "flow.pcap", FLOW);
    await page.click("#view-messages");
    await page.waitForSelector("#message-detail");
    await page.locator("#message-list").evaluate((list) => {
      for (const key of ["ArrowDown", "Enter"]) list.dispatchEvent(new KeyboardEvent("keydown", { key }));
    });
    await shows("#shown", /\d shown/);
    assert.equal(await page.inputValue("#filter"), `guid = "${rowsOf(FLOW)[1].id}"`);
  });

  test("keeps the same message, or none, when an option removes rows", async () => {
    const unnamed = [...HANDSHAKE, ...[1, 2, 3].flatMap(refusal)].map((line) => ({ ...line, conn: 1 }));
    const rejected = linesOf(data("released/rejected.pcapng")).map((line) => ({ ...line, conn: 2 }));
    const mixed = timed([...linesOf(FLOW), ...unnamed, ...rejected]);
    for (const [input, index] of [[THREE, 8], [mixed, 13], [mixed, 15]]) {
      const rows = rowsOf(input);
      const { protocol } = rows[index];
      await pick(page, "a.pcap", input);
      await page.click("#view-messages");
      await page.waitForSelector("#message-0.selected");
      for (let step = 0; step < index; step++) await page.keyboard.press("ArrowDown");
      await shows("#message-facts", rows[index].id ?? rows[index].producer.time.slice(11, 26));
      const facts = await page.textContent("#message-facts");
      await setOption("#protocol", protocol);
      await page.waitForSelector(`#message-${rows.slice(0, index).filter((row) => row.protocol === protocol).length}.selected`);
      await page.waitForSelector("#message-detail");
      assert.equal(await page.textContent("#message-facts"), facts);
      await setOption("#protocol", "bmq");
      await shows("#message-shown", /^[1-9]/);
      assert.ok(await page.isHidden("#message-detail"));
      await drawn();
      assert.equal(await page.locator("#message-list .selected").count(), 0);
      await browser.shot("no-message");
      await setOption("#protocol", "auto");
      await page.waitForSelector(`#message-${index}.selected`);
    }
  });

  test("keeps the same frame, or none, when an option removes rows", async () => {
    await pick(page, "three.pcap", THREE);
    await page.click("#view-frames");
    await page.click("#frame-3");
    const { protocol } = linesOf(THREE)[3];
    await setOption("#protocol", protocol === "mx" ? "fila" : "mx");
    await drawn();
    assert.equal(await page.locator("#list .selected").count(), 0);
    await setOption("#protocol", "auto");
    await shows("#tree-title", /^Frame 4$/);
  });

  test("stays if its file has changed before an option does", async () => {
    const changes = [
      ["grown.pcap", FLOW, (path) => appendFileSync(path, FLOW.subarray(24))],
      ["gone.pcap.gz", gzipSync(data("mx/live/tour.pcap")), rmSync],
    ];
    for (const [name, bytes, change] of changes) {
      const path = join(folder, name);
      writeFileSync(path, bytes);
      await read(page, () => page.setInputFiles("#picker", path));
      const before = await Promise.all(["#status", "#overview"].map((id) => page.textContent(id)));
      change(path);
      await page.click("#options-button");
      assert.ok(await page.isHidden("#options-error"));
      await page.click("#secrets");
      await shows("#options-error", `${name} has changed since it was opened`);
      assert.equal(await page.isChecked("#secrets"), false);
      assert.deepEqual(await Promise.all(["#status", "#overview"].map((id) => page.textContent(id))), before);
      await browser.shot("changed-file");
      await page.keyboard.press("Escape");
    }
  });

  test("says that a file has changed between its choice and its reading", async () => {
    const path = join(folder, "late.pcap");
    writeFileSync(path, FLOW);
    await page.evaluate(() => addEventListener("change", (event) => event.stopPropagation(), { capture: true, once: true }));
    await page.setInputFiles("#picker", path);
    // The browser notes the state of the file when it is first asked for it.
    await page.locator("#picker").evaluate(({ files }) => files[0].size);
    appendFileSync(path, FLOW.subarray(24));
    await read(page, () => page.dispatchEvent("#picker", "change"));
    await shows("#nothing", "late.pcap has changed since it was chosen");
  });

  test("says after Stop why it has no messages", async () => {
    await page.evaluate(() => {
      const part = new Uint8Array(1 << 20);
      for (let at = 0; at < part.length; at += 8) part.set([0, 0, 0, 8, 0x4b, 2, 0, 0], at);
      const dataTransfer = new DataTransfer();
      dataTransfer.items.add(new File(Array(100).fill(part), "large.bin"));
      document.querySelector("main").dispatchEvent(new DragEvent("drop", { dataTransfer, bubbles: true, cancelable: true }));
    });
    await shows("#status", /^Reading: \d+ %, [1-9]/);
    await read(page, () => page.click("#cancel"));
    await page.click("#view-messages");
    assert.match(await page.textContent("#message-none"), /was not read to its end/);
    await browser.shot("stopped");
  });

  test("has its rows after an option, although its filter is a plain word", async () => {
    await pick(page, "flow.pcap", FLOW);
    for (const [view, box] of [["frames", "#filter"], ["messages", "#message-filter"]]) {
      await page.click(`#view-${view}`);
      await setFilter(box, "m9");
      await page.waitForSelector(`${box}-search`);
    }
    await setOption("#secrets", true);
    await shows("#message-shown", "12 of 12 shown");
    assert.ok(await page.isHidden("#message-none"));
    await page.waitForSelector("#message-filter-search");
    await page.click("#view-frames");
    await page.waitForSelector("#frame-8");
    await page.waitForSelector("#filter-search");
  });

  test("says that the module is missing", async () => {
    for (const answer of [(route) => route.fulfill({ status: 404 }), (route) => route.fulfill({ contentType: "text/html", body: "<html>" })]) {
      await page.route("**/*.wasm", answer);
      await page.reload();
      await pick(page, "flow.pcap", FLOW);
      await shows("#nothing", "The decoder cannot be loaded");
      assert.ok(await page.isHidden("#overview"));
      await browser.shot("no-module");
    }
    // The browser logs the failed requests.
    browser.faults.length = 0;
  });
});

describe("typed text", () => {
  test("that is no filter can be searched for", async () => {
    const texts = ["user=alice", "<sku>AB-12</sku>", "https://example.com/a?b=c", '"user":"bob"', "0xygen", "0xCAFE", "a = b"];
    const publish = (message) => Buffer.from(mx.encode({ type: "COMMAND", message: { version: 1, command: "PUBLISH", requestId: message, payload: { message } } }));
    const numbered = (text, at) => bmq.encode({ type: "PUT", message: { messages: [{ queueId: 1, guid: `4${at}`.repeat(16), payload: hex(text) }] } });
    for (const frameOf of [numbered, publish]) {
      await pick(page, "texts.bin", Buffer.concat(["other", ...texts].map((text, at) => frameOf(`(${text})`, at))));
      for (const [at, text] of texts.entries()) {
        await page.click("#view-frames");
        await setFilter("#filter", text);
        await page.waitForSelector(text === "a = b" ? "#filter[aria-invalid=true]:focus" : "#filter-search:focus");
        if (at === 0) await browser.shot("search-text");
        await page.click("#filter-search");
        await shows("#status", `Found in frame ${at + 2}.`);
        await page.click("#view-messages");
        await setFilter("#message-filter", text);
        await page.click("#message-filter-search");
        await shows("#message-shown", "1 of 8 shown");
        await shows("#payload", text);
      }
    }
  });

  test("finds an id in any letter case, with or without dashes", async () => {
    const { guid } = linesOf(FLOW).find(({ type }) => type === "PUT").message.messages[0];
    const cases = [
      [FLOW, [guid.toLowerCase(), guid.slice(-14).toLowerCase()], guid],
      [timed(DELIVERED), [UUID.toUpperCase(), UUID.replaceAll("-", "")], UUID],
      [Buffer.concat([put("a"), put("\xff\xfe")]), [hex("\xff\xfe").toUpperCase()], hex("\xff\xfe")],
    ];
    for (const [input, texts, value] of cases) {
      for (const text of texts) {
        await pick(page, "ids", input);
        await page.click("#view-frames");
        await setFilter("#find", text);
        await shows("#status", `Found in frame ${linesOf(input).findIndex(({ message }) => JSON.stringify(message).includes(value)) + 1}.`);
        await shows("#tree .row.selected:not([hidden])", value);
      }
    }
    await pick(page, "names.bin", event({ name: "Alice", id: "12" }));
    await page.click("#view-frames");
    for (const text of ["alice", "1-2"]) {
      await setFilter("#find", text);
      await shows("#status", `${text} was not found`);
    }
  });

  test("is not needed for a member with any name", async () => {
    const members = { 2: 3, "1a": "x", "-b": true, "": 1, "a.b": 2, Not: 4, é: 5, time: "now" };
    await pick(page, "names.bin", Buffer.concat([event({ message: members, 7: [8] }), event({ message: {} })]));
    await page.click("#view-frames");
    await page.waitForSelector('body[data-frame="0"]');
    await page.press("#tree", "*");
    for (const pointer of [...Object.keys(members).map((name) => `message/${name}`), "7/0"]) {
      await select(`/message/payload/${pointer}`);
      await page.locator("#shown").evaluate((shown) => (shown.textContent = ""));
      await page.keyboard.press("f");
      await shows("#shown", "1 of 2 shown");
    }
  });
});
