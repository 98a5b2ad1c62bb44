// Tests that the page loses nothing, hides nothing, and follows the habits of a browser.

import assert from "node:assert/strict";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, test } from "node:test";
import { gzipSync } from "node:zlib";
import { load, parse, stringify } from "broker-codecs";
import { browser, folder, page, shows } from "./fresh.mjs";
import { linesOf, pick, read, textOf } from "./harness.mjs";
import { data, drop, encode, PNG, printed, tar } from "./steps.mjs";
import { choose, edit, event, GUID, hex, MESSAGE, openFrame, put, row, save, setFilter, startEdit } from "./user.mjs";

const { bmq, mx } = await load();
const FLOW = data("bmq/broker/flow.pcap");

const heartbeat = (conn) => ({ protocol: "bmq", type: "HEARTBEAT_REQ", message: {}, conn, dir: "c2s", time: "2001-01-01T00:00:00Z" });
const heartbeats = (number) => encode(Array.from({ length: number }, (_, conn) => heartbeat(conn)));

/** Takes a picture in each theme. */
async function shots(name) {
  for (const colorScheme of ["dark", "light"]) {
    await page.emulateMedia({ colorScheme });
    await page.waitForSelector(`html[data-theme="${colorScheme}"]`);
    await browser.shot(`${name}-${colorScheme}`);
  }
}

describe("saving", () => {
  test("keeps the gap of a dump, and the frames after it", async () => {
    const dump = printed(put("a"), put("b".repeat(100)), put("c"), put("d"));
    await openFrame("node.txt", dump, 2);
    await edit(`${MESSAGE}/queueId`, "77");
    const { name, bytes } = await save();
    const expected = linesOf(dump);
    expected[2].message.messages[0].queueId = 77;
    assert.equal(expected[1].error.reason, "gap");
    assert.deepEqual([name, linesOf(bytes)], ["edited-node.txt", expected]);
  });

  test("keeps the numbers of connections, and adds no times", async () => {
    const lines = [2, 0, 1].map((conn) => ({ ...bmq.decode(put("a"))[0], conn, dir: "c2s" }));
    const cases = [
      [encode(lines), `${MESSAGE}/queueId`, (line) => (line.message.messages[0].queueId = 7)],
      [data("everyday/follow-stream.txt"), "/message/control/clientIdentity/sessionId", (line) => (line.message.control.clientIdentity.sessionId = 7)],
    ];
    for (const [input, pointer, change] of cases) {
      await openFrame("input", input);
      await edit(pointer, "7");
      const expected = linesOf(input);
      change(expected[0]);
      // An edit can change the length of its frame.
      const told = ({ conn, dir, time, type, message }) => ({ conn, dir, time, type, message });
      assert.deepEqual(linesOf((await save()).bytes).map(told), expected.map(told));
    }
  });

  test("writes nothing of other programs, and says that the file has credentials", async () => {
    const mixed = data("pcap/mixed-traffic.pcap");
    for (const [frame, pointer] of [[0, "/message/control/clientIdentity/sessionId"], [2, "/request_id"]]) {
      await openFrame("mixed.pcap", mixed, frame);
      await edit(pointer, "7");
      const { bytes } = await save();
      for (const other of ["HTTP/1.1", Buffer.from([192, 0, 2, 80])]) assert.ok(mixed.includes(other) && !bytes.includes(other));
      assert.deepEqual(linesOf(bytes).map(({ conn }) => conn), linesOf(mixed).map(({ conn }) => conn));
      assert.match(await page.textContent("#status"), /credentials/);
    }
  });

  test("has the edit in both copies of a connection, as the page says", async () => {
    await openFrame("node.pcap", data("nat/node.pcap"));
    await edit("/request_id", "77");
    await shows("#changes", /frame 2, request_id \d+ → 77/);
    await page.waitForSelector("#frame-1.edited");
    assert.deepEqual(linesOf((await save()).bytes).slice(0, 2).map((line) => line.request_id), [77, 77]);
    await choose(1);
    await page.click("#revert");
    await page.waitForSelector("#frame-0:not(.edited)");
    assert.ok(await page.isHidden("#save"));
  });

  test("has the edit in a copy that starts late", async () => {
    // The two recordings have the same link layer, so the packets of one can follow those of the other.
    const input = Buffer.concat([data("nat/broker.pcap"), data("nat/late.pcap").subarray(24)]);
    await openFrame("late.pcap", input);
    await page.click("#frame-0");
    await page.keyboard.press("End");
    await choose(linesOf(input).findLastIndex(({ type }) => type === "Enqueue"));
    await edit("/request_id", "7777");
    await shows("#changes", /frame \d+, request_id \d+ → 7777/);
    await shots("late-copy");
    assert.equal(linesOf((await save()).bytes).filter((line) => line.request_id === 7777).length, 2);
  });

  test("keeps the flags and the window of a segment", async () => {
    // The flags URG, ACK and PSH, and a window of 0, instead of those that `encode` writes.
    const [written, special] = ["5010ffff0000", "503800000000"];
    for (const line of [bmq.decode(put("a"))[0], mx.decode(event("E"))[0]]) {
      const input = Buffer.from(hex(encode([{ ...line, conn: 0, dir: "c2s" }])).replaceAll(written, special), "hex");
      await openFrame("window.pcapng", input);
      await edit(line.protocol === "mx" ? "/message/event" : `${MESSAGE}/queueId`, "7");
      const saved = hex((await save()).bytes);
      assert.ok(saved.includes(special) && !saved.includes(written));
    }
  });

  test("names the result of several files after the first", async () => {
    await drop(page, ["a.pcap", FLOW], ["b.pcap", data("bmq/broker/idle.pcap")]);
    await choose(0);
    await edit("/message/control/clientIdentity/sessionId", "7");
    assert.equal((await save()).name, "edited-a.pcapng");
  });

  test("does not depend on a file that has changed since the first edit", async () => {
    const path = join(folder, "again.bin");
    writeFileSync(path, put("a"));
    await read(page, () => page.setInputFiles("#picker", path));
    await choose(0);
    await edit(`${MESSAGE}/queueId`, "7");
    await page.waitForSelector("#edited");
    rmSync(path);
    assert.deepEqual((await save()).bytes, put("a", { queueId: 7 }));
  });

  test("refuses an edit if the file is gone before it", async () => {
    const path = join(folder, "gone.bin");
    writeFileSync(path, put("a"));
    await read(page, () => page.setInputFiles("#picker", path));
    await choose(0);
    rmSync(path);
    await edit(`${MESSAGE}/queueId`, "7");
    await shows("#edit-error", "cannot read gone.bin again");
  });

  test("lets the next file open without a question, until there is another edit", async () => {
    await openFrame("a.bin", put("a"));
    await edit(`${MESSAGE}/queueId`, "7");
    await save();
    await openFrame("b.bin", put("b"));
    await edit(`${MESSAGE}/queueId`, "7");
    await save();
    await edit(`${MESSAGE}/queueId`, "8");
    await shows(row(`${MESSAGE}/queueId`), "8");
    await page.setInputFiles("#picker", { name: "c.bin", mimeType: "application/octet-stream", buffer: put("c") });
    await page.waitForSelector("#discard-dialog[open]");
  });
});

describe("an edit", () => {
  test("of a computed member is refused with the reason", async () => {
    // Our zlib writes other bytes than the one that has compressed this recording.
    const stream = data("bmq/node/node-zlib.c2b.bin");
    const frame = linesOf(stream).findIndex(({ message }) => message.messages?.[0].compression === "ZLIB");
    for (const [bytes, at, member] of [[stream, frame, "crc32c/value"], [put("a"), 0, "crc32c/value"], [put("a"), 0, "schemaId"]]) {
      await openFrame("put.bin", bytes, at);
      await edit(`${MESSAGE}/${member}`, "5");
      await shows("#edit-error", new RegExp(`${member} is ignored: .`.replace("/", ".")));
      assert.ok((await page.isHidden("#edited")) && (await page.isHidden("#save")), member);
    }
  });

  test("of a queue id keeps the rest of a batch, and a wrong checksum", async () => {
    const batch = linesOf(data("cluster/cluster-fsm.pcap"))[113];
    for (const input of [Buffer.from(batch.raw, "hex"), put("a", { crc32c: 7 })]) {
      await openFrame("batch.bin", input);
      await edit(`${MESSAGE}/queueId`, "77");
      const { message } = linesOf(input)[0];
      message.messages[0].queueId = 77;
      assert.deepEqual(linesOf((await save()).bytes)[0].message, message);
      assert.ok(await page.isHidden("#changes"));
    }
  });

  test("lists the other values that it has changed, until it is undone", async () => {
    await openFrame("crc.bin", Buffer.concat([put("a", { crc32c: 7 }), put("b")]));
    await edit(`${MESSAGE}/payload`, "one");
    await shows("#changes", 'message.messages[0].crc32c.scope "mismatch" → "unpadded"');
    await edit(`${MESSAGE}/payload`, "another");
    await shows("#changes", "length 48 → 52");
    await shows("#changes", /crc32c.value 7 → \d+/);
    await shots("changes");
    const [field, tree] = await Promise.all([row(`${MESSAGE}/payload`), "#tree"].map((one) => page.locator(one).boundingBox()));
    assert.ok(field.y + field.height <= tree.y + tree.height + 1, "the edited field stays in view");
    await choose(1);
    assert.ok(await page.isHidden("#changes"));
    await choose(0);
    await shows("#changes", "mismatch");
    await page.click("#revert");
    await page.waitForSelector("#changes", { state: "hidden" });

    await openFrame("event.bin", event("E"));
    await edit("/message/event", "EE");
    await shows("#changes", `length ${event("E").length} → ${event("EE").length}`);
    await edit("/message/event", "F");
    await page.waitForSelector("#changes", { state: "hidden" });
  });

  test("that would lose a member which the line does not show is refused", async () => {
    const failure = Buffer.from(linesOf(data("pcap/three-protocols.pcap"))[58].raw, "hex");
    const control = Buffer.from('\0\0\0\x2c\x41\x02\x20\0{"rId":5,"rId":1,"disconnect":{}}\x03\x03\x03');
    for (const [input, pointer] of [[failure, "/message/error/code"], [control, "/message/control/rId"]]) {
      await openFrame("unknown.bin", input);
      await edit(pointer, "2");
      await shows("#edit-error", "that no member shows");
      assert.ok(await page.isHidden("#save"));
    }
  });

  test("that is refused at a click on another frame keeps its error", async () => {
    for (const [frame, pointer] of [[put("a"), `${MESSAGE}/queueId`], [event("E"), "/message/version"]]) {
      await openFrame("two.bin", Buffer.concat([frame, frame]));
      await startEdit(pointer);
      await page.fill("#tree input", "many");
      await choose(1);
      await shows("#edit-error", /^Frame 1 did not take your edit: .*must be an integer/);
      await shots("refused-elsewhere");
      await page.click("#dismiss");
      assert.ok(await page.isHidden("#refusal"));
    }
  });

  test("makes the page say that pairs and counts are those of the input", async () => {
    const label = () => page.$eval("#related", (related) => getComputedStyle(related, "::after").content);
    for (const [input, type, pointer, text] of [[FLOW, "PUT", `${MESSAGE}/guid`, "41".repeat(16)], [data("nat/broker.pcap"), "Handshake", "/request_id", "99"]]) {
      await openFrame("pairs.pcap", input, linesOf(input).findIndex((line) => line.type === type));
      await edit(pointer, text);
      await shows("#saving", "those of the input");
      assert.match(await label(), /in the input/);
      await shots(`pairs-${type}`);
      await page.click("#revert");
      await page.waitForSelector("#saving", { state: "hidden" });
      assert.equal(await label(), "none");
    }
  });

  test("of a text that looks like digits takes text", async () => {
    // These members have text, although others with their names have bytes.
    await openFrame("event.bin", event("E", { body: "61" }));
    await edit("/message/payload/body", "hello");
    assert.deepEqual((await save()).bytes, event("E", { body: "hello" }));
    const property = (value) => put("a", { properties: [{ name: "n", type: "STRING", value }] });
    await openFrame("property.bin", property("61"));
    await edit(`${MESSAGE}/properties/0/value`, "hello");
    assert.deepEqual((await save()).bytes, property("hello"));
  });

  test("next to a hidden credential names the option that allows it", async () => {
    const mechanism = "/message/control/authenticationRequest/mechanism";
    await openFrame("login.pcap", data("bmq/broker/auth-basic.pcap"));
    await edit(mechanism, "OTHER");
    await page.waitForSelector("#edit-error");
    assert.match(await page.textContent("#edit-error"), /“Show secrets” in Options/);
    await page.keyboard.press("Escape");
    await page.click("#options-button");
    await read(page, () => page.check("#secrets"));
    await page.keyboard.press("Escape");
    await choose(0);
    await edit(mechanism, "OTHER");
    await page.waitForSelector("#edited");
  });

  test("keeps a number of 30 digits", async () => {
    const long = "123456789012345678901234567891";
    const frame = (payloadText) => Buffer.from(mx.encode({ type: "EVENT", message: { version: 1, event: "E", payloadText } }));
    await openFrame("long.bin", frame(`{"n":${long}}`));
    await edit("/message/event", "F");
    assert.match(String((await save()).bytes), new RegExp(`"F","payload":{"n":${long}}`));
    for (const typed of [long, `0.${long}`]) {
      await openFrame("short.bin", frame('{"n":1}'));
      await edit("/message/payload/n", typed);
      assert.deepEqual((await save()).bytes, frame(`{"n":${typed}}`));
    }
  });

  test("shows in the list and the filter", async () => {
    await openFrame("flow.pcap", FLOW, 2);
    await setFilter("#filter", "queue = renamed");
    await shows("#shown", "0 of 26 shown");
    await edit("/message/control/openQueue/handleParameters/uri", "bmq://bmq.test.mem.priority/renamed");
    await shows("#shown", /^[1-9]\d* of 26 shown/);
    await shows("#frame-0 .info", "openQueue renamed");
    await shows("#frame-0 .length", /^8\d$/);
    await shots("edited");
    await page.click("#revert");
    await shows("#shown", "0 of 26 shown");

    await openFrame("beat.bin", Buffer.from("000000084b020000", "hex"));
    await edit("/type", "HEARTBEAT_RSP");
    await shows("#frame-0 .type", "HEARTBEAT_RSP");
  });

  test("that is refused keeps its text, next to a short error", async () => {
    await openFrame("put.bin", put("a"));
    await edit(`${MESSAGE}/queueId`, "many");
    await shows("#edit-error", "must be an integer");
    await page.waitForSelector("#tree input:focus");
    assert.equal(await page.inputValue("#tree input"), "many");
    await shots("refused");
    await page.click("#hex-title");
    assert.equal(await page.inputValue("#tree input"), "many");
    await page.fill("#tree input", "7");
    await page.keyboard.press("Enter");
    await page.waitForSelector("#edited");
    assert.ok(await page.isHidden("#edit-error"));
    await save();

    for (const [pointer, text] of [["/type", "NOPE"], ["/message/control/clientIdentity/clientType", "x".repeat(3000)]]) {
      await openFrame("flow.pcap", FLOW);
      await edit(pointer, text);
      await page.waitForSelector("#edit-error");
      assert.ok((await page.textContent("#edit-error")).length <= 200);
      await page.waitForSelector("#tree input:focus");
      await page.keyboard.press("Escape");
      await page.waitForSelector("#tree input", { state: "detached" });
    }
  });
});

describe("a file that is no capture", () => {
  test("must be unpacked first if it is an archive", async () => {
    // The frames of a stream can be found inside its archive.
    const archive = tar("stream.bin", data("bmq/cpp/cpp-props-new.c2b.bin"));
    for (const [name, bytes, kind] of [["a.tar", archive, "tar"], ["a.tar.gz", gzipSync(archive), "tar"], ["a.zip", data("everyday/archive.zip"), "zip"]]) {
      await drop(page, [name, bytes]);
      await shows("#nothing", `the input is a ${kind} archive; unpack it first`);
    }
    await shots("archive");
  });

  test("is named among several", async () => {
    await drop(page, ["flow.pcap", FLOW], ["more.tar.gz", gzipSync(tar("flow.pcap", FLOW))]);
    await shows("#problems li:first-child", "more.tar.gz: the input is a tar archive; unpack it first");
    await shows("#overview-summary", "12 messages");
    await drop(page, ["flow.pcap", FLOW], ["empty.pcap", ""]);
    assert.doesNotMatch(await page.textContent("#problems"), /missing/);
  });

  test("gets its cause, and advice on the protocol only if that can help", async () => {
    const dropFolder = async () => {
      mkdirSync(join(folder, "captures"));
      const session = await page.context().newCDPSession(page);
      const data = { items: [], files: [join(folder, "captures")], dragOperationsMask: 1 };
      for (const type of ["dragEnter", "dragOver", "drop"]) await session.send("Input.dispatchDragEvent", { type, x: 300, y: 300, data });
    };
    const paste = async () => {
      await page.click("#paste");
      await page.fill("#paste-text", "AAAACEsCAAA=");
      await page.click("#paste-go");
    };
    const cases = [
      [() => read(page, dropFolder), "cannot read captures: it is a directory"],
      [() => pick(page, "a.xz", data("everyday/other-compression.pcap.xz")), "compressed with xz; unpack it first"],
      [() => pick(page, "a.png", PNG), /picture|PNG/],
      [() => read(page, paste), "text in an unknown form"],
    ];
    for (const [open, text] of cases) {
      await open();
      await shows("#nothing", text);
      assert.doesNotMatch(await page.textContent("#nothing"), /protocol|empty/, String(text));
    }
    await pick(page, "noise.bin", Buffer.alloc(100, 0xfe));
    await shows("#nothing", "set its protocol");
  });
});

describe("the overview", () => {
  test("lists a gap after many routine notes, and leads to all of those", async () => {
    await drop(page, ["beats.pcapng", heartbeats(600)], ["gap.pcap", data("pcap/gap-across-frames.pcap")]);
    await page.click("#problems li:first-child button");
    await shows("#note-list li:first-child.loss", "were not captured");
    const total = Number.parseInt(await page.textContent("#notes"));
    const listed = (await page.locator("#note-list li").count()) - 1;
    await shots("notes");
    await page.getByRole("button", { name: `Show ${total - listed} more notes` }).click();
    assert.equal(await page.locator("#note-list li").count(), total);
  });

  test("has missing data as its first problem", async () => {
    for (const [bytes, text] of [[FLOW.subarray(0, -20), "the file ends inside"], [data("pcap/gap-across-frames.pcap"), "gap: "]]) {
      await pick(page, "a.pcap", bytes);
      await shows("#problems li:first-child", new RegExp(`^Data is missing or was not read: .*${text}`));
      assert.ok((await page.locator("#problems li").count()) > 1);
    }
  });

  test("counts the stuck consumers after the first five, and lists them", async () => {
    const copy = (conn) => textOf(FLOW).replaceAll('"conn":0', `"conn":${conn}`).replaceAll("4D2C454F", `4D2C454${conn}`).replaceAll('/fl"', `/q${conn}"`);
    const lines = [0, 1, 2, 3, 4, 5, 6].flatMap((conn) => copy(conn).trim().split("\n").map(parse));
    // A later packet shows that the messages are not merely in flight.
    await pick(page, "seven.pcapng", encode([...lines, { ...heartbeat(0), time: "2026-12-25T02:36:00Z" }]));
    const stuck = page.locator(".problem", { hasText: "not confirmed" });
    assert.equal(await stuck.count(), 5);
    await shots("problems");
    await page.getByRole("button", { name: /^Show 2 more .*consumers/ }).click();
    assert.equal(await stuck.count(), 7);
  });

  test("says how many connections a chosen protocol skips", async () => {
    await pick(page, "mixed.pcap", data("pcap/mixed-traffic.pcap"));
    assert.doesNotMatch(await page.textContent("#problems"), /other protocols/);
    await page.click("#options-button");
    await read(page, () => page.selectOption("#protocol", "fila"));
    await pick(page, "three.pcap", data("pcap/three-protocols.pcap"));
    await shows("#problems li:first-child", /skipped \d+ TCP connections of other protocols/);
  });

  test("gives a raw stream no connection", async () => {
    await pick(page, "reject.bin", data("bmq/tolerance/reject-event-13.b2c.bin"));
    await shows("#problems", /deliver(y|ies) rejected: /);
    assert.doesNotMatch(await page.textContent("#overview"), /connection \d/i);
  });

  test("leads to each client, and writes its connection as a filter takes it", async () => {
    await pick(page, "beats.pcapng", heartbeats(1103));
    await page.locator("#clients .more").scrollIntoViewIfNeeded();
    await shots("clients");
    for (const name of ["Show 500 of 903 more clients", "Show 403 more clients"]) await page.getByText(name).click();
    assert.equal(await page.textContent("#clients tbody tr:last-child td"), "1102");
    await page.click("#clients tbody tr:last-child button");
    await shows("#shown", "1 of 1,103 shown");
    assert.equal(await page.inputValue("#filter"), "conn = 1102");
  });
});

describe("the details", () => {
  test("have the time of a delivery", async () => {
    await pick(page, "flow.pcap", FLOW);
    await page.click("#view-messages");
    const { time } = linesOf(FLOW).find(({ type }) => type === "PUSH");
    await shows('#message-facts dt:text("Delivery 1") + dd', time.slice(11, 26));
    await shots("delivery");
  });

  test("lead to all properties of a message", async () => {
    const properties = Array.from({ length: 120 }, (_, at) => ({ name: `p${at}`, type: "INT32", value: at }));
    await pick(page, "put.bin", put("a", { properties }));
    await page.click("#view-messages");
    await page.getByText("Show 20 more properties").click();
    assert.equal(await page.locator("#message-facts dt", { hasText: "properties." }).count(), 120);
  });

  test("lead to all responses to a frame", async () => {
    const guids = [0, 1, 2, 3, 4].map((at) => GUID.slice(0, -1) + at);
    const line = (dir, type, messages) => ({ protocol: "bmq", conn: 0, dir, type, message: { messages } });
    const batch = line("c2s", "PUT", guids.map((guid) => ({ queueId: 1, guid, flags: ["ACK_REQUESTED"], payload: "61" })));
    const acks = guids.map((guid) => line("s2c", "ACK", [{ status: "SUCCESS", correlationId: 0, guid, queueId: 1 }]));
    await openFrame("acks.pcapng", encode([batch, ...acks]));
    await shows("#related select", "4 more");
    await shots("related");
    await page.selectOption("#related select", { label: "answered by 6" });
    await shows("#tree-title", "Frame 6");
  });

  test("name all fields of a byte", async () => {
    await openFrame("put.bin", put("a"));
    await page.click("#hex .row:not([hidden]) #byte-4");
    await shows("#place", /^4 · protocolVersion 1 · type PUT/);
    await page.waitForSelector(`${row("/type")}.selected`);
    await shots("shared-byte");
  });

  test("show the captured bytes of a shortened frame, unless they may be a credential", async () => {
    const frame = put("plain-text".repeat(20));
    const login = mx.encode({ type: "COMMAND", message: { version: 1, command: "AUTH", requestId: "1", payload: { password: "hunter2hunter2" } } });
    const cases = [[printed(frame), false], [frame.subarray(0, 80), false], [Buffer.from(login.subarray(0, -4)), true]];
    for (const [input, isHidden] of cases) {
      await openFrame("short", input);
      await shows("#hex", isHidden ? "**" : "000000");
      assert.equal((await page.textContent("#hex")).includes("**"), isHidden);
    }
    await openFrame("short.txt", printed(frame));
    await shots("shortened");
  });

  test("let Find step through a frame with very many matches", async () => {
    // Comparing each field with each match would take minutes here.
    const messages = Array.from({ length: 5000 }, () => ({ queueId: 1, guid: GUID, payload: "61".repeat(200) }));
    const frame = Buffer.from(bmq.encode({ type: "PUT", message: { messages } }));
    await pick(page, "batch.bin", frame);
    await page.click("#view-frames");
    await page.waitForSelector('body[data-frame="0"]');
    await page.fill("#find", "a");
    const last = frame.lastIndexOf("a");
    for (const [key, byte] of [["Shift+Enter", last], ["Shift+Enter", last - 1], ["Enter", last]]) {
      await page.press("#find", key);
      await shows("#place", new RegExp(`^${byte} · `));
    }
  });

  test("have no text that Find misses", async () => {
    const properties = [{ name: "note", type: "STRING", value: 'say "hi"\n' }];
    const wanted = put("abc", { queueId: 123456, guid: GUID.replace("711", "999"), flags: ["ACK_REQUESTED"], properties });
    const escaped = Buffer.from(mx.encode({ type: "EVENT", message: { version: 1, event: "E", payload: { text: 'say "hi"' } } }));
    const other = Buffer.from(mx.encode({ type: "EVENT", message: { version: 1, event: "E" } }));
    const cases = [
      [[put("x"), wanted], ["123456", GUID.replace("711", "999"), "ACK_REQUESTED", "616263", '"hi"\\u{a}', "style"]],
      [[other, escaped], ['say "hi"']],
    ];
    for (const [frames, texts] of cases) {
      await pick(page, "two.bin", Buffer.concat(frames));
      for (const text of texts) {
        await choose(0);
        await setFilter("#find", text);
        await shows("#tree-title", "Frame 2");
        await shows("#tree .row.selected:not([hidden])", text);
      }
    }
  });
});

describe("a filter", () => {
  test("with a misspelt field gets the error of the command line", async () => {
    await openFrame("flow.pcap", FLOW);
    await setFilter("#filter", 'qeueu = "x"');
    await shows("#filter-error", "unknown field `qeueu`; did you mean `queue`?");
    await page.waitForSelector("#filter:focus");
  });

  test("that is a plain word offers a search for it", async () => {
    await openFrame("flow.pcap", FLOW);
    await setFilter("#filter", "m9");
    await page.waitForSelector("#filter-search:focus");
    await shots("word");
    await page.keyboard.press("Enter");
    await shows("#status", `Found in frame ${linesOf(FLOW).findIndex((line) => stringify(line).includes('"6d39"')) + 1}.`);
    await page.click("#view-messages");
    await page.fill("#message-filter", "m9");
    await page.click("#message-filter-search");
    await shows("#message-shown", "1 of 12 shown");
  });

  test("finds a number in text, so an empty list needs no advice", async () => {
    await openFrame("event.bin", Buffer.from(mx.encode({ type: "EVENT", message: { version: 1, event: "E", payload: { id: "1234" } } })));
    await setFilter("#filter", "payload.id = 1234");
    await shows("#shown", "1 of 1 shown");
    await setFilter("#filter", "payload.id = 1");
    await shows("#frame-none", /^No frame matches the filter\.$/);
    await openFrame("flow.pcap", FLOW);
    assert.ok(await page.isHidden("#frame-none"));
  });
});

describe("the browser", () => {
  test("moves between views with Back and Forward", async () => {
    await pick(page, "flow.pcap", FLOW);
    await page.click('.problem:has-text("not confirmed")');
    await shows("#message-shown", "4 of 12 shown");
    await page.click("#message-frames");
    await page.waitForSelector("#panes");
    for (const [move, view] of [["back", "#message-panes"], ["back", "#overview"], ["forward", "#message-panes"]]) {
      await page.evaluate((move) => history[move](), move);
      await page.waitForSelector(view);
    }
    await shows("#message-shown", "4 of 12 shown");
  });

  test("closes only the options with Esc, and then stops reading", async () => {
    await page.evaluate(() => {
      const part = new Uint8Array(1 << 20);
      for (let at = 0; at < part.length; at += 8) part.set([0, 0, 0, 8, 0x4b, 2, 0, 0], at);
      const dataTransfer = new DataTransfer();
      dataTransfer.items.add(new File(Array(100).fill(part), "large.bin"));
      document.querySelector("main").dispatchEvent(new DragEvent("drop", { dataTransfer, bubbles: true, cancelable: true }));
    });
    await page.click("#options-button");
    await page.keyboard.press("Escape");
    await page.waitForSelector("#options", { state: "hidden" });
    // The worker could have sent one report before it would have stopped.
    for (let reports = 0; reports < 3; reports++) {
      const text = await page.textContent("#status");
      assert.match(text, /^Reading/);
      await page.waitForFunction((text) => document.querySelector("#status").textContent !== text, text);
    }
    await page.keyboard.press("Escape");
    await shows("#status", "stopped after");
  });

  test("says that a sample cannot be loaded", async () => {
    await page.route("**/samples/*.pcap", (route) => route.abort());
    await page.click("#sample-list .sample");
    await shows("#sample-list [role=alert]", "Cannot load this sample");
    await shots("sample-failure");
    await page.unrouteAll();
    // The browser logs the failed request.
    browser.faults.length = 0;
    await read(page, () => page.click("#sample-list .sample"));
  });

  test("returns to the same view after an option that finds no frames", async () => {
    await openFrame("flow.pcap", FLOW, 8);
    await page.click("#options-button");
    await read(page, () => page.selectOption("#protocol", "fila"));
    await page.waitForSelector("#nothing");
    await read(page, () => page.selectOption("#protocol", "auto"));
    assert.ok(await page.isVisible("#panes"));
    await shows("#tree-title", "Frame 9");
  });

  test("keeps the place and the filters when an option changes", async () => {
    await pick(page, "flow.pcap", FLOW);
    await page.click("#view-messages");
    await setFilter("#message-filter", "fate = unconfirmed");
    await shows("#message-shown", "4 of 12 shown");
    await page.click("#message-1");
    await choose(8);
    await page.click(row("/type"));
    await setFilter("#filter", "dir = s2c");
    await shows("#shown", " of 26 shown");
    const shown = await page.textContent("#shown");
    await page.click("#options-button");
    await read(page, () => page.check("#secrets"));
    await page.keyboard.press("Escape");
    await shows("#shown", shown);
    await shows("#tree-title", "Frame 9");
    await shows("#list .row.selected:not([hidden]) .number", "9");
    await page.waitForSelector(`${row("/type")}.selected`);
    await page.click("#view-messages");
    await shows("#message-shown", "4 of 12 shown");
    await page.waitForSelector("#message-1.selected");
  });
});
