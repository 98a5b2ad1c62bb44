/** Makes filters for the messages of one consumer. */

import type { ConsumerRow, DeliveryRow, MessageRow } from "broker-codecs";
import { literal } from "./expression";

/** A consumer with its connection. The option `internalPage` of a capture adds `queueLabel` and `trouble`. */
export type PlacedConsumer = ConsumerRow & { conn: number | undefined; queueLabel?: string; trouble?: number[] };

/** The outcome of the deliveries that a problem counts. Only the stuck ones among the unconfirmed count. */
export type Outcome = "unconfirmed" | "rejected";

/** Returns true if `deliveredTo` can also select messages of another application, which has the same connection and queue. */
export function sharesQueue(consumer: PlacedConsumer, all: readonly PlacedConsumer[]): boolean {
  const isOther = (one: PlacedConsumer) => one.conn === consumer.conn && one.app !== consumer.app && inQueue(one) === inQueue(consumer);
  return consumer.app !== undefined && all.some(isOther);
}

/** Returns a filter for the messages that a consumer got. */
export function deliveredTo(consumer: PlacedConsumer): string {
  const { conn, app } = consumer;
  const own = conn === undefined ? "deliveries exists" : `deliveries.conn = ${conn}`;
  return allOf([own, inQueue(consumer), app !== undefined && `app = ${literal(app)}`]);
}

/** Returns a filter for the messages of a problem, and for the consumer's others with that outcome, such as those in flight. */
export function broadFilter(consumer: PlacedConsumer, outcome: Outcome | undefined): string {
  return allOf([deliveredTo(consumer), outcome && `outcome = ${outcome}`]);
}

/** Returns a filter for exactly the messages of a problem, or without `outcome` of a consumer. `rows` are those that `broadFilter` selects. */
export function exactFilter(consumer: PlacedConsumer, outcome: Outcome | undefined, rows: MessageRow[]): string {
  const { conn, app, stuck = 0 } = consumer;
  const isOwn = (one: DeliveryRow) => one.conn === conn && one.app === app && (outcome === undefined || one.outcome === outcome);
  // No consumer holds a Fila message that another one has confirmed.
  const mayBeReleased = outcome === "unconfirmed" && rows[0]?.protocol === "fila";
  const isReleased = (row: MessageRow, at: number) => mayBeReleased && row.fate === "confirmed" && at === row.deliveries.length - 1;
  const own = rows.flatMap((row) =>
    row.deliveries.flatMap((one, at) => (isOwn(one) && !isReleased(row, at) ? [{ row, at, time: one.time ?? "" }] : [])),
  );
  // The youngest unconfirmed deliveries may be merely in flight.
  const latest = outcome === "unconfirmed" && own.length > stuck ? own.map(({ time }) => time).sort()[stuck - 1] : undefined;
  const counted = own.filter(({ time }) => !latest || time <= latest);
  if (counted.length === 0 || new Set(counted.map(({ row }) => row)).size === rows.length) return broadFilter(consumer, outcome);
  const testsOf = (at: number) =>
    allOf([
      conn !== undefined && `deliveries[${at}].conn = ${conn}`,
      app !== undefined && `deliveries[${at}].app = ${literal(app)}`,
      outcome && `deliveries[${at}].outcome = ${outcome}`,
      latest && `deliveries[${at}].time <= ${latest}`,
      mayBeReleased && `(fate != confirmed or deliveries[${at + 1}] exists)`,
    ]);
  const positions = [...new Set(counted.map(({ at }) => at))].sort((a, b) => a - b);
  return allOf([inQueue(consumer), `(${positions.map(testsOf).join(" or ")})`]);
}

function inQueue({ queue, queueLabel }: PlacedConsumer): string | undefined {
  const name = queue ?? queueLabel;
  return name === undefined ? undefined : `queue = ${literal(name)}`;
}

function allOf(tests: (string | false | undefined)[]): string {
  return tests.filter(Boolean).join(" and ");
}
