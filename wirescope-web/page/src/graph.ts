/** The graph of the unconfirmed messages and of the rate of messages. They share the axis of time. */

import type { Overview } from "broker-codecs";
import { byId } from "./dom";
import { duration, number } from "./text";

export function showGraph(timeline: Overview["timeline"]): void {
  const isShown = timeline !== undefined && timeline.messages.some((count) => count > 0);
  byId("graph-section").hidden = !isShown;
  if (!isShown) return;
  const { messages, unconfirmed, seconds, start } = timeline;
  const most = draw("graph-unconfirmed", unconfirmed);
  byId("graph-unconfirmed-text").textContent = `Unconfirmed: ${most === 0 ? "none" : `up to ${number(most)}`}`;
  const busiest = draw("graph-rate", messages);
  const rate = (busiest / seconds).toLocaleString("en", { maximumSignificantDigits: 3 });
  // A short burst would look like a high rate, so the count comes first.
  byId("graph-rate-text").textContent = `New: up to ${number(busiest)} in ${duration(seconds)} (${rate} a second)`;
  byId("graph-start").textContent = `${start.slice(0, 10)} ${start.slice(11, 23)} UTC`;
  byId("graph-end").textContent = `+${duration(seconds * messages.length)}`;
}

/** Draws values as steps in a square of size 1. Returns the highest value, which fills the square. */
function draw(id: string, values: number[]): number {
  const most = Math.max(...values);
  const steps = values.map((value, at) => `V${1 - value / Math.max(1, most)}H${(at + 1) / values.length}`);
  byId(id).setAttribute("d", `M0 1${steps.join("")}V1z`);
  return most;
}
