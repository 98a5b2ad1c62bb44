// A program of a strict TypeScript user. It is compiled with and without the types of browsers, and run.

import { load as loadInspector } from "broker-codecs";
import { load as loadBmq, type Frame } from "broker-codecs/bmq";
import { load as loadFila } from "broker-codecs/fila";
import { load as loadMx } from "broker-codecs/mx";

const [inspector, bmq, fila, mx] = await Promise.all([loadInspector(), loadBmq(), loadFila(), loadMx()]);
const payload = Uint8Array.of(1, 2, 3);

/** Decoded frames can be encoded again, and their messages confirmed. */
function answer(frame: Frame): Uint8Array {
  if (frame.type === "malformed") throw new Error(frame.error.text);
  if (frame.type === "PUSH") return bmq.encode({ type: "CONFIRM", messages: frame.messages });
  return bmq.encode(frame);
}

const [confirm] = bmq.decoder().feed(bmq.encode({ type: "PUSH", messages: [{ queueId: 1, payload }] })).map(answer);
const enqueue = fila.encode({ type: "Enqueue", request_id: 1, messages: [{ queue: "orders", headers: { a: "b" }, payload }] });
const heartbeat = mx.encode({ type: "COMMAND", command: "HEARTBEAT", requestId: "1", payload: {} });

export const seen: unknown[] = [inspector.bmq.decode(confirm ?? payload)[0]?.type];
for (const frame of fila.decoder({ layout: "deployed" }).feed(enqueue)) {
  if (frame.type === "Enqueue") seen.push(frame.messages[0]?.queue.toUpperCase());
  if (frame.type !== "malformed") fila.encode(frame);
}
for (const frame of mx.decoder().feed(heartbeat)) {
  if (frame.type === "COMMAND") seen.push(frame.command);
  if (frame.type !== "malformed") mx.encode(frame);
}

export function wrong(): void {
  // @ts-expect-error: a payload is bytes
  bmq.encode({ type: "PUT", messages: [{ queueId: 1, payload: "text" }] });
  // @ts-expect-error: the member is `uri`
  bmq.encode({ type: "CONTROL", control: { rId: 1, openQueue: { handleParameters: { url: "bmq://a/b" } } } });
  // @ts-expect-error: the deployed layout has no such message
  fila.encode({ type: "Credit", request_id: 1, additional_credit: 1 });
  // @ts-expect-error: a command has a request id
  mx.encode({ type: "COMMAND", command: "ACK", payload: {} });
}
