/** The line at the foot of the page. */

import { byId } from "./dom";

export function say(text: string): void {
  byId("status").textContent = text;
}

/** Removes a text that is no longer true, unless another one has replaced it. */
export function unsay(text: string): void {
  if (byId("status").textContent === text) say("");
}

/** Shows how much of a capture is read, with the button that stops it. Without a value, hides both. */
export function showProgress(percent?: number): void {
  const bar = byId("progress");
  bar.hidden = percent === undefined;
  byId("cancel").hidden = percent === undefined;
  if (percent === undefined) return;
  bar.setAttribute("aria-valuenow", String(percent));
  (bar.firstElementChild as HTMLElement).style.width = `${percent}%`;
}
