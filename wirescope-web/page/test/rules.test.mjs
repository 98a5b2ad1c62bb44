// Gives the same files and filters to the program and to the page, and compares their answers.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { gzipSync } from "node:zlib";
import { openPage } from "./harness.mjs";
import { data, drop, PNG, tar } from "./steps.mjs";

const FLOW = data("bmq/broker/flow.pcap");
const named = (name) => [name.replace(/.*\//, ""), data(name)];

/** Each input is a list of files. */
const INPUTS = [
  ...[
    "pcap/three-protocols.pcap", "pcap/gap-across-frames.pcap", "pcap/truncated.pcapng", "pcap/snaplen-128.pcap", "pcap/empty.pcap",
    "everyday/encrypted.pcap", "everyday/through-terminal.pcap", "everyday/stream.bin", "everyday/blazingmq-shortened.txt",
    "everyday/follow-stream.txt", "everyday/utf16.txt", "everyday/base64.txt", "everyday/stream.jsonl", "everyday/archive.zip",
    "everyday/other-compression.pcap.xz", "everyday/control-gzip.pcap.gz",
  ].map((name) => [named(name)]),
  [["a.png", PNG]],
  [["a.tar", tar("flow.pcap", FLOW)]],
  [["a.tar.gz", gzipSync(tar("flow.pcap", FLOW))]],
  [["notes.txt.gz", gzipSync("some text\n")]],
  [["padded.gz", Buffer.concat([gzipSync(FLOW), Buffer.alloc(5000)])]],
  [named("operators/producer.pcap"), named("operators/consumer.pcap")],
  [named("nat/broker.pcap"), named("nat/node.pcap")],
  [named("nat/late.pcap"), named("nat/broker.pcap")],
  [["flow.pcap", FLOW], ["empty.pcap", ""]],
  [["a.pcap", ""], ["b.pcap", ""]],
  [["empty.pcap.gz", gzipSync("")], named("operators/producer.pcap"), named("operators/consumer.pcap")],
  [named("everyday/stream.bin"), ["empty.gz", gzipSync("")]],
  [["flow.pcap", FLOW], named("everyday/archive.zip")],
  [["flow.pcap", FLOW], ["a.png.gz", gzipSync(PNG)]],
  [["flow.pcap", FLOW], ["notes.txt", "some text\n"]],
];

const THREE = [named("pcap/three-protocols.pcap")];

/** Each has a command, its files, and filters. */
const FILTERS = [
  ["decode", THREE, [
    "type = PUT", "type = put or type = Enqueue", "type = PUBLISH", "type = openQueue", 'payload contains "payload"', "queueId = 0 and length > 1KiB",
    'conn = "1"', "latency > 1ms", 'qeueu = "x"', "type = PUSJ", "fate = unconfirmed", "dir = up", "not answers exists", "length >", "orders",
    'payload matches "("', "routingKey = order.paid",
    "file = three-protocols.pcap", "file = other.pcap",
  ]],
  ["messages", THREE, ["fate = confirmed", 'payload contains "payload"', "size > 10", "fate = lost", "fate = confirmed by 1", 'qeueu = "x"', "orders"]],
  ["decode", [named("operators/producer.pcap"), named("operators/consumer.pcap")], ["file = producer.pcap", "file starts with con and type = PUSH"]],
  [
    "decode",
    [["empty.pcap", ""], named("mx/live/tour.pcap"), named("pcap/gap-across-frames.pcap"), ["cut.pcap", data("pcap/three-protocols.pcap").subarray(0, 9000)]],
    ["file = tour.pcap", "file = gap-across-frames.pcap and error exists", "file = cut.pcap", "file = empty.pcap"],
  ],
  ["decode", [["empty.pcap", ""], named("everyday/stream.bin")], ["file = stream.bin"]],
];

const folder = mkdtempSync(join(tmpdir(), "wirescope-rules-"));
let browser;
let page;

before(async () => {
  browser = await openPage({ path: "" });
  page = browser.page;
  await page.waitForSelector("#sample-list .sample");
});

after(async () => {
  await browser?.close();
  rmSync(folder, { recursive: true });
});

/** Runs the program with the option that the page has by default. Returns the number of rows, and what it says about them. */
function run(command, files, ...args) {
  for (const [name, bytes] of files) writeFileSync(join(folder, name), bytes);
  const all = [command, "--json", "--resync", ...args, ...files.map(([name]) => name)];
  const { status, stdout, stderr } = spawnSync(process.env.WIRESCOPE, all, { cwd: folder, encoding: "utf8", maxBuffer: 1 << 30 });
  return { status, rows: stdout.split("\n").length - 1, stderr };
}

for (const files of INPUTS) {
  test(files.map(([name]) => name).join(" and "), async () => {
    const { status, rows, stderr } = run("decode", files);
    await drop(page, ...files);
    assert.equal(Number(await page.getAttribute("#list", "aria-rowcount")), rows);
    await page.click("#notes");
    const notes = await page.locator("#note-list li").allTextContents();
    const losses = await page.locator("#note-list .loss").count();
    await page.keyboard.press("Escape");
    const refusal = /cannot detect the protocol of (.*?): (.*?)(; set it with --protocol.*)?$/m.exec(stderr);
    assert.equal(status === 2, refusal !== null, stderr);
    if (refusal !== null) assert.ok(notes.includes(files.length > 1 ? `${refusal[1]}: ${refusal[2]}` : refusal[2]), `${stderr}\n${notes}`);
    // Each has its own words for its option.
    if (rows === 0) assert.equal(/set its protocol/.test(await page.textContent("#nothing")), refusal?.[3] !== undefined, stderr);
    for (const [name] of files) {
      for (const line of stderr.split("\n").filter((line) => line.startsWith(`wirescope: ${name}: `))) {
        assert.ok(notes.some((note) => note.endsWith(line.slice(`wirescope: ${name}: `.length))), `${line}\n${notes}`);
      }
    }
    if (rows > 0 && status !== 0) assert.ok(losses > 0, `status ${status} without a problem: ${stderr}`);
    if (rows > 0 && status === 0) assert.doesNotMatch(await page.textContent("#problems"), /Data is missing/, stderr);
  });
}

for (const [command, files, filters] of FILTERS) {
  const [view, prefix] = command === "decode" ? ["frames", "#"] : ["messages", "#message-"];
  test(`filters for the ${view} of ${files.map(([name]) => name).join(" and ")}`, async () => {
    await drop(page, ...files);
    await page.click(`#view-${view}`);
    const ids = [`${prefix}shown`, `${prefix}filter-error`];
    for (const filter of filters) {
      const { status, rows, stderr } = run(command, files, "--quiet", "--where", filter);
      // This waits for the answer to this filter, and not to the one before it.
      const [shown, error] = await page.evaluate(
        ([box, filter, ids]) => new Promise((resolve) => {
          const elements = ids.map((id) => document.querySelector(id));
          for (const element of elements) element.textContent = "";
          const texts = () => elements.map(({ textContent }) => textContent);
          const observer = new MutationObserver(() => {
            if (!texts()[0].endsWith("shown") && texts()[1] === "") return;
            observer.disconnect();
            resolve(texts());
          });
          for (const element of elements) observer.observe(element, { childList: true });
          Object.assign(document.querySelector(box), { value: filter }).form.requestSubmit();
        }),
        [`${prefix}filter`, filter, ids],
      );
      if (status === 2) assert.equal(`wirescope: --where: ${error}\n`, stderr, filter);
      else assert.deepEqual([error, Number.parseInt(shown)], ["", rows], filter);
    }
    assert.deepEqual([browser.strays, browser.faults], [[], []]);
  });
}
