/** The overview of a capture: its problems, its messages over time, and its clients. */

import type { ClientRow, Fate, Overview } from "broker-codecs";
import { cut } from "./cut";
import { byId, make, showText } from "./dom";
import { confirmedBy, connection } from "./expression";
import { showGraph } from "./graph";
import { consumersOf, explainCounts, problemsOf, showMessagesOf, type Actions, type Consumer, type Place, type Problem, type Summary } from "./problems";
import { count, duration, number, plain, shorten, verdict } from "./text";

/** The number of problems of one kind, and of rows of a table, that are listed at first. */
const PROBLEMS = 5;
const ROWS = 200;

/** The maximum number of characters of a name that a client has chosen. */
const LONGEST = 240;

/** The maximum number of characters of a cell that stays on one line, such as a number with its unit. */
const SHORT = 16;

const FATES: Record<Fate, string> = {
  confirmed: "A consumer has confirmed them. In a fan-out queue, the primary has also deleted them.",
  confirmed_so_far: "At least this many applications of their fan-out queue have confirmed them. If it has more, they may wait for the others.",
  delivered: "They need no confirmation, as in a broadcast",
  accepted:
    "The broker accepted them, and they wait for an application, unless it got them outside the capture. " +
    "In a fan-out queue, other applications may have confirmed them.",
  unconfirmed: "An application that got them had not settled them when the capture ended",
  rejected: "An application rejected them",
  refused: "The broker answered the producer with an error",
  unknown: "A fate is unknown if the capture lacks what would prove it.",
};

const PROTOCOLS = { bmq: "BlazingMQ", fila: "Fila", mx: "MessageX" };

/** A number in a cell is a count, which gets separators. */
type Column<Row> = [title: string, cell: (row: Row) => string | number | undefined];

const CLIENT_COLUMNS: Column<ClientRow>[] = [
  ["Connection", ({ conn }) => conn?.toString()],
  ["Protocol", ({ protocol }) => PROTOCOLS[protocol]],
  ["Address", ({ address }) => address],
  ["Process", processOf],
  ["End", ({ end }) => end],
  ["Published", ({ published }) => published],
  ["Refused messages", ({ refused }) => refused],
  ["Refused requests", ({ refusedRequests }) => refusedRequests],
];

const CONSUMER_COLUMNS: Column<Consumer>[] = [
  ["Connection", ({ conn }) => conn?.toString()],
  ["Client", ({ client }) => client],
  ["Queue", ({ shortQueue }) => shortQueue],
  ["App", ({ app }) => app],
  ["Window", ({ windows }) => windows.map(({ messages }) => number(messages)).join(" → ")],
  ["Deliveries", ({ deliveries }) => deliveries],
  ["Confirmed", ({ confirmed }) => confirmed],
  ["Rejected", ({ rejected }) => (rejected > 0 ? rejected : undefined)],
  ["Stuck", ({ stuck }) => stuck],
  ["Handed back", ({ handedBack = 0 }) => (handedBack > 0 ? handedBack : undefined)],
  ["Unknown", ({ unknown }) => (unknown > 0 ? unknown : undefined)],
  ["Most unconfirmed", ({ mostUnconfirmed }) => mostUnconfirmed],
  ["Last unconfirmed", ({ lastUnconfirmed }) => lastUnconfirmed],
  ["Oldest", ({ oldestUnconfirmed }) => (oldestUnconfirmed === undefined ? undefined : duration(oldestUnconfirmed))],
  ["Held back", ({ heldBack }) => (heldBack ? duration(heldBack) : undefined)],
  ["Mean to confirm", ({ latency }) => latency && duration(latency.mean)],
  ["Max", ({ latency }) => latency && duration(latency.max)],
];

/** Shows only a text that says why there is no overview. */
export function clearOverview(text: string): void {
  byId("overview-body").hidden = true;
  byId("overview-summary").textContent = text;
}

export function showOverview(summary: Summary, actions: Actions): void {
  showFates(summary.overview, actions);
  const list = { limit: PROBLEMS, render: itemOf, wrap: (button: HTMLElement) => make("li", "", button) };
  const items = problemsOf(summary, actions).flatMap(({ problems, nouns }) => cut(problems, { ...list, nouns }));
  byId("problems").replaceChildren(...(items.length > 0 ? items : [make("li", "none", "None found.")]));
  showText("counts", explainCounts(summary));
  showGraph(summary.overview.timeline);
  // The rows with trouble come first.
  const clients = summary.clients.toSorted((a, b) => b.refused + b.refusedRequests - a.refused - a.refusedRequests);
  const consumers = consumersOf(summary.clients);
  const showFrames = ({ conn }: ClientRow) => actions.frames(conn === undefined ? "" : connection(conn));
  table("client", CLIENT_COLUMNS, clients, "frames", showFrames);
  table("consumer", CONSUMER_COLUMNS, consumers, "messages", (consumer) => showMessagesOf(consumer, consumers, actions));
  byId("overview-body").hidden = false;
}

function itemOf({ text, place, show }: Problem): HTMLElement {
  const button = make("button", "problem", make("span", "", plain(shorten(text, 2 * LONGEST))), make("small", "", `Show ${place}`));
  button.onclick = show;
  return make("li", "", button);
}

function showFates(overview: Overview, actions: Actions): void {
  const { fates, omitted } = overview;
  const total = Object.values(fates).reduce((sum, messages) => sum + messages, 0);
  const heading = byId("overview-summary");
  heading.textContent = total === 0 ? "No messages in this capture" : `${count(total, "message", "messages")}:`;
  for (const fate of Object.keys(FATES) as Fate[]) {
    for (const { text, filter } of countsOf(overview, fate)) {
      const button = make("button", `fate ${fate}`, text);
      button.title = FATES[fate];
      button.onclick = () => actions.messages(filter);
      heading.append(" ", button);
    }
  }
  if (fates.unknown) {
    const link = make("button", "link", "The notes say what is missing.");
    link.onclick = () => actions.notes(({ note }) => note === "unknown_fates");
    heading.append(" ", make("small", "", FATES.unknown, " ", link));
  }
  const rest = `The list and the graph lack ${number(omitted)} of them, because of the limit on memory; “wirescope messages” lists all.`;
  if (omitted > 0) heading.append(" ", make("small", "", rest));
}

/** Returns the counts of a fate as the last line of the program has them, each with the filter for its messages. */
function countsOf(overview: Overview, fate: Fate): { text: string; filter: string }[] {
  const messages = overview.fates[fate];
  if (messages === undefined) return [];
  if (fate !== "confirmed_so_far") return [{ text: `${number(messages)} ${fate}`, filter: `fate = ${fate}` }];
  return Object.entries(overview.confirmedBy).map(([confirmations, some = 0]) => {
    return { text: `${number(some)} ${verdict(fate, Number(confirmations))}`, filter: confirmedBy(Number(confirmations)) };
  });
}

function processOf({ process, pid, host, isBroker }: ClientRow): string {
  return [process, pid && `pid ${pid}`, host && `on ${host}`, isBroker && "(broker)"].filter(Boolean).join(" ");
}

/** Long names get at most two lines, so that many rows fit the screen. Their title has the whole text. */
function cellOf(text: string): HTMLElement {
  if (text.length <= SHORT) return make("td", "short", text || "–");
  const cell = make("td", "", make("span", "long", text));
  cell.title = text;
  return cell;
}

/** Fills a table, without the columns that are empty. Each row has a button that leads to `place`. */
function table<Row extends ClientRow | Consumer>(
  noun: "client" | "consumer",
  all: Column<Row>[],
  rows: Row[],
  place: Place,
  show: (row: Row) => void,
): void {
  const id = `${noun}s`;
  byId(`${id}-section`).hidden = rows.length === 0;
  const columns = all.filter(([, cell]) => rows.some((row) => (cell(row) ?? "") !== ""));
  const render = (row: Row) => {
    const values = columns.map(([, cell]) => cell(row) ?? "");
    const cells = values.map((value) => cellOf(typeof value === "number" ? number(value) : plain(shorten(value, LONGEST))));
    const button = make("button", "small", `Show ${place}`);
    button.onclick = () => show(row);
    return make("tr", "", ...cells, make("td", "", button));
  };
  const wrap = (button: HTMLElement) => make("tr", "", Object.assign(make("td", "", button), { colSpan: columns.length + 1 }));
  const head = make("tr", "", ...columns.map(([title]) => make("th", "", title)), make("td"));
  byId(id).replaceChildren(make("thead", "", head), make("tbody", "", ...cut(rows, { limit: ROWS, nouns: [noun, id], render, wrap })));
}
