/** The lists of keys and of filter examples. */

import { byId, make } from "./dom";

const KEYS: readonly (readonly [keys: string, about: string])[] = [
  ["v V", "next or previous view: overview, messages, frames; the browser's Back returns"],
  ["↑ ↓ PgUp PgDn Home End", "move in a list"],
  ["← →", "close or open a field; move among bytes"],
  ["*", "open all fields"],
  ["1 2 3", "go to the list, the details, the bytes or payload"],
  ["F6 Shift+F6", "go to the next or the previous of them"],
  ["Enter", "from a message to its frames, from a frame to its fields; edit a field"],
  ["e", "edit a field; Enter or Tab applies, Esc leaves"],
  ["F2", "while you edit: switch bytes between text and digits, or a MessageX value or a Fila text to JSON"],
  ["n N", "next or previous error"],
  ["r", "go to the frame's request or response"],
  ["/", "filter; Enter applies, Esc clears"],
  ["f F", "filter by the field's value; F adds it to the filter"],
  ["w", "follow the frame's connection"],
  ["b", "find text or bytes; Enter finds the next, Shift+Enter the previous"],
  ["c x", "copy the line as JSON, the selected bytes as hex"],
  ["o p s", "open a file, paste hex, samples"],
  ["t", "dark or light"],
  ["Esc", "close a dialog; without one, stop reading"],
  ["?", "this list"],
];

const FILTERS: readonly (readonly [filter: string, about: string])[] = [
  ["type = PUT", "frames of a type"],
  ["queue = orders", "frames about a queue, by its name or URI"],
  ["queueId = 3 and length > 1000", "a message of queue 3, in a frame of more than 1000 bytes"],
  ['payload contains "hello"', "text in a payload; also starts with, ends with"],
  ["payload starts with 0x7b22", "bytes in a payload"],
  ['payload matches "^[0-9]+$"', "a regular expression"],
  ["flags = ACK_REQUESTED", "one of several values"],
  ["type = ACK and status != SUCCESS", "BlazingMQ: acknowledgements with a refused message"],
  ["openQueue exists or openQueueResponse exists", "control messages of a kind"],
  ["requests.latency > 0.001", "responses that took more than a millisecond"],
  ["conn = 0 and dir = s2c", "one direction of a connection"],
  [".error exists", "malformed frames; error.reason says why"],
];

const MESSAGE_FILTERS: typeof FILTERS = [
  ["fate = unconfirmed", "also refused, accepted, confirmed, confirmed_so_far, rejected, delivered, unknown"],
  ["confirmations < 2 and fate != confirmed and fate != refused", "what still waits in a fan-out queue with two applications"],
  ["queue = orders and status != SUCCESS", "messages that this queue refused"],
  ["payload.orderId = 1234", "a member of a JSON payload"],
  ['payload contains "hello"', "text in a payload"],
  ["properties.region = eu", "a property or header"],
  ['properties contains "tr-95"', "text in the name or value of any of them"],
  ["routingKey = order.paid", "MessageX: messages with this routing key; also exchange"],
  ["deliveries[1] exists", "messages that were delivered again, or to several applications of a fan-out queue"],
  ["deliveries.latency > 2s", "messages that a consumer took long to settle"],
  ["conn = 0", "messages that a connection sent or got; also process and address"],
];

/** The arguments are called to set a filter. */
export function listenForHelp(filterFrames: (filter: string) => void, filterMessages: (filter: string) => void): void {
  const dialog = byId<HTMLDialogElement>("help-dialog");
  for (const [keys, about] of KEYS) row("keys", keys.split(" ").map((key) => make("kbd", "", key)), about);
  byId("help").onclick = () => dialog.showModal();
  examples("filter", FILTERS, filterFrames);
  examples("message-filter", MESSAGE_FILTERS, filterMessages);
}

/** Fills the dialog with the examples for the filter box `id`. */
function examples(id: string, filters: typeof FILTERS, use: (filter: string) => void): void {
  const dialog = byId<HTMLDialogElement>(`${id}-dialog`);
  for (const [filter, about] of filters) {
    const button = make("button", "example", filter);
    button.onclick = () => {
      dialog.close();
      use(filter);
    };
    row(`${id}s`, [button], about);
  }
  byId(`${id}-help`).onclick = () => dialog.showModal();
}

function row(table: string, head: HTMLElement[], about: string): void {
  const cell = make("th", "", ...head);
  cell.scope = "row";
  byId(table).append(make("tr", "", cell, make("td", "", about)));
}
