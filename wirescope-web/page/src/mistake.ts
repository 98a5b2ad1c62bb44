/** The error of a filter box, with a search for text that is no filter. */

import { byId } from "./dom";
import { shorten } from "./text";

/** Finds a comparison or a test. Without one, the user more likely wants a search. */
const CONDITION = /[=<>]|\s(exists|matches|contains|starts|ends)\b/i;

/** Shows the error of the box with this ID, or none. If the box has plain text, a button passes that to `search`. */
export function showFilterError(id: string, error: string, search: (text: string) => void): void {
  const box = byId<HTMLInputElement>(id);
  const text = box.value.trim().replace(/^"(.+)"$/, "$1");
  const button = byId(`${id}-search`);
  box.setAttribute("aria-invalid", String(error !== ""));
  byId(`${id}-failure`).hidden = error === "";
  byId(`${id}-error`).textContent = error;
  button.hidden = error === "" || CONDITION.test(text);
  button.textContent = `Search for “${shorten(text, 40)}”`;
  button.onclick = () => search(text);
}

/** Moves the focus back after Enter has applied an invalid filter. If there is a search, another Enter starts it. */
export function focusFilterError(id: string): void {
  const button = byId(`${id}-search`);
  (button.hidden ? byId(id) : button).focus();
}
