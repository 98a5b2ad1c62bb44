/** Recognises the objects that a line has instead of credentials. */

import type { Json, JsonObject, Path } from "broker-codecs";
import { count } from "./text";

/** Describes a hidden credential. Returns undefined for other values. */
export function hiddenText(line: JsonObject, path: Path, value: Json): string | undefined {
  const length = lengthOf(value);
  return length === undefined || isOfApplication(line, path) ? undefined : `${count(length, "byte", "bytes")} hidden`;
}

function lengthOf(value: Json | undefined): number | undefined {
  const isObject = value !== null && typeof value === "object" && "redacted" in value;
  return isObject && typeof value["redacted"] === "number" && Object.keys(value).length === 1 ? value["redacted"] : undefined;
}

/** Returns true for the JSON that a MessageX peer has sent, which can look like a hidden credential. */
function isOfApplication(line: JsonObject, [top = "", part, name, inner]: Path): boolean {
  if (line["protocol"] !== "mx") return false;
  if (part === "members") return inner === "value";
  return part === "payload" && (inner !== undefined || name === "username" || !hasCredentials(line[top] as JsonObject));
}

/** Returns true if the decoder hides the members of a payload: in AUTH, and next to a password. */
function hasCredentials({ command, event, payload, members }: JsonObject): boolean {
  const isAuth = /^auth$/i.test(String(command ?? event));
  const hasPassword = Object.keys(payload ?? {}).some((name) => /^password$/i.test(name));
  const others = (members ?? []) as JsonObject[];
  return isAuth || hasPassword || others.some(({ valueText }) => lengthOf(valueText) !== undefined);
}
