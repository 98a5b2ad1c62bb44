/** Converts values to JSON by the type of their member. */

import { bytesIn, isBytes, kindOf, textOf } from "./bytes.js";
import { isRawJson, jsonOf, stringify, toHex } from "./json.js";
import { enter, isRecord, MemberError, Names, within, wrongType, type Parent, type Step } from "./members.js";

/**
 * The type of a member. `anyText` need not be UTF-8, and `scalar` is an integer, a boolean or a name. `payload` is
 * the JSON of a MessageX payload. An array contains the shape of the items. A function chooses the shape by the value.
 */
export type Shape =
  | "scalar"
  | "float"
  | "text"
  | "anyText"
  | "bytes"
  | "guid"
  | "uuid"
  | "json"
  | "payload"
  | readonly [Shape]
  | Members
  | ((value: unknown) => Shape);

/** The shape of an object. */
export class Members {
  readonly shapes: ReadonlyMap<string, Shape>;
  readonly names: Names;
  /** Members that exclude each other. */
  readonly selections: readonly string[];

  constructor(shapes: Record<string, Shape>, selections: readonly string[] = []) {
    this.shapes = new Map(Object.entries(shapes));
    this.names = new Names(Object.keys(shapes));
    this.selections = selections;
  }
}

/** Text that is given by its bytes. */
const HEX_TEXT = /* @__PURE__ */ new Members({ hex: "bytes" });

/** The members that MessageX defines for payloads: those of commands, then those of responses and events. */
const PAYLOAD_MEMBERS =
  "clientName username password name type durable exclusive autoDelete maxDeliveryCount deadLetterQueue queueName " +
  "exchangeName routingKey arguments message headers deliveryTag requeue consumerTag " +
  "connectionId protocolVersion authenticated queue exchange binding deleted removed routedQueues prefetchCount acknowledged " +
  "rejected requeued deadLettered sourceQueue destinationQueue cancelled messageId body deliveryCount createdAt";
const PAYLOAD = /* @__PURE__ */ PAYLOAD_MEMBERS.split(" ");

/** The state of one conversion. */
interface Walk {
  /** Only lines have hexadecimal text for bytes, and may set several selections of a choice. */
  readonly isLine: boolean;
  /** False if the copy needs `stringify`, which is several times slower than `JSON.stringify`. */
  isPlain: boolean;
}

/** Returns a copy of a part of a line for `stringify`, or throws an error that names the member. */
export function convertForLine(value: unknown, shape: Shape, at: Step): unknown {
  return convert(value, shape, at, { isLine: true, isPlain: true }, undefined);
}

/**
 * Returns the JSON text of a message, or throws an error that names the member. The codecs check the rest.
 * `complete` may check the copy, and add defaults to it.
 */
export function messageText(value: unknown, shape: Members, at: Step, complete?: (copy: Record<string, unknown>) => void): string {
  const walk = { isLine: false, isPlain: true };
  // The text is made from a copy, because a getter may return another value the second time.
  const copy = convert(value, shape, at, walk, undefined);
  if (typeof copy !== "object" || copy === null) throw wrongType(copy, "an object", at);
  complete?.(copy as Record<string, unknown>);
  return walk.isPlain ? JSON.stringify(copy) : stringify(copy);
}

function convert(value: unknown, shape: Shape, at: Step, walk: Walk, parent: Parent | undefined): unknown {
  try {
    return converted(value, typeof shape === "function" ? shape(value) : shape, at, walk, parent);
  } catch (error) {
    throw within(at, error);
  }
}

function converted(given: unknown, shape: Shape, at: Step, walk: Walk, parent: Parent | undefined): unknown {
  const value = jsonOf(given, at);
  if (value === undefined || value === null) return value;
  const isUsual = typeof value === "object" && (Array.isArray(value) || Object.getPrototypeOf(value) === Object.prototype);
  if (typeof value === "object" && !isUsual && isBytes(value)) return fromBytes(bytesIn(value), shape, walk.isLine);
  if (shape === "bytes" && !walk.isLine) throw wrongType(value, "bytes", "");
  if (typeof value !== "object") return fromPrimitive(value, shape, walk);
  if (!isUsual && isRawJson(value)) return fromRawJson(value, shape, walk);
  const self = enter(given, parent);
  if (Array.isArray(value)) return fromArray(value, Array.isArray(shape) ? shape[0] : "json", walk, self);
  const members = shape === "anyText" ? HEX_TEXT : shape;
  // JSON would have `{}` for a Map, a Set, a Blob, a Promise or an Error.
  const hasMembers = isUsual || (members instanceof Members ? isRecord(value) : kindOf(value) === "Object");
  if (!hasMembers) throw wrongType(value, Array.isArray(shape) ? "an array" : "JSON", "");
  if (members instanceof Members) return fromRecord(value, members, walk, self);
  return fromObject(shape === "payload" && !isUsual ? payloadOf(value) : { ...value }, walk, self);
}

/**
 * Returns a copy of a payload, with the getters and inherited members that the protocol defines. Other getters belong
 * to the application: they may return secrets, throw, or lead to new objects without end.
 */
function payloadOf(payload: object): Record<string, unknown> {
  const copy: Record<string, unknown> = { ...payload };
  for (const name of PAYLOAD) {
    const part = Object.hasOwn(copy, name) ? undefined : (payload as Record<string, unknown>)[name];
    if (part !== undefined && typeof part !== "function") copy[name] = part;
  }
  return copy;
}

function fromPrimitive(value: unknown, shape: Shape, walk: Walk): unknown {
  if (typeof value === "function" || typeof value === "symbol") throw wrongType(value, "JSON", "");
  if (typeof value === "number" && !Number.isSafeInteger(value)) {
    if (!Number.isFinite(value)) throw new MemberError("", `${value} is not JSON`);
    // As text, such a number would end in zeros, which is another integer.
    if (shape === "scalar" && Number.isInteger(value)) return fromPrimitive(BigInt(value), shape, walk);
  }
  if (typeof value === "bigint" || Object.is(value, -0)) walk.isPlain = false;
  return value;
}

/** The inspector would write 19.90 as 19.9, unless the number has the form that `parse_line` documents for its digits. */
function fromRawJson(raw: { rawJSON: string }, shape: Shape, walk: Walk): object {
  const isSpelt = walk.isLine && shape === "json" && /^[-\d]/.test(raw.rawJSON);
  return isSpelt ? { "$serde_json::private::Number": raw.rawJSON } : raw;
}

function fromArray(array: unknown[], shape: Shape, walk: Walk, self: Parent): unknown[] {
  const copy = [];
  for (let index = 0; index < array.length; index++) {
    const item = array[index];
    if (item === undefined) throw wrongType(item, "JSON", index);
    copy.push(convert(item, shape, index, walk, self));
  }
  return copy;
}

/** Converts the members of a copy of an object that may have any. */
function fromObject(copy: Record<string, unknown>, walk: Walk, self: Parent): object {
  for (const name in copy) {
    const part = copy[name];
    // Most members need no conversion, and this loop decides the speed of MessageX.
    if (typeof part === "string" || typeof part === "boolean") continue;
    if (typeof part === "number" && part !== 0 && Number.isFinite(part)) continue;
    if (Object.hasOwn(copy, name)) copy[name] = convert(part, "json", name, walk, self);
  }
  return copy;
}

function fromRecord(value: object, { shapes, names, selections }: Members, walk: Walk, self: Parent): object {
  const object = names.check(value);
  const copy = { ...object };
  for (const name in copy) {
    const shape = shapes.get(name);
    const part = copy[name];
    if (shape === undefined) {
      // An unknown member may be any value. The data of a line stays, because the inspector refuses it for Fila.
      if (!walk.isLine || typeof part === "function") copy[name] = undefined;
    } else if (typeof part !== "string" || shape === "bytes") {
      copy[name] = convert(part, shape, name, walk, self);
    }
  }
  // The copy lacks the getters of a class, and inherited members.
  for (const name of shapes.keys()) {
    const part = Object.hasOwn(copy, name) ? undefined : object[name];
    if (part !== undefined) copy[name] = convert(part, shapes.get(name) as Shape, name, walk, self);
  }
  if (selections.length === 0) return copy;
  const [first, second] = selections.filter((name) => copy[name] !== undefined);
  if (second !== undefined && !walk.isLine) throw new MemberError(second, `cannot be set together with ${first}`);
  return copy;
}

function fromBytes(bytes: Uint8Array, shape: Shape, isLine: boolean): unknown {
  switch (shape) {
    case "bytes":
      return toHex(bytes);
    case "anyText":
      return textOf(bytes) ?? { hex: toHex(bytes) };
    case "text": {
      const text = textOf(bytes);
      if (text === undefined) throw new MemberError("", "is not UTF-8");
      return text;
    }
    case "guid":
    case "uuid":
      if (bytes.length !== 16) throw new MemberError("", `must have 16 bytes, not ${bytes.length}`);
      return toHex(bytes).toUpperCase();
    case "json":
    case "payload":
      if (isLine) return toHex(bytes);
      throw new MemberError("", "JSON has no bytes; convert them to text, for example with TextDecoder");
    default:
      throw new MemberError("", "must not be bytes");
  }
}
