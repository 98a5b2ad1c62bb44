/** The error of a filter box, with a search for text that is no filter. */

import { byId } from "./dom";
import { shorten } from "./text";

/** Finds an operator after a name, as in a filter with a typing error. Other text is more likely meant for a search. */
const CONDITION = /\s([!=<>]=?|exists|matches|contains|starts|ends)(\s|$)/i;

/** Shows the error of the box with this ID, or none. With an error, a button passes the text of the box to `search`. */
export function showFilterError(id: string, error: string, search: (text: string) => void): void {
  const box = byId<HTMLInputElement>(id);
  const text = box.value.trim().replace(/^"([^"]+)"$/, "$1");
  const button = byId(`${id}-search`);
  box.setAttribute("aria-invalid", String(error !== ""));
  byId(`${id}-failure`).hidden = error === "";
  byId(`${id}-error`).textContent = error;
  button.hidden = error === "";
  button.textContent = `Search for “${shorten(text, 40)}”`;
  button.onclick = () => search(text);
}

/** Moves the focus back after Enter has applied an invalid filter. Unless that looks like a condition, another Enter starts the search. */
export function focusFilterError(id: string): void {
  const box = byId<HTMLInputElement>(id);
  (CONDITION.test(box.value) ? box : byId(`${id}-search`)).focus();
}
