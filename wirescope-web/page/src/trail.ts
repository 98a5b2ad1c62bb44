/** Finds a message again, and the frames that decide its fate. This runs in the worker. */

import { parse, toHex, type Capture, type JsonObject, type MessageRow } from "broker-codecs";
import { connection, literal } from "./expression";
import type { MessagePlace } from "./messages";
import { scan } from "./pace";

/** The member of a frame that contains the id of a message. */
const IDS = { bmq: "guid", fila: "message_id", mx: "payload.messageId" };

/** The frames of producers. Their direction may be a wrong guess. */
const SENT = { bmq: "type = PUT", fila: "type = Enqueue", mx: "type = COMMAND" };

/** The number of bytes of a payload that tell messages without an id apart. */
const COMPARED = 1024;

export function placeOf(capture: Capture, index: number, row = capture.message(index)): MessagePlace {
  const { protocol, queue, id, producer, size } = row;
  if (id !== null) return { index, candidates: `id = ${literal(id)}`, identity: JSON.stringify([protocol, queue, id]) };
  const payload = toHex(capture.payload(index)?.subarray(0, COMPARED) ?? []);
  const identity = JSON.stringify([protocol, queue, producer?.conn, producer?.offset, size, payload]);
  return { index, candidates: producer?.offset === undefined ? "not producer exists" : `producer.offset = ${producer.offset}`, identity };
}

/** Returns the present index of a message, or undefined if the present options hide it. */
export async function findMessage(capture: Capture, { index, candidates, identity }: MessagePlace): Promise<number | undefined> {
  const isSame = (at: number) => placeOf(capture, at).identity === identity;
  if (index < capture.messageCount && isSame(index)) return index;
  return (await scan(capture.messageCount, (from, to) => capture.matchingMessages(candidates, from, to).filter(isSame)))[0];
}

/** Returns a filter for the frames with the id of a message, and for those of its requests and responses that lack the id. */
export async function framesOf(capture: Capture, index: number): Promise<string> {
  const row = capture.message(index);
  const { protocol, id, producer } = row;
  const byId = id === null ? [] : [`${IDS[protocol]} = ${literal(id)}`];
  const named = await matching(capture, byId);
  const sent = await matching(capture, producer?.offset === undefined ? [] : [on(producer.conn, `${SENT[protocol]} and .offset = ${producer.offset}`)]);
  const settlements = protocol === "mx" ? await matching(capture, named.flatMap((frame) => settlementOf(capture, frame))) : [];
  const requests = [...sent, ...named, ...settlements];
  const responses =
    protocol === "bmq"
      ? sent.flatMap((put) => acksOf(capture, put, row))
      : await scan(requests.length, (from, to) => requests.slice(from, to).flatMap((frame) => responsesTo(capture, frame)), { part: 1 });
  const known = new Set(named);
  const others = [...new Set([...sent, ...settlements, ...responses])].filter((frame) => !known.has(frame));
  return [...byId, ...byOffsets(capture, others)].join(" or ");
}

/** Returns the frames that satisfy any of the tests. */
async function matching(capture: Capture, tests: string[]): Promise<number[]> {
  if (tests.length === 0) return [];
  const filter = capture.filter(tests.join(" or "));
  try {
    return await scan(capture.length, (from, to) => capture.matches(filter, from, to));
  } finally {
    filter.free();
  }
}

const on = (conn: number | undefined, test: string): string => (conn === undefined ? test : `${connection(conn)} and ${test}`);

/** Returns the test for the ACK or NACK of a MessageX delivery, which names only its tag. */
function settlementOf(capture: Capture, frame: number): string[] {
  const line = capture.line(frame);
  const { event, payload, payloadText } = ("message" in line ? line.message : {}) as JsonObject;
  if (event === undefined) return [];
  const tag = ((typeof payloadText === "string" ? parse(payloadText) : payload) as JsonObject | undefined)?.["deliveryTag"];
  return typeof tag === "string" ? [on(line.conn, `type = COMMAND and payload.deliveryTag = ${literal(tag)}`)] : [];
}

function responsesTo(capture: Capture, request: number): number[] {
  return capture.related(request).flatMap(({ frame, answers }) => (answers ? [] : [frame]));
}

/** Returns the ACK of a message that got no GUID. Other ACKs may answer the other messages of its PUT. */
function acksOf(capture: Capture, put: number, { id, status, producer }: MessageRow): number[] {
  if (id !== null || status === undefined) return [];
  const inTime = capture.related(put).filter(({ latency = 0 }) => Math.abs(latency - (producer?.latency ?? 0)) < 1e-9);
  return [...new Set(inTime.map(({ frame }) => frame))].filter((frame) => capture.lineText(frame).includes(status));
}

/** Returns tests that select exactly these frames, one for each of their streams. */
function byOffsets(capture: Capture, frames: number[]): string[] {
  const streams = new Map<string, string[]>();
  for (const frame of frames.toSorted((a, b) => a - b)) {
    const { conn, dir, offset } = capture.line(frame);
    const stream = on(conn, dir === undefined ? "" : `dir = ${dir} and `);
    const tests = streams.get(stream) ?? [];
    tests.push(`.offset = ${offset}`);
    streams.set(stream, tests);
  }
  return Array.from(streams, ([stream, tests]) => stream + (tests.length > 1 ? `(${tests.join(" or ")})` : tests.join("")));
}
