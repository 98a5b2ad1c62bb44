/** What the generated code needs for fields. On the tape, each value has a tag and two words. */

import { isBytes, kindOf, type OwnBytes } from "../bytes.js";
import { END, type Tape } from "../direct/tape.js";
import type { Writer } from "../direct/writer.js";
import type { Integer } from "../json.js";
import { MemberError, type Step } from "../members.js";

/** A row of the opcode table. */
export interface MessageType {
  type: string;
  opcode: number;
  /** Reads the fields, and returns the frame. */
  read(tape: Tape, requestId: number): object;
  /** Writes the body of a frame. */
  write(writer: Writer, frame: unknown): void;
}

/** The opcode table of a layout. */
export interface Layout {
  name: string;
  messages: readonly MessageType[];
}

/** Replaces an optional value that is absent. */
const ABSENT = 3;

/** Skips the next tag if it is `tag`. */
function takes(tape: Tape, tag: number): boolean {
  if (tape.peek() !== tag) return false;
  tape.at++;
  return true;
}

export const isAbsent = (tape: Tape): boolean => takes(tape, ABSENT);
export const isEnd = (tape: Tape): boolean => takes(tape, END);

/** Skips the tag of a value. */
function value(tape: Tape): Tape {
  tape.at++;
  return tape;
}

export const unsigned = (tape: Tape): Integer => value(tape).unsigned();
export const signed = (tape: Tape): Integer => value(tape).signed();
export const text = (tape: Tape): string => value(tape).text();
export const bytes = (tape: Tape): OwnBytes => value(tape).bytes();
export const uuid = (tape: Tape): string => value(tape).uuid();
export const bool = (tape: Tape): boolean => short(tape) !== 0;

/** Reads an integer of at most 32 bits. */
export function short(tape: Tape): number {
  tape.at += 2;
  return tape.next();
}

const bits = new DataView(new ArrayBuffer(8));

export function float(tape: Tape): number {
  bits.setUint32(0, value(tape).next());
  bits.setUint32(4, tape.next());
  return bits.getFloat64(0);
}

/** Returns the entries of a map that is given as a `Map` or an object. Returns other values as they are. */
export function entriesIn(map: unknown): unknown {
  if (map === undefined || Array.isArray(map)) return map;
  const kind = kindOf(map);
  if (kind === "Map") return [...(map as Map<unknown, unknown>)];
  return kind === "Object" ? Object.entries(map as object) : map;
}

/** Throws an error unless a member that only `layout` has is empty. Leaving it out would change the message. */
export function onlyIn(layout: string, value: unknown, at: Step): void {
  if (value === undefined || value === null || value === "" || value === false || value === 0 || value === 0n) return;
  if (Array.isArray(value) ? value.length === 0 : isBytes(value) && value.byteLength === 0) return;
  throw new MemberError(at, `only the ${layout} layout can carry this member; leave it out, or set \`layout\``);
}

export function pairIn(pair: unknown, at: Step): readonly unknown[] {
  if (!Array.isArray(pair) || pair.length !== 2) throw new MemberError(at, "must be an array of a key and a value");
  return pair;
}
