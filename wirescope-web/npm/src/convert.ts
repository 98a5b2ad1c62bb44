/** Converts values to JSON by the type of their member. */

import { bytesIn, isBytes, kindOf, textOf } from "./bytes.js";
import { jsonOf, toHex } from "./json.js";
import { enter, MemberError, Names, within, wrongType, type Parent, type Step } from "./members.js";

/**
 * The type of a member. `anyText` need not be UTF-8, and `scalar` is a number, a boolean or a name. An array
 * contains the shape of the items. A function chooses the shape by the value.
 */
export type Shape =
  | "scalar"
  | "text"
  | "anyText"
  | "bytes"
  | "guid"
  | "uuid"
  | "json"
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

/**
 * Returns a copy of a value for `stringify`, or throws an error that names the member. The codecs check the
 * rest. Only lines have hexadecimal text for bytes, and may set several selections of a choice.
 */
export function convert(value: unknown, shape: Shape, at: Step, isLine: boolean, parent?: Parent): unknown {
  try {
    return converted(value, typeof shape === "function" ? shape(value) : shape, isLine, parent);
  } catch (error) {
    throw within(at, error);
  }
}

function converted(given: unknown, shape: Shape, isLine: boolean, parent: Parent | undefined): unknown {
  if (typeof given === "object" && isBytes(given)) return fromBytes(bytesIn(given), shape, isLine);
  const value = jsonOf(given);
  if (value === undefined || value === null) return value;
  if (shape === "bytes" && !isLine) throw wrongType(value, "bytes", "");
  if (typeof value === "number" && !Number.isFinite(value)) throw new MemberError("", `${value} is not JSON`);
  if (typeof value === "function" || typeof value === "symbol") throw wrongType(value, "JSON", "");
  if (typeof value !== "object") return value;
  const self = enter(given, parent);
  if (Array.isArray(value)) {
    const item: Shape = Array.isArray(shape) ? shape[0] : "json";
    return Array.from(value, (part, index) => {
      if (part === undefined) throw wrongType(part, "JSON", index);
      return convert(part, item, index, isLine, self);
    });
  }
  // JSON would have `{}` for a Map, a Set, a Blob or a Promise.
  if (kindOf(value) !== "Object") throw wrongType(value, Array.isArray(shape) ? "an array" : "JSON", "");
  const members = shape === "anyText" ? HEX_TEXT : shape;
  if (members instanceof Members) return fromObject(value, members, isLine, self);
  const entries = Object.entries(value).map(([name, part]) => [name, convert(part, "json", name, isLine, self)]);
  return Object.fromEntries(entries);
}

function fromObject(value: object, { shapes, names, selections }: Members, isLine: boolean, self: Parent): object {
  const object = names.check(value);
  const [first, second] = selections.filter((name) => object[name] !== undefined);
  if (second !== undefined && !isLine) throw new MemberError(second, `cannot be set together with ${first}`);
  const entries = Object.entries(object).map(([name, part]) => {
    const shape = shapes.get(name);
    return [name, shape === undefined ? part : convert(part, shape, name, isLine, self)];
  });
  return Object.fromEntries(entries);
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
      if (isLine) return toHex(bytes);
      throw new MemberError("", "JSON has no bytes; convert them to text, for example with TextDecoder");
    default:
      throw new MemberError("", "must not be bytes");
  }
}
