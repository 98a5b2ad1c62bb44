/** Checks options. */

import { MemberError, wrongType } from "../members.js";

/** Throws an error for an unknown option. */
export function checkOptions(options: unknown, known: readonly string[]): void {
  if (options === undefined) return;
  if (typeof options !== "object" || options === null) throw wrongType(options, "an object", "options");
  for (const name in options) {
    if (!known.includes(name)) throw new MemberError(name, `unknown option; expected ${known.join(", ")}`);
  }
}

/** Returns a limit in bytes, or 0 for the default. */
export function limitIn(value: number | undefined, name: string): number {
  if (value === undefined) return 0;
  if (!Number.isInteger(value) || value < 1 || value > 0xffff_ffff) {
    throw new MemberError(name, "must be an integer from 1 to 4294967295");
  }
  return value;
}
