/** Finds one message among those of a frame. */

import { pointer, type Json, type JsonObject } from "broker-codecs";
import type { MessageKey } from "./messages";

function isObject(value: Json | undefined): value is JsonObject {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function matches(item: Json, { id, size, payload }: MessageKey): boolean {
  if (!isObject(item)) return false;
  const own = item["guid"] ?? item["message_id"];
  if (own !== undefined) return own === id;
  const digits = item["payload"];
  return typeof digits === "string" && digits.length / 2 === size && digits.startsWith(payload);
}

/** Returns the JSON pointer of a message in a line, if the line has a list with it. */
export function pointerOf(key: MessageKey, { message }: JsonObject): string | undefined {
  for (const [name, list] of Object.entries(isObject(message) ? message : {})) {
    const at = Array.isArray(list) ? list.findIndex((item) => matches(item, key)) : -1;
    if (at >= 0) return pointer(["message", name, at]);
  }
  return undefined;
}
