/** Converts between the names and numbers of an enum. */

import { MemberError, wrongType, type Step } from "../members.js";

/** An enum. Values without a name keep their number. */
export class Enum {
  readonly #numbers: Map<string, number>;
  readonly #names: string[] = [];

  constructor(values: [string, number][]) {
    this.#numbers = new Map(values);
    for (const [name, number] of values) this.#names[number] = name;
  }

  nameOf(number: number): string | number {
    return this.#names[number] ?? number;
  }

  numberOf(value: unknown, at: Step): number {
    if (typeof value === "number") return value;
    if (typeof value !== "string") throw wrongType(value, "a name or a number", at);
    const number = this.#numbers.get(value);
    if (number === undefined) throw new MemberError(at, `must be one of ${[...this.#numbers.keys()].join(", ")}`);
    return number;
  }
}
