/** Finds the problems of a capture, and the filter that shows each of them. */

import type { ClientRow, Note, Overview, ProtocolName } from "broker-codecs";
import { deliveredTo, type Outcome, type PlacedConsumer } from "./deliveries";
import { count, duration, queueName } from "./text";

/** The maximum number of problems with single consumers. */
const CONSUMERS = 5;

/** The seconds for which a window may hold messages back without being a problem. */
const HELD_BACK = 1;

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
  /** The notes about ignored settlements, and about what the capture cannot show. */
  warnings: Note[];
}

/** The places that the overview leads to. */
export interface Actions {
  messages(filter: string): void;
  frames(filter: string, onlyErrors?: boolean): void;
  notes(): void;
  /** Shows the messages whose deliveries a problem of a consumer counts. */
  deliveries(consumer: PlacedConsumer, outcome: Outcome): void;
}

export type Place = "messages" | "frames" | "notes";

export interface Problem {
  text: string;
  /** The place that `show` leads to. */
  place: Place;
  show(): void;
}

/** A consumer, with its connection, the process and address of its client, and a name for its queue. */
export type Consumer = PlacedConsumer & { client: string; shortQueue: string };

/** Returns the name of a program without its folders. The official client of BlazingMQ gives a whole path. */
export function programOf(process: string | undefined): string | undefined {
  return process?.replace(/^(\w+:)?\/.*\/(?=.)/, "$1");
}

/** Returns all consumers, in the order of `wirescope clients`. */
export function consumersOf(clients: ClientRow[]): Consumer[] {
  const all: Consumer[] = clients.flatMap(({ conn, process, host, address, consumers }) => {
    const client = [programOf(process), host && `on ${host}`, address].filter(Boolean).join(" ");
    return consumers.map((consumer) => ({ ...consumer, conn, client, shortQueue: queueName(consumer) }));
  });
  // Queues of different domains can have the same name.
  const uris = new Map(all.map(({ shortQueue, queue }) => [shortQueue, queue]));
  const shared = new Set(all.filter(({ shortQueue, queue }) => uris.get(shortQueue) !== queue).map(({ shortQueue }) => shortQueue));
  for (const consumer of all) if (shared.has(consumer.shortQueue)) consumer.shortQueue = consumer.queue ?? consumer.shortQueue;
  return all.sort((a, b) => b.trouble?.map((value, at) => value - (a.trouble?.[at] ?? 0)).find(Boolean) ?? 0);
}

function nameOf(consumer: Consumer): string {
  const { app, conn = 0, client, shortQueue } = consumer;
  return `${shortQueue}${app === undefined ? "" : ` (${app})`} on connection ${conn}${client && `, ${client}`}`;
}

function describeStuck({ stuck = 0, handedBack = 0, oldestUnconfirmed }: Consumer): string {
  const held = stuck - handedBack;
  const age = oldestUnconfirmed ? `, for up to ${duration(oldestUnconfirmed)}` : "";
  if (held === 0 && age === "") return `${count(handedBack, "message", "messages")} handed back without a confirmation`;
  if (held === 0) return `${count(handedBack, "message", "messages")} not confirmed${age}, and then handed back`;
  const others = handedBack > 0 ? `, and ${handedBack.toLocaleString("en")} handed back` : "";
  return `${count(held, "message", "messages")} delivered but not confirmed${age}${others}`;
}

/** Returns a filter for the frames that refuse the requests of these clients. */
function refusalsOf(clients: ClientRow[]): string {
  const filters = new Set(clients.map(({ protocol }) => REFUSALS[protocol]));
  // The leader of a Fila cluster also answers successful settlements with an error, so connections without a refusal are left out.
  const fila = clients.filter(({ protocol }) => protocol === "fila");
  const conns = fila.map(({ conn }) => (conn === undefined ? "not conn exists" : `conn = ${conn}`)).join(" or ");
  if (fila.length > 0) filters.add(`(type = AckResult or type = NackResult) and .message.results != 0 and (${conns})`);
  return [...filters].join(" or ");
}

export function problemsOf({ overview: { fates }, clients, malformed, losses, warnings }: Summary, actions: Actions): Problem[] {
  const all: Problem[] = [];
  const add = (text: string, place: Place, filter = "", onlyErrors = false) => {
    all.push({ text, place, show: () => actions[place](filter, onlyErrors) });
  };
  const addFate = (fate: keyof typeof fates, text: string) => {
    const number = fates[fate];
    if (number) add(`${count(number, "message", "messages")} ${text}`, "messages", `fate = ${fate}`);
  };
  const consumers = consumersOf(clients);
  const addDeliveries = (text: string, consumer: Consumer, outcome: Outcome) => {
    all.push({ text: `${text}: ${nameOf(consumer)}`, place: "messages", show: () => actions.deliveries(consumer, outcome) });
  };
  const addStuck = (consumer: Consumer) => addDeliveries(describeStuck(consumer), consumer, "unconfirmed");
  const addWarning = ({ shown }: Note) => add(shown.charAt(0).toUpperCase() + shown.slice(1), "notes");
  // Every busy consumer has unconfirmed messages, so only the stuck ones count.
  const listed = consumers.filter(({ stuck }) => stuck).slice(0, CONSUMERS);
  listed.filter(({ stuck, handedBack }) => stuck !== handedBack).forEach(addStuck);
  // A note about one connection may name a consumer that hangs, which matters more than one that has left.
  warnings.filter(({ conn }) => conn !== undefined).forEach(addWarning);
  listed.filter(({ stuck, handedBack }) => stuck === handedBack).forEach(addStuck);
  warnings.filter(({ conn }) => conn === undefined).forEach(addWarning);
  for (const consumer of consumers.filter(({ rejected }) => rejected).slice(0, CONSUMERS)) {
    addDeliveries(`${count(consumer.rejected, "delivery", "deliveries")} rejected`, consumer, "rejected");
  }
  addFate("refused", "refused by the broker");
  const refusing = clients.filter((client) => client.refusedRequests > 0);
  if (refusing.length > 0) {
    const requests = refusing.reduce((sum, client) => sum + client.refusedRequests, 0);
    add(`${count(requests, "request", "requests")} refused by the broker`, "frames", refusalsOf(refusing));
  }
  addFate("rejected", "rejected by a consumer");
  // A window of one message is full whenever its consumer works.
  const slow = consumers.filter(({ heldBack = 0, window }) => heldBack >= HELD_BACK && window !== 1);
  for (const consumer of slow.sort((a, b) => (b.heldBack ?? 0) - (a.heldBack ?? 0)).slice(0, CONSUMERS)) {
    const { fullWindow = 0, heldBack = 0 } = consumer;
    const held = heldBack > fullWindow ? `; it held messages back for ${duration(heldBack)}` : "";
    add(`Full window for ${duration(fullWindow)}: ${nameOf(consumer)}${held}`, "messages", deliveredTo(consumer));
  }
  if (malformed > 0) add(count(malformed, "malformed or incomplete frame", "malformed or incomplete frames"), "frames", "", true);
  if (losses > 0) add(`${count(losses, "note", "notes")} about data that is missing or was not read`, "notes");
  return all;
}
