// The single codecs and their example in a real browser.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, test } from "node:test";
import { fileURLToPath } from "node:url";
import { load } from "broker-codecs/bmq";
import { openPage } from "../../../page/test/harness.mjs";
import { decode, plain } from "../entries/compare.mjs";
import { streams } from "../entries/streams.mjs";

const folder = new URL("../..", import.meta.url);
const EXAMPLE = "examples/websocket.html";
const { page, strays, faults, close } = await openPage({ folder: fileURLToPath(folder), path: EXAMPLE });
after(close);

/** Returns the frames of each stream, and their bytes when encoded again. Runs in Node and in the browser. */
async function results({ entry, helpers, cases }) {
  const codec = await (await import(entry)).load();
  const { decode, plain } = await import(helpers);
  const encoded = (frame, options) => {
    try {
      return codec.encode(frame, options);
    } catch (error) {
      return error.message;
    }
  };
  return cases.map(({ base64, options }) => {
    const bytes = Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
    const frames = decode(codec, bytes, options, (index) => 1 + ((index * 7919) % 1500));
    return JSON.stringify(plain(frames.map((frame) => [frame, encoded(frame, options)])));
  });
}

// Other tests compare the results in Node with the inspector's lines.
for (const protocol of ["bmq", "fila", "mx"]) {
  test(`${protocol}: the fixtures give the same results as in Node`, async () => {
    const cases = streams
      .filter((stream) => stream.protocol === protocol && stream.bytes.length < 100_000 && !stream.bytes.includes("[".repeat(500)))
      .map(({ bytes, options }) => ({ base64: bytes.toString("base64"), options }));
    assert.ok(cases.length > 50);
    const source = readFileSync(new URL("../entries/compare.mjs", import.meta.url), "utf8");
    const helpers = `data:text/javascript,${encodeURIComponent(source)}`;
    const entry = new URL(`../dist/${protocol}/index.js`, page.url()).href;
    const inNode = await results({ entry: `broker-codecs/${protocol}`, helpers, cases });
    assert.deepEqual(await page.evaluate(results, { entry, helpers, cases }), inNode);
  });
}

test("the example shows the messages of a WebSocket, and answers heartbeats", async () => {
  assert.ok(readFileSync(new URL(EXAMPLE, folder), "utf8").split("\n").length < 60);
  const bmq = await load();
  const messages = ["hello", "<b>text</b>"].map((text) => ({ queueId: 3, payload: Buffer.from(text) }));
  const stream = Buffer.concat([bmq.encode({ type: "PUSH", messages }), bmq.encode({ type: "HEARTBEAT_REQ" })]);
  const answers = [];
  // The test is the gateway; the browser opens no connection.
  const gateway = new URL("gateway", page.url().replace("http:", "ws:")).href;
  await page.routeWebSocket(gateway, (socket) => {
    socket.onMessage((answer) => {
      answers.push(...decode(bmq, answer));
      socket.close();
    });
    for (let at = 0; at < stream.length; at += 7) socket.send(stream.subarray(at, at + 7));
  });
  await page.reload();
  await page.fill("input", gateway);
  await page.click("button");
  await page.getByText("closed").waitFor();
  assert.deepEqual(await page.locator("li").allTextContents(), ["queue 3: hello", "queue 3: <b>text</b>", "closed"]);
  assert.deepEqual(plain(answers), [{ type: "HEARTBEAT_RSP" }]);
  assert.deepEqual([strays, faults], [[], []]);
});
