/** The box for the filter of the frames or of the messages, with its result and its error. */

import { byId } from "./dom";
import { number, shorten } from "./text";

/** The time to wait for the next key, in milliseconds. */
const PAUSE = 200;

/** Finds an operator after a name, as in a filter with a typing error. Other text is more likely meant for a search. */
const CONDITION = /\s([!=<>]=?|exists|matches|contains|starts|ends)(\s|$)/i;

export class FilterBox {
  /** Called when a filter was typed. */
  onApply: (text: string) => void = () => {};
  /** Called to find a text that is no filter. */
  onSearch: (text: string) => void = () => {};
  /** Called when Esc has left the empty box. */
  onLeave: () => void = () => {};

  readonly #prefix: string;
  readonly #input: HTMLInputElement;
  #timer = 0;

  /** The IDs of the elements start with `prefix`. */
  constructor(prefix: "" | "message-") {
    this.#prefix = prefix;
    this.#input = this.#part("filter");
    this.#input.oninput = () => this.applyLater();
    this.#input.onkeydown = (event) => {
      if (event.key !== "Escape") return;
      if (this.text !== "") return this.onApply("");
      this.#part("list").focus();
      this.onLeave();
    };
    this.#part("filterbar").onsubmit = (event) => {
      event.preventDefault();
      this.#part("list").focus();
      this.onApply(this.text);
    };
  }

  get text(): string {
    return this.#input.value;
  }

  set text(text: string) {
    this.cancel();
    if (this.text !== text) this.#input.value = text;
  }

  /** Applies the text after a pause, unless `cancel` or another text comes first. */
  applyLater(): void {
    this.cancel();
    this.#timer = window.setTimeout(() => this.onApply(this.text), PAUSE);
  }

  cancel(): void {
    clearTimeout(this.#timer);
  }

  showResult(text: string): void {
    this.#part("shown").textContent = text;
  }

  /** Shows how many rows are listed. Under an invalid filter, they are those without it. */
  showCount(shown: number, total: number, error = ""): void {
    this.showResult(`${error && "Not filtered: "}${number(shown)} of ${number(total)} shown`);
    this.showError(error);
  }

  /** Shows an error with a button that searches for the text, or no error. */
  showError(error: string): void {
    const button = this.#part("filter-search");
    this.#input.setAttribute("aria-invalid", String(error !== ""));
    this.#part("list").classList.toggle("unfiltered", error !== "");
    this.#part("filter-failure").hidden = error === "";
    this.#part("filter-error").textContent = error;
    button.hidden = error === "";
    button.textContent = `Search for “${shorten(this.#wanted, 40)}”`;
    // More may be typed before the click.
    button.onclick = () => this.onSearch(this.#wanted);
    // Enter has moved the focus to the list. Unless the text looks like a condition, another Enter starts the search.
    if (error !== "" && document.activeElement === this.#part("list")) (CONDITION.test(this.text) ? this.#input : button).focus();
  }

  /** The text to search for, without its quotes and outer spaces. */
  get #wanted(): string {
    return this.text.trim().replace(/^"([^"]+)"$/, "$1");
  }

  #part<E extends HTMLElement>(name: string): E {
    return byId(this.#prefix + name);
  }
}
