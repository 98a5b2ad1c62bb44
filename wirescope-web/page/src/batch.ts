/** Finds one message among those of a frame. */

import { pointer, type Json, type JsonObject } from "broker-codecs";
import type { MessageKey } from "./messages";

function isObject(value: Json | undefined): value is JsonObject {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function idOf(item: Json | undefined): Json | undefined {
  // The PUT of an old client has a correlation id in the place of the GUID.
  if (!isObject(item) || ("payload" in item && item["correlationId"])) return undefined;
  return item["guid"] ?? item["message_id"];
}

function matches(item: Json, { id, size, payload }: MessageKey): boolean {
  if (!isObject(item)) return false;
  const own = idOf(item);
  if (own !== undefined) return own === id;
  const digits = item["payload"];
  return typeof digits === "string" && digits.length / 2 === size && digits.startsWith(payload);
}

/** Returns the JSON pointer of a message in a line, if the line has a list with it. */
export function pointerOf(key: MessageKey, { message }: JsonObject): string | undefined {
  for (const [name, list] of Object.entries(isObject(message) ? message : {})) {
    const [at, other] = Array.isArray(list) ? list.flatMap((item, at) => (matches(item, key) ? [at] : [])) : [];
    // Without an id, messages with the same payload cannot be told apart.
    if (at !== undefined && (other === undefined || idOf((list as Json[])[at]) !== undefined)) return pointer(["message", name, at]);
  }
  return undefined;
}
