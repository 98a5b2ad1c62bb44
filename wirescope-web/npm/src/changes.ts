/** The differences between the lines of a frame before and after an edit. */

import type { Json, JsonObject } from "./json.js";
import type { Step } from "./members.js";

/** A value that an edit has changed, other than the edited one. Credentials are hidden as they are in the lines. */
export interface Change {
  /** The index of the frame. An edit also reaches a copy of its frame under other addresses (NAT), and the last frame of a Fila operation. */
  frame: number;
  /** The path of the member in the line. */
  path: readonly Step[];
  /** Undefined if the member is new. */
  before: Json | undefined;
  /** Undefined if the member is gone. */
  after: Json | undefined;
}

/** Returns the innermost values in which two lines differ, except those at the `skipped` paths. */
export function changesOf(frame: number, old: Json, now: Json, skipped: readonly (readonly Step[])[]): Change[] {
  const changes: Change[] = [];
  const compare = (path: Step[], before: Json | undefined, after: Json | undefined): void => {
    if (before === after || skipped.some((one) => one.length === path.length && one.every((step, at) => step === path[at]))) return;
    if (!hasMembers(before) || !hasMembers(after) || Array.isArray(before) !== Array.isArray(after)) {
      changes.push({ frame, path, before, after });
      return;
    }
    for (const name of new Set([...Object.keys(before), ...Object.keys(after)])) {
      const member = (value: JsonObject): Json | undefined => (Object.hasOwn(value, name) ? value[name] : undefined);
      compare([...path, Array.isArray(before) ? Number(name) : name], member(before), member(after));
    }
  };
  compare([], old, now);
  return changes;
}

function hasMembers(value: Json | undefined): value is JsonObject {
  return typeof value === "object" && value !== null;
}
