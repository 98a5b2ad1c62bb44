// What a user does on the fresh page, and small frames to do it with.

import { readFileSync } from "node:fs";
import { load } from "broker-codecs";
import { drawn, page, select, shows } from "./fresh.mjs";
import { pick } from "./harness.mjs";

const { bmq, fila, mx } = await load();

export const GUID = "40000000000000711162E23AD5B4A14A";
export const MESSAGE = "/message/messages/0";

export const hex = (bytes) => Buffer.from(bytes).toString("hex");
export const row = (pointer) => `#tree .row:not([hidden])[data-pointer="${pointer}"]`;
export const put = (text, more = {}) =>
  Buffer.from(bmq.encode({ type: "PUT", message: { messages: [{ queueId: 1, guid: GUID, payload: hex(text), ...more }] } }));
export const event = (name, payload = {}) => Buffer.from(mx.encode({ type: "EVENT", message: { version: 1, event: name, payload } }));
export const enqueue = (text, headers = []) =>
  Buffer.from(fila.encode({ type: "Enqueue", layout: "deployed", request_id: 1, message: { messages: [{ queue: "q", headers, payload: hex(text) }] } }));

/** Opens a file, and selects a frame. */
export async function openFrame(name, bytes, frame = 0) {
  await pick(page, name, bytes);
  await choose(frame);
}

export async function choose(frame) {
  await page.click("#view-frames");
  // The frame may be shown already. Its click shows it again, at any time during the next steps.
  await page.evaluate(() => delete document.body.dataset.frame);
  await page.click(`#frame-${frame}`);
  await page.waitForSelector(`body[data-frame="${frame}"]`);
  await drawn();
  await page.press("#tree", "*");
}

export async function startEdit(pointer) {
  await select(pointer);
  await page.keyboard.press("e");
}

export async function edit(pointer, text) {
  await startEdit(pointer);
  await page.fill("#tree input", text);
  await page.keyboard.press("Enter");
}

export async function save() {
  const [download] = await Promise.all([page.waitForEvent("download"), page.click("#save")]);
  await shows("#status", "Saved.");
  return { name: download.suggestedFilename(), bytes: readFileSync(await download.path()) };
}

export async function setFilter(box, text) {
  await page.fill(box, text);
  await page.press(box, "Enter");
}

/** Opens a file, and waits for the details of its first message. */
export async function openMessages(name, bytes) {
  await pick(page, name, bytes);
  await page.click("#view-messages");
  await page.waitForSelector("#message-detail");
}

/** Keeps all requests to the worker back, or those with a name, as a long capture would. Returns a function that sends them. */
export async function holdWorker(name) {
  await page.evaluate((name) => {
    const { postMessage } = Worker.prototype;
    const held = [];
    Worker.prototype.postMessage = function (request) {
      if (name === undefined || request.name === name) held.push([this, request]);
      else postMessage.call(this, request);
    };
    window.release = () => {
      Worker.prototype.postMessage = postMessage;
      for (const [worker, request] of held) worker.postMessage(request);
    };
  }, name);
  return () => page.evaluate(() => window.release());
}
