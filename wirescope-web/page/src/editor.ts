/** The editor of one field: its text, and the switch between two forms of it. */

import { stringify } from "broker-codecs";
import { make, showText } from "./dom";
import { fromEditable, plain, toEditable } from "./text";
import { convert, describeTyped, fromTyped, isForBytes, isHex, readTyped, toTyped, type Form, type Typed } from "./typed";

const LABELS: Partial<Record<Form, string>> = { text: "Text", hex: "Hex", string: "String", number: "Number", boolean: "Boolean", json: "JSON" };

export class Editor {
  readonly input = make("input");
  /** The input, with the switch if there is one. */
  readonly element = make("span", "editor", this.input);

  readonly #buttons = new Map<Form, HTMLElement>();
  #form: Form;
  /** Bytes that are not UTF-8, while the form is text. They stay the value until something is typed. */
  #unshown: string | undefined;
  /** False until something is typed. */
  #isTouched = false;
  /** The value with which it was opened or refused. */
  #decided: string;

  /** `text` is the value without quotes, or hexadecimal bytes. It opens in `form`, but bytes that are not UTF-8 open as digits. */
  constructor(name: string, text: string, form: Form, other: Form | undefined) {
    this.#form = form;
    this.input.setAttribute("aria-label", `Value of ${plain(name)}`);
    this.input.addEventListener("input", () => {
      this.#unshown = undefined;
      this.#isTouched = true;
      this.showHint();
    });
    this.#listenToClipboard();
    if (other !== undefined) this.#addSwitch(isForBytes(form) ? ["text", "hex"] : [form, other]);
    const typed = isForBytes(form) ? toTyped(text, form) : toEditable(text);
    this.#show(typed === undefined ? "hex" : form, typed ?? text);
    this.#decided = this.#meaning;
  }

  /** The typed value, or undefined if nothing was typed. */
  get typed(): Typed | undefined {
    return this.#isTouched ? this.#read() : undefined;
  }

  #read(): Typed {
    return this.#unshown === undefined ? readTyped(this.input.value, this.#form) : { values: [stringify(this.#unshown)] };
  }

  /** A text that is the same for the same value in either form. */
  get #meaning(): string {
    const typed = this.#read();
    return "values" in typed ? typed.values.join() : `invalid ${this.input.value}`;
  }

  /** True if it has a value about which the user has not decided yet. */
  get isChanged(): boolean {
    return this.#meaning !== this.#decided;
  }

  /** True once a value was refused. */
  get isRefused(): boolean {
    return this.input.hasAttribute("aria-invalid");
  }

  refuse(): void {
    this.#decided = this.#meaning;
    this.input.setAttribute("aria-invalid", "true");
  }

  /** Switches to the other form. */
  toggle(): void {
    const other = [...this.#buttons.keys()].find((form) => form !== this.#form);
    if (other !== undefined) this.#switchTo(other);
  }

  showHint(): void {
    const isUnshown = this.#unshown !== undefined;
    const hint = this.#buttons.size > 0 || this.#form === "json" ? describeTyped(this.input.value, this.#form) : undefined;
    showText("edit-hint", isUnshown ? "These bytes are not UTF-8. Type a text to replace them, or switch back with F2." : hint);
  }

  /** An input element drops line breaks, so it has escapes where the clipboard has the characters themselves. */
  #listenToClipboard(): void {
    // Unlike `setRangeText`, this can be undone, and sends the event `input`.
    const replace = (text: string) => document.execCommand("insertText", false, text);
    this.input.onpaste = (event) => {
      const text = event.clipboardData?.getData("text/plain");
      if (!text || this.#form === "hex") return;
      event.preventDefault();
      replace(toEditable(text));
    };
    this.input.oncopy = this.input.oncut = (event) => {
      const { value, selectionStart, selectionEnd } = this.input;
      const selected = value.slice(selectionStart ?? 0, selectionEnd ?? 0);
      if (selected === fromEditable(selected)) return;
      event.preventDefault();
      event.clipboardData?.setData("text/plain", fromEditable(selected));
      if (event.type === "cut") replace("");
    };
  }

  #addSwitch(forms: Form[]): void {
    for (const form of forms) {
      const button = make("button", "", LABELS[form] ?? form);
      // Tab applies the edit, so the switch has a key instead.
      button.tabIndex = -1;
      button.title = "Edit the value in this form (F2)";
      // The switch takes the place of the button Edit, and would get the second half of a double click on it.
      button.onclick = ({ detail }) => (detail > 1 ? this.input.focus() : this.#switchTo(form));
      this.#buttons.set(form, button);
    }
    const group = make("span", "switch", ...this.#buttons.values());
    // The input keeps the focus, because only it handles Enter and Esc.
    group.onmousedown = (event) => event.preventDefault();
    group.setAttribute("role", "group");
    group.setAttribute("aria-label", "Form of the value");
    this.element.append(group);
  }

  /** Shows the same value in a form. What is no valid digits stays as it is, because it was meant as text. */
  #switchTo(form: Form): void {
    const old = this.#form;
    this.input.focus();
    if (form === old) return;
    if (isForBytes(old) && isForBytes(form)) {
      const digits = this.#unshown ?? fromTyped(this.input.value, old);
      const typed = isHex(digits) ? toTyped(digits, form) : this.input.value;
      this.#unshown = typed === undefined ? digits : undefined;
      this.#show(form, typed ?? "");
    } else {
      this.#show(form, convert(this.input.value, old, form));
    }
    this.input.select();
    this.showHint();
  }

  #show(form: Form, typed: string): void {
    this.#form = form;
    this.input.value = typed;
    for (const [own, button] of this.#buttons) button.setAttribute("aria-pressed", String(own === form));
  }
}
