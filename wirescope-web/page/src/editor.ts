/** The editor of one field: its text, and for bytes the switch between text and hexadecimal digits. */

import { stringify, type Json } from "broker-codecs";
import { make, showText } from "./dom";
import { fromEditable, plain, toEditable } from "./text";
import { describeTyped, fromTyped, isHex, toTyped, type Form } from "./typed";

const LABELS: Record<Form, string> = { text: "Text", hex: "Hex" };

export class Editor {
  readonly input = make("input");
  /** The input, with the switch if there is one. */
  readonly element = make("span", "editor", this.input);

  readonly #value: Json;
  readonly #buttons = new Map<Form, HTMLElement>();
  /** The form of bytes, or undefined for another value. */
  #form: Form | undefined;
  /** Bytes that are not UTF-8, while the form is text. They stay the value until something is typed. */
  #unshown: string | undefined;
  /** The value with which it was opened or refused. */
  #decided: string;

  /** With a `form`, the value is hexadecimal bytes. Those that are not UTF-8 open as digits. */
  constructor(name: string, value: Json, form: Form | undefined) {
    this.#value = value;
    this.input.setAttribute("aria-label", `Value of ${plain(name)}`);
    this.input.addEventListener("input", () => {
      this.#unshown = undefined;
      this.showHint();
    });
    const text = typeof value === "string" ? value : stringify(value);
    if (form === undefined) {
      this.input.value = toEditable(text);
    } else {
      this.#addSwitch();
      const typed = toTyped(text, form);
      this.#show(typed === undefined ? "hex" : form, typed ?? text);
    }
    this.#decided = this.json;
  }

  /** The typed value as JSON text. */
  get json(): string {
    if (this.#form !== undefined) return stringify(this.#unshown ?? fromTyped(this.input.value, this.#form));
    const text = fromEditable(this.input.value);
    if (typeof this.#value === "string") return stringify(text);
    // JSON has no leading zeros, so `007` would become a string.
    const isNumber = typeof this.#value === "number" || typeof this.#value === "bigint";
    return asJson(isNumber ? text.replace(/^\s*(-?)0+(\d+(?:\.\d+)?)\s*$/, "$1$2") : text);
  }

  /** True if it has a value about which the user has not decided yet. */
  get isChanged(): boolean {
    return this.json !== this.#decided;
  }

  /** True once a value was refused. */
  get isRefused(): boolean {
    return this.input.hasAttribute("aria-invalid");
  }

  refuse(): void {
    this.#decided = this.json;
    this.input.setAttribute("aria-invalid", "true");
  }

  /** Switches bytes to the other form. */
  toggle(): void {
    this.#switchTo(this.#form === "text" ? "hex" : "text");
  }

  showHint(): void {
    const isUnshown = this.#unshown !== undefined;
    const hint = this.#form && describeTyped(this.input.value, this.#form);
    showText("edit-hint", isUnshown ? "These bytes are not UTF-8. Type a text to replace them, or switch back with F2." : hint);
  }

  #addSwitch(): void {
    for (const form of ["text", "hex"] as const) {
      const button = make("button", "", LABELS[form]);
      // Tab applies the edit, so the switch has a key instead.
      button.tabIndex = -1;
      button.title = `Edit the bytes as ${form === "text" ? "text" : "hexadecimal digits"} (F2)`;
      // The switch takes the place of the button Edit, and would get the second half of a double click on it.
      button.onclick = ({ detail }) => (detail > 1 ? this.input.focus() : this.#switchTo(form));
      this.#buttons.set(form, button);
    }
    const group = make("span", "switch", ...this.#buttons.values());
    // The input keeps the focus, because only it handles Enter and Esc.
    group.onmousedown = (event) => event.preventDefault();
    group.setAttribute("role", "group");
    group.setAttribute("aria-label", "Form of the bytes");
    this.element.append(group);
  }

  /** Shows the same bytes in a form. What is no valid digits stays as it is, because it was meant as text. */
  #switchTo(form: Form): void {
    if (this.#form === undefined) return;
    this.input.focus();
    if (form === this.#form) return;
    const digits = this.#unshown ?? fromTyped(this.input.value, this.#form);
    const typed = isHex(digits) ? toTyped(digits, form) : this.input.value;
    this.#unshown = typed === undefined ? digits : undefined;
    this.#show(form, typed ?? "");
    this.input.select();
    this.showHint();
  }

  #show(form: Form, typed: string): void {
    this.#form = form;
    this.input.value = typed;
    for (const [own, button] of this.#buttons) button.setAttribute("aria-pressed", String(own === form));
  }
}

/** Returns text that is valid JSON unchanged, and other text as a JSON string. */
function asJson(text: string): string {
  try {
    JSON.parse(text);
    return text;
  } catch {
    return stringify(text);
  }
}
