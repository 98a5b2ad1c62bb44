/** Makes events from the tape. The crate `web-bmq` writes the words in the same order. */

import { Members, type Shape } from "../convert.js";
import type { Enum } from "../direct/enum.js";
import { END, FAULT, ITEM, type Tape } from "../direct/tape.js";
import type { Malformed } from "../direct/types.js";
import { AckStatus, Compression, Encoding, EventType, PropertyType, PushFlag, PutFlag } from "../generated/bmq-enums.js";
import { AUTHENTICATION, CONTROL } from "../generated/bmq-shapes.js";
import { fromHex, parse } from "../json.js";
import * as rda from "./rda.js";
import type { Ack, Confirm, Frame, Property, Put, Subscription } from "./types.js";

/** Appends an event, and then its malformed messages. */
export function readEvent(tape: Tape, frames: Frame[]): void {
  const type = EventType.nameOf(tape.next());
  switch (type) {
    case "PUSH":
      return batch(type, tape, frames, push);
    case "PUT":
      return batch(type, tape, frames, put);
    case "ACK":
      return batch(type, tape, frames, ack);
    case "CONFIRM":
    case "REJECT":
      return batch(type, tape, frames, confirm);
    case "CONTROL":
    case "AUTHENTICATION": {
      const encoding = Encoding.nameOf(tape.next());
      const control = revive(parse(tape.text()), type === "CONTROL" ? CONTROL : AUTHENTICATION);
      frames.push({ type, encoding, control } as Frame);
      return;
    }
    case "HEARTBEAT_REQ":
    case "HEARTBEAT_RSP":
      frames.push({ type });
      return;
    default:
      frames.push({ type, body: tape.bytes() } as Frame);
  }
}

function batch(type: string, tape: Tape, frames: Frame[], read: (tape: Tape) => unknown): void {
  const messages: unknown[] = [];
  frames.push({ type, messages } as Frame);
  for (let tag = tape.next(); tag !== END; tag = tape.next()) {
    if (tag === FAULT) frames.push(malformed(type, tape));
    else messages.push(read(tape));
  }
}

/** Reads the fault of a PUT or PUSH message, and its ids. */
function malformed(type: string, tape: Tape): Malformed {
  const frame = tape.malformed();
  if (tape.next() === END) return frame;
  frame.queueId = tape.next();
  frame.guid = guid(tape);
  const correlationId = tape.next();
  if (type === "PUT" && correlationId !== 0) frame.correlationId = correlationId;
  return frame;
}

/** Returns the list of flags for each value of their four bits. Messages share these lists. */
function flagLists(flags: Enum): (readonly (string | number)[])[] {
  return Array.from({ length: 16 }, (_, bits) => {
    const set = [1, 2, 4, 8].filter((bit) => bits & bit).map((bit) => flags.nameOf(bit));
    const unnamed = set.reduce<number>((sum, flag) => (typeof flag === "number" ? sum + flag : sum), 0);
    return Object.freeze([...set.filter((flag) => typeof flag === "string"), ...(unnamed === 0 ? [] : [unnamed])]);
  });
}

const PUSH_FLAGS = flagLists(PushFlag);
const PUT_FLAGS = flagLists(PutFlag);

function push(tape: Tape): Put {
  return message(tape, PUSH_FLAGS);
}

function put(tape: Tape): Put {
  const result = message(tape, PUT_FLAGS);
  const correlationId = tape.next();
  if (correlationId !== 0) result.correlationId = correlationId;
  return result;
}

function message(tape: Tape, flags: unknown[]): Put {
  const result = {
    queueId: tape.next(),
    guid: guid(tape),
    flags: flags[tape.next()],
    compression: Compression.nameOf(tape.next()),
    schemaId: tape.next(),
    payload: tape.bytes(),
    properties: [] as Property[],
    subscriptions: [] as Subscription[],
  } as Put;
  while (tape.next() !== END) result.properties.push(property(tape));
  for (let tag = tape.next(); tag !== END; tag = tape.next()) {
    if (tag !== ITEM) result.groupId = tape.anyText();
    // `push` would reserve room for 17 items, and there is usually one.
    else if (result.subscriptions.length === 0) result.subscriptions = [subscription(tape)];
    else result.subscriptions.push(subscription(tape));
  }
  return result;
}

function property(tape: Tape): Property {
  const name = tape.anyText();
  const type = PropertyType.nameOf(tape.next());
  if (type === "STRING") return { name, type, value: tape.anyText() };
  if (type === "BINARY") return { name, type, value: tape.bytes() };
  const number = tape.signed();
  return { name, type, value: type === "BOOL" ? number !== 0 : number } as Property;
}

function subscription(tape: Tape): Subscription {
  const id = tape.next();
  const form = tape.next();
  const counter = tape.next();
  if (form === rda.ABSENT) return { id };
  return { id, rda: form === rda.UNLIMITED ? "unlimited" : { counter, potentiallyPoisonous: form === rda.POISONOUS } };
}

function ack(tape: Tape): Ack {
  return { queueId: tape.next(), guid: guid(tape), status: AckStatus.nameOf(tape.next()), correlationId: tape.next() } as Ack;
}

function confirm(tape: Tape): Confirm {
  return { queueId: tape.next(), guid: guid(tape), subQueueId: tape.next() };
}

const DIGITS = Uint8Array.from("0123456789ABCDEF", (digit) => digit.charCodeAt(0));
const x = (word: number, shift: number): number => DIGITS[(word >>> shift) & 15] as number;

/** One call with all characters is several times as fast as joining parts. */
function guid(tape: Tape): string {
  const a = tape.next();
  const b = tape.next();
  const c = tape.next();
  const d = tape.next();
  return String.fromCharCode(
    x(a, 28), x(a, 24), x(a, 20), x(a, 16), x(a, 12), x(a, 8), x(a, 4), x(a, 0),
    x(b, 28), x(b, 24), x(b, 20), x(b, 16), x(b, 12), x(b, 8), x(b, 4), x(b, 0),
    x(c, 28), x(c, 24), x(c, 20), x(c, 16), x(c, 12), x(c, 8), x(c, 4), x(c, 0),
    x(d, 28), x(d, 24), x(d, 20), x(d, 16), x(d, 12), x(d, 8), x(d, 4), x(d, 0),
  );
}

/** Replaces the hexadecimal text in a control message by bytes, and adds the empty lists that JSON omits. */
function revive(value: unknown, shape: Shape): unknown {
  if (Array.isArray(shape)) return ((value ?? []) as unknown[]).map((item) => revive(item, shape[0]));
  if (value === undefined) return value;
  if (shape === "bytes") return fromHex(value as string);
  if (shape === "anyText" && typeof value !== "string") return fromHex((value as { hex: string }).hex);
  if (!(shape instanceof Members)) return value;
  const object = value as Record<string, unknown>;
  for (const [name, member] of shape.shapes) {
    const revived = revive(object[name], member);
    if (revived !== undefined) object[name] = revived;
  }
  return object;
}
