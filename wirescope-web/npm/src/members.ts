/** The members of objects: errors that name one, and the search for inherited and misspelt ones. */

import { kindOf } from "./bytes.js";

/** The name of a member, or the index of an item. An empty name is the value itself. */
export type Step = string | number;

/** A value that cannot be encoded. The message starts with the path of its member. */
export class MemberError extends TypeError {
  #path = "";
  readonly #problem: string;

  constructor(at: Step, problem: string) {
    super(problem);
    this.#problem = problem;
    this.prepend(at);
  }

  /** Adds the member that contains the path so far. */
  prepend(at: Step): void {
    if (at === "") return;
    const dot = this.#path === "" || this.#path.startsWith("[") ? "" : ".";
    this.#path = `${typeof at === "number" ? `[${at}]` : at}${dot}${this.#path}`;
    this.message = `${this.#path}: ${this.#problem}`;
  }
}

/** Returns an error that was thrown for a part of `at`, with its longer path. */
export function within(at: Step, error: unknown): unknown {
  if (!(error instanceof MemberError)) return error;
  const before = error.message;
  error.prepend(at);
  // Node prints the stack, which starts with the message at the time of creation.
  if (error.stack !== undefined) error.stack = error.stack.replace(before, () => error.message);
  return error;
}

/** Returns the error for a value of the wrong type. It does not show the value, which may be a credential. */
export function wrongType(value: unknown, expected: string, at: Step): MemberError {
  return new MemberError(at, value === undefined ? "is missing" : `must be ${expected}, not ${kindOf(value)}`);
}

/** Returns true if the members of a protocol can be read from an object. An `Error` has a `message`, and often a `code`. */
export function isRecord(object: object): boolean {
  const kind = kindOf(object);
  return kind === "Object" || kind === "Error";
}

/** Returns a copy of an object with its own members, the getters of its class, and the values that it inherits. */
export function membersOf(object: object): Record<string, unknown> {
  const copy: Record<string, unknown> = { ...object };
  let from: unknown = object;
  while ((from = Object.getPrototypeOf(from)) !== null && from !== Object.prototype) {
    for (const name of Object.getOwnPropertyNames(from)) {
      // The `Object.prototype` of another frame has this getter.
      if (name === "__proto__" || Object.hasOwn(copy, name)) continue;
      const member = (object as Record<string, unknown>)[name];
      if (typeof member !== "function" && member !== undefined) copy[name] = member;
    }
  }
  return copy;
}

/** An object or array that is being converted, and those that contain it. */
export interface Parent {
  readonly value: unknown;
  readonly parent: Parent | undefined;
}

/** Returns the parent for the parts of a value. Throws an error if the value is a part of itself. */
export function enter(value: unknown, parent: Parent | undefined): Parent {
  for (let outer = parent; outer !== undefined; outer = outer.parent) {
    if (outer.value === value) throw new MemberError("", "a circular reference is not JSON");
  }
  return { value, parent };
}

/** The names of the members of one kind of object. */
export class Names {
  readonly #names: readonly string[];
  /** The members of the last object that was accepted. The next one usually has the same. */
  #accepted: string[] = [];

  constructor(names: readonly string[]) {
    this.#names = names;
  }

  /** Returns an object, unless one of its members is a misspelling of an absent one. */
  check(value: unknown): Record<string, unknown> {
    if (typeof value !== "object" || value === null) throw wrongType(value, "an object", "");
    const object = value as Record<string, unknown>;
    const accepted = this.#accepted;
    let count = 0;
    for (const name in object) {
      if (name !== accepted[count++]) return this.#search(object);
    }
    return count === accepted.length && count > 0 ? object : this.#search(object);
  }

  #search(object: Record<string, unknown>): Record<string, unknown> {
    if (!isRecord(object)) throw wrongType(object, "an object", "");
    const given = [];
    for (const name in object) {
      given.push(name);
      if (this.#names.includes(name)) continue;
      const meant = this.#names.find((known) => !(known in object) && isMisspelling(name, known));
      if (meant !== undefined) throw new MemberError(name, `unknown member; did you mean ${meant}?`);
    }
    this.#accepted = given;
    return object;
  }
}

/** Compares without case and underscores, and allows one edit in four letters, but at most two. */
function isMisspelling(given: string, known: string): boolean {
  const plain = (name: string): string => name.replaceAll("_", "").toLowerCase();
  const name = plain(known);
  return isWithin(plain(given), name, Math.min(2, name.length >> 2));
}

/** Returns true if at most `edits` insertions, deletions, changes or swaps of letters make `a` equal to `b`. */
function isWithin(a: string, b: string, edits: number): boolean {
  if (a === b) return true;
  if (edits === 0 || Math.abs(a.length - b.length) > edits) return false;
  let at = 0;
  while (a[at] === b[at]) at++;
  const rest = (fromA: number, fromB: number): boolean => isWithin(a.slice(at + fromA), b.slice(at + fromB), edits - 1);
  return rest(1, 1) || rest(1, 0) || rest(0, 1) || (a[at] === b[at + 1] && a[at + 1] === b[at] && rest(2, 2));
}
