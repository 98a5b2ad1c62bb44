/** The rows of messages and clients, as `wirescope messages --json` and `wirescope clients --json` write them. */

import type { Json, JsonObject } from "./json.js";
import type { ProtocolName } from "./types.js";

/**
 * What became of a message. `accepted` means that the broker took it and, as far as the input shows, it waits for an application. `confirmed_so_far` means that
 * each application of a fan-out queue that the input shows has confirmed it. `unknown` means that the input lacks what would decide it.
 */
export type Fate = "refused" | "accepted" | "confirmed" | "confirmed_so_far" | "unconfirmed" | "rejected" | "delivered" | "unknown";

/** The client that sent or got a message, and the frame in which it did. */
export interface Party {
  conn?: number;
  address?: string;
  process?: string;
  offset?: number;
  time?: string;
  /** Seconds until the broker's answer, or until the settlement. */
  latency?: number;
}

/** One time that an application got a message. */
export interface DeliveryRow extends Party {
  app?: string;
  outcome: Exclude<Fate, "refused" | "accepted" | "confirmed_so_far">;
}

/** A message in one queue. Members that the input does not show are absent or null. */
export interface MessageRow {
  time?: string;
  protocol: ProtocolName;
  queue: string | null;
  /** BlazingMQ: the number of the queue, if its URI is unknown. */
  queueId?: number;
  id: string | null;
  fate: Fate;
  /** In a fan-out queue: at least this many applications have sent a confirmation. */
  confirmations?: number;
  exchange?: string;
  routingKey?: string;
  producer?: Party;
  /** The broker's answer: `SUCCESS`, or the name of the error. */
  status?: string;
  deliveries: DeliveryRow[];
  properties?: JsonObject;
  size?: number;
  payloadFormat?: "json" | "text" | "binary";
  /** The JSON value, the text, or hexadecimal digits. */
  payload?: Json;
}

/** A consumer of a queue. Durations are in seconds, and need an input with times. */
export interface ConsumerRow {
  queue: string | null;
  queueId?: number;
  app?: string;
  /** The last limit on unconfirmed messages. */
  window?: number;
  windows: { messages: number; bytes?: number }[];
  deliveries: number;
  confirmed: number;
  rejected: number;
  unknown: number;
  lastUnconfirmed: number;
  /** The unconfirmed deliveries that are not merely in flight. */
  stuck?: number;
  /** The stuck deliveries that it no longer holds: the message was delivered again, or the consumer has left. */
  handedBack?: number;
  /** The age of the oldest message that was unconfirmed at the end. */
  oldestUnconfirmed?: number;
  mostUnconfirmed?: number;
  fullWindow?: number;
  /** The time during which the window kept the broker from sending. BlazingMQ resumes only at 80 % of it. */
  heldBack?: number;
  /** The time to confirm. */
  latency?: { mean: number; max: number };
}

/** A connection. */
export interface ClientRow {
  conn?: number;
  address?: string;
  server?: string;
  process?: string;
  pid?: number;
  host?: string;
  protocol: ProtocolName;
  isBroker: boolean;
  /** How it ended, such as `closed by client`, or `open`. */
  end: string;
  endTime?: string;
  published: number;
  refused: number;
  refusedRequests: number;
  consumers: ConsumerRow[];
}

/** The messages of a capture in numbers. */
export interface Overview {
  fates: Partial<Record<Fate, number>>;
  /** The number of messages with the fate `confirmed_so_far`, by their `confirmations`. */
  confirmedBy: Partial<Record<number, number>>;
  /** The number of messages that count in `fates`, but are not listed because of the limit on memory. */
  omitted: number;
  /** The line of `wirescope clients` about consumers that may have hung after the last packet. Healthy busy captures get it too. */
  tooRecent?: string;
  /** For each period of `seconds` from `start` on: the new messages, and the most that were unconfirmed at once. */
  timeline?: { start: string; seconds: number; messages: number[]; unconfirmed: number[] };
}
