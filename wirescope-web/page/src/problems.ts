/** Finds the problems of a capture, and the filter that shows each of them. */

import type { ClientRow, Note, Overview, ProtocolName } from "broker-codecs";
import { deliveredTo, sharesQueue, type Outcome, type PlacedConsumer } from "./deliveries";
import { describeLosses } from "./notes";
import { count, duration, number, queueName } from "./text";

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
  /** The notes about missing data. */
  losses: Note[];
  /** The notes about ignored settlements, and about what the capture cannot show. */
  warnings: Note[];
}

/** The places that the overview leads to. */
export interface Actions {
  messages(filter: string): void;
  frames(filter: string, onlyErrors?: boolean): void;
  /** Shows the notes, the wanted ones first. */
  notes(isWanted?: (note: Note) => boolean): void;
  /** Shows the messages whose deliveries a problem of a consumer counts, or without `outcome` all that it got. */
  deliveries(consumer: PlacedConsumer, outcome?: Outcome): void;
}

export type Place = "messages" | "frames" | "notes";

export interface Problem {
  text: string;
  /** The place that `show` leads to. */
  place: Place;
  show(): void;
}

/** Problems of one kind. Only the first ones are listed at once. */
export interface Group {
  problems: Problem[];
  /** What each of them is about, in singular and plural. */
  nouns: readonly [one: string, many: string];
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

/** Shows the messages that one of these consumers got. The exact filter takes a look at each message, so it is made only if needed. */
export function showMessagesOf(consumer: Consumer, all: readonly Consumer[], actions: Actions): void {
  if (sharesQueue(consumer, all)) actions.deliveries(consumer);
  else actions.messages(deliveredTo(consumer));
}

function nameOf(consumer: Consumer): string {
  const { app, conn, client, shortQueue } = consumer;
  const queue = app === undefined ? shortQueue : `${shortQueue} (${app})`;
  return `${queue}${conn === undefined ? "" : ` on connection ${conn}`}${client && `, ${client}`}`;
}

function describeStuck({ stuck = 0, handedBack = 0, oldestUnconfirmed }: Consumer): string {
  const held = stuck - handedBack;
  const age = oldestUnconfirmed ? `, for up to ${duration(oldestUnconfirmed)}` : "";
  if (held === 0 && age === "") return `${count(handedBack, "message", "messages")} handed back without a confirmation`;
  if (held === 0) return `${count(handedBack, "message", "messages")} not confirmed${age}, and then handed back`;
  const others = handedBack > 0 ? `, and ${number(handedBack)} handed back` : "";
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

/** Returns the problems, the most important ones first. */
export function problemsOf({ overview: { fates, tooRecent }, clients, malformed, losses, warnings }: Summary, actions: Actions): Group[] {
  const problem = (text: string, place: Place, filter = "", onlyErrors = false): Problem => {
    return { text, place, show: () => (place === "notes" ? actions.notes() : actions[place](filter, onlyErrors)) };
  };
  const group = (problems: Problem[], one = "problem", many = "problems"): Group => ({ problems, nouns: [one, many] });
  const withFate = (fate: keyof typeof fates, text: string) => {
    const messages = fates[fate];
    return group(messages ? [problem(`${count(messages, "message", "messages")} ${text}`, "messages", `fate = ${fate}`)] : []);
  };
  const ofDeliveries = (text: string, consumer: Consumer, outcome: Outcome): Problem => {
    return { text: `${text}: ${nameOf(consumer)}`, place: "messages", show: () => actions.deliveries(consumer, outcome) };
  };
  const ofStuck = (consumer: Consumer) => ofDeliveries(describeStuck(consumer), consumer, "unconfirmed");
  const ofRejected = (consumer: Consumer) => ofDeliveries(`${count(consumer.rejected, "delivery", "deliveries")} rejected`, consumer, "rejected");
  const ofWarning = ({ shown }: Note) => problem(capitalised(shown), "notes");
  const ofWindow = (consumer: Consumer): Problem => {
    const { fullWindow = 0, heldBack = 0 } = consumer;
    const held = heldBack > fullWindow ? `; it held messages back for ${duration(heldBack)}` : "";
    const text = `Full window for ${duration(fullWindow)}: ${nameOf(consumer)}${held}`;
    return { text, place: "messages", show: () => showMessagesOf(consumer, consumers, actions) };
  };
  const consumers = consumersOf(clients);
  // Every busy consumer has unconfirmed messages, so only the stuck ones count.
  const holding = consumers.filter(({ stuck, handedBack }) => stuck && stuck !== handedBack);
  const released = consumers.filter(({ stuck, handedBack }) => stuck && stuck === handedBack);
  // A window of one message is full whenever its consumer works.
  const slow = consumers.filter(({ heldBack = 0, window }) => heldBack >= HELD_BACK && window !== 1);
  slow.sort((a, b) => (b.heldBack ?? 0) - (a.heldBack ?? 0));
  const refusing = clients.filter((client) => client.refusedRequests > 0);
  const requests = refusing.reduce((sum, client) => sum + client.refusedRequests, 0);
  return [
    // Missing data qualifies all other problems.
    group(losses.length > 0 ? [problem(describeLosses(losses), "notes")] : []),
    group(holding.map(ofStuck), "stuck consumer", "stuck consumers"),
    // A note about one connection may name a consumer that hangs, which matters more than one that has left.
    group(warnings.filter(({ conn }) => conn !== undefined).map(ofWarning)),
    group(released.map(ofStuck), "consumer that handed messages back", "consumers that handed messages back"),
    group(warnings.filter(({ conn }) => conn === undefined).map(ofWarning)),
    group(consumers.filter(({ rejected }) => rejected).map(ofRejected), "consumer that rejected messages", "consumers that rejected messages"),
    withFate("refused", "refused by the broker"),
    group(requests > 0 ? [problem(`${count(requests, "request", "requests")} refused by the broker`, "frames", refusalsOf(refusing))] : []),
    withFate("rejected", "rejected by a consumer"),
    group(slow.map(ofWindow), "full window", "full windows"),
    group(malformed > 0 ? [problem(count(malformed, "malformed or incomplete frame", "malformed or incomplete frames"), "frames", "", true)] : []),
    // This comes last, because healthy busy captures get it too.
    group(tooRecent === undefined ? [] : [problem(capitalised(tooRecent), "messages", "outcome = unconfirmed")]),
  ];
}

/** Says why the consumers are stuck with another number of messages than have the fate `unconfirmed`, if they are. */
export function explainCounts({ overview: { fates }, clients }: Summary): string | undefined {
  const stuck = clients.flatMap(({ consumers }) => consumers).reduce((sum, { stuck = 0 }) => sum + stuck, 0);
  const unconfirmed = fates.unconfirmed ?? 0;
  if (stuck === 0 || stuck === unconfirmed) return undefined;
  const counts = `These problems count ${count(stuck, "stuck delivery", "stuck deliveries")}, and the fates ${count(unconfirmed, "unconfirmed message", "unconfirmed messages")}.`;
  if (stuck < unconfirmed) return `${counts} A recent delivery is not stuck yet.`;
  const unknown = fates.unknown ? " Its fate is unknown if one may have done so outside the capture." : "";
  return `${counts} They differ because a message can be delivered several times, and another consumer can settle it.${unknown}`;
}

const capitalised = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);
