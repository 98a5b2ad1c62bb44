/** Describes messages for people. This runs in the worker, so that long payloads stay there. */

import { toHex, type Capture, type DeliveryRow, type Json, type MessageRow, type Party } from "broker-codecs";
import type { Fact, MessageDetail } from "./messages";
import { count, duration, plain, queueName, shorten, verdict } from "./text";
import { placeOf } from "./trail";

/** The maximum number of characters of a cell, and of a fact. */
const CELL = 160;
const FACT = 2000;

/** The maximum number of characters of a payload that are shown, and of bytes of a binary one. */
const READABLE = 200_000;
const DUMPED = 1 << 15;

/** The outcomes that a row names first, and the maximum number of deliveries that it names. */
const TROUBLES = ["unconfirmed", "rejected"];
const NAMED = 3;

const EXTENSIONS = { json: "json", text: "txt", binary: "bin" };

/** Returns the cells of a message in the list. */
export function cellsOf(capture: Capture, index: number): string[] {
  const row = capture.message(index);
  const start = new TextDecoder().decode(capture.payload(index)?.subarray(0, 4 * CELL));
  const payload = row.payloadFormat === "binary" ? count(row.size ?? 0, "byte", "bytes") : start.replace(/\s*\n\s*/g, " ");
  const fate = verdict(row.fate, row.confirmations);
  const cells = [row.time?.slice(11, 26), row.queue === null ? queueOf(row) : queueName(row), row.id, row.status, fate, deliveriesOf(row), payload];
  return cells.map((cell) => plain(shorten(cell ?? "–", CELL)));
}

/** Describes the deliveries that a problem may count, or else the one that explains the fate, and counts the others. */
function deliveriesOf({ deliveries, fate }: MessageRow): string | undefined {
  const troubled = TROUBLES.flatMap((trouble) => deliveries.filter(({ outcome }) => outcome === trouble).reverse());
  const decisive = deliveries.findLast(({ outcome }) => outcome === (fate === "confirmed_so_far" ? "confirmed" : fate)) ?? deliveries.at(-1);
  if (decisive === undefined) return undefined;
  const named = troubled.length > 0 ? troubled.slice(0, NAMED) : [decisive];
  const texts = named.map((one) => `${one.conn === undefined ? "" : `conn ${one.conn} `}${outcome(one)}`);
  if (deliveries.length > named.length) texts.push(`and ${deliveries.length - named.length} more`);
  return texts.join(", ");
}

/** Returns the name of the queue in the program's tables. A MessageX message without a known queue has its exchange. */
function queueOf(row: MessageRow & { queueLabel?: string }): string | undefined {
  return row.queue ?? row.queueLabel ?? (row.exchange === undefined ? undefined : `exchange ${row.exchange}`);
}

export function detailOf(capture: Capture, index: number): MessageDetail {
  const row = capture.message(index);
  const answered = row.producer?.latency === undefined ? "" : ` after ${duration(row.producer.latency)}`;
  const facts = factsOf([
    ["Fate", verdict(row.fate, row.confirmations)],
    ["Confirmations", row.confirmations ? `at least ${row.confirmations}` : undefined],
    ["Queue", queueOf(row)],
    ["Exchange", row.exchange],
    ["Routing key", row.routingKey],
    ["ID", row.id],
    ["Producer", row.producer && party(row.producer)],
    ["Status", row.status && row.status + answered],
  ]);
  const deliveries = factsOf(row.deliveries.map((one, at) => [`Delivery ${at + 1}`, `${party(one)}: ${outcome(one)}`]));
  const properties = factsOf(Object.entries(row.properties ?? {}).map(([name, value]) => [`properties.${name}`, valueOf(value)]));
  const key = { id: row.id, size: row.size, payload: toHex(capture.payload(index)?.subarray(0, DUMPED) ?? new Uint8Array()) };
  const hasFrames = row.id !== null || row.producer?.offset !== undefined;
  return { facts, deliveries, properties, hasFrames, place: placeOf(capture, index, row), key, payload: payloadOf(capture, index, row) };
}

/** Returns the facts that have a value, as text that is safe to show. */
function factsOf(all: [name: string, value: string | null | undefined][]): Fact[] {
  return all.flatMap(([name, value]): Fact[] => (value ? [[plain(shorten(name, CELL)), plain(shorten(value, FACT))]] : []));
}

function valueOf(value: Json): string {
  return typeof value === "bigint" ? String(value) : JSON.stringify(value);
}

/** Names the client that sent or got a message, and the time when it did. */
function party({ conn, process, address, time }: Party): string {
  const name = [conn === undefined ? "client" : `connection ${conn}`, process, address].filter(Boolean).join(", ");
  return time === undefined ? name : `${name}, at ${time.slice(11, 26)} UTC`;
}

/** Describes how a delivery ended. */
function outcome({ app, outcome, latency }: DeliveryRow): string {
  return [app, outcome, latency !== undefined && `after ${duration(latency)}`].filter(Boolean).join(" ");
}

function payloadOf(capture: Capture, index: number, { size, payloadFormat }: MessageRow): MessageDetail["payload"] {
  if (size === undefined || payloadFormat === undefined) return undefined;
  const isBinary = payloadFormat === "binary";
  const text = isBinary ? dump(capture.payload(index)?.subarray(0, DUMPED)) : (capture.readablePayload(index) ?? "");
  const isWhole = isBinary ? size <= DUMPED : text.length <= READABLE;
  const format = payloadFormat === "json" ? "JSON" : payloadFormat;
  return {
    title: `Payload: ${count(size, "byte", "bytes")}, ${format}${isWhole ? "" : "; only the start is shown, but all of it is saved"}`,
    text: text.slice(0, READABLE),
    extension: EXTENSIONS[payloadFormat],
  };
}

/** Returns rows of hexadecimal digits with their ASCII text, because binary formats often contain names. */
function dump(bytes: Uint8Array = new Uint8Array()): string {
  const rows = [];
  for (let at = 0; at < bytes.length; at += 16) {
    const row = bytes.subarray(at, at + 16);
    const text = String.fromCharCode(...row).replace(/[^ -~]/g, ".");
    rows.push(`${at.toString(16).padStart(4, "0")}  ${toHex(row).replace(/../g, "$& ").padEnd(48)} ${text}`);
  }
  return rows.join("\n");
}
