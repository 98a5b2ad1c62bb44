/** Finds the problems of a capture, and the filter that shows each of them. */

import type { ClientRow, ConsumerRow, Overview, ProtocolName } from "broker-codecs";
import { literal } from "./expression";
import { count, duration, queueName } from "./text";

/** The maximum number of problems with single consumers. */
const CONSUMERS = 5;

/** The frames that refuse a request. They test the type, so that the index skips most frames. */
const REFUSALS: Record<ProtocolName, string> = {
  bmq: "(type = CONTROL or type = AUTHENTICATION) and category != E_SUCCESS",
  fila: "type = Error",
  mx: "type = RESPONSE and .message.success = false",
};

/** What is known about a capture when it has been read. */
export interface Summary {
  overview: Overview;
  clients: ClientRow[];
  /** The number of malformed frames. */
  malformed: number;
  /** The number of notes about missing data. */
  losses: number;
}

/** The places that the overview leads to. */
export interface Actions {
  messages(filter: string): void;
  frames(filter: string, onlyErrors?: boolean): void;
  notes(): void;
}

export interface Problem {
  text: string;
  /** The place that `show` leads to. */
  place: keyof Actions;
  show(): void;
}

/** A consumer, with its connection and the process or address of its client. */
export type Consumer = ConsumerRow & { conn: number | undefined; client: string | undefined };

export function consumersOf(clients: ClientRow[]): Consumer[] {
  return clients.flatMap(({ conn, process, address, consumers }) =>
    consumers.map((consumer) => ({ ...consumer, conn, client: process ?? address })),
  );
}

/** Returns a filter for the messages that a consumer got. */
export function deliveredTo({ conn, queue, queueId, app }: Consumer): string {
  const tests = [conn === undefined ? "deliveries exists" : `deliveries.conn = ${conn}`];
  if (queue !== null) tests.push(`queue = ${literal(queue)}`);
  else if (queueId !== undefined) tests.push(`queueId = ${queueId}`);
  if (app !== undefined) tests.push(`app = ${literal(app)}`);
  return tests.join(" and ");
}

export function problemsOf({ overview: { fates }, clients, malformed, losses }: Summary, actions: Actions): Problem[] {
  const all: Problem[] = [];
  const add = (text: string, place: keyof Actions, filter = "", onlyErrors = false) => {
    all.push({ text, place, show: () => actions[place](filter, onlyErrors) });
  };
  const addFate = (fate: keyof typeof fates, text: string) => {
    const number = fates[fate];
    if (number) add(`${count(number, "message", "messages")} ${text}`, "messages", `fate = ${fate}`);
  };
  addFate("refused", "refused by the broker");
  const refusing = clients.filter((client) => client.refusedRequests > 0);
  if (refusing.length > 0) {
    const requests = refusing.reduce((sum, client) => sum + client.refusedRequests, 0);
    const filter = [...new Set(refusing.map((client) => REFUSALS[client.protocol]))].join(" or ");
    add(`${count(requests, "request", "requests")} refused by the broker`, "frames", filter);
  }
  addFate("unconfirmed", "delivered but not confirmed");
  addFate("rejected", "rejected by a consumer");
  const full = ({ fullWindow = 0 }: Consumer) => fullWindow;
  const stalled = consumersOf(clients).filter(full).sort((a, b) => full(b) - full(a));
  for (const consumer of stalled.slice(0, CONSUMERS)) {
    const name = `${queueName(consumer)}${consumer.app === undefined ? "" : ` (${consumer.app})`}`;
    const text = `Full window for ${duration(full(consumer))}: ${name} on connection ${consumer.conn ?? 0}`;
    add(text, "messages", deliveredTo(consumer));
  }
  if (malformed > 0) add(count(malformed, "malformed or incomplete frame", "malformed or incomplete frames"), "frames", "", true);
  if (losses > 0) add(`${count(losses, "note", "notes")} about data that is missing or was not read`, "notes");
  return all;
}
