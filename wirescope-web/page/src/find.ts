/** The box that finds text or bytes in the frames. */

import { fromHex } from "broker-codecs";
import type { Client } from "./client";
import type { Details } from "./details";
import { byId } from "./dom";
import type { FrameList } from "./list";
import type { Found } from "./messages";
import { digitsOf, isBytes } from "./spelling";
import { say } from "./status";
import { caseAdvice, fromEditable, messageOf, number } from "./text";

/** What a typed text can mean, with the words that tell the user so. */
interface Reading {
  text: string;
  bytes: Uint8Array;
  note: string;
}

/** Returns the meanings of a text in the order in which they are tried. Each is also text, because a payload can contain "0xCAFE". */
function readingsOf(text: string): Reading[] {
  const asText = (text: string, note: string): Reading => ({ text, bytes: new TextEncoder().encode(text), note });
  const asTyped = asText(text, "");
  if (isBytes(text)) {
    const bytes = fromHex(digitsOf(text) ?? "");
    return /^0x/i.test(text) ? [{ text, bytes, note: "" }, asTyped] : [asTyped, { text, bytes, note: ", as bytes" }];
  }
  // The fields show the text of bytes in quotes.
  if (/^".+"$/s.test(text)) return [asTyped, asText(text.slice(1, -1), ", without the quotes")];
  return [asTyped];
}

/** Returns a sentence for a text that was not found. */
function adviceFor(text: string): string {
  if (isBytes(text)) return "";
  const forBytes = " For bytes, type pairs of hexadecimal digits after 0x.";
  if (/^0x/i.test(text)) return forBytes;
  return digitsOf(text) !== undefined ? forBytes + caseAdvice(text) : caseAdvice(text);
}

export class FindBox {
  readonly element = byId<HTMLInputElement>("find");
  readonly #client: Client;
  readonly #list: FrameList;
  readonly #details: Details;
  /** The last result for the text in the box. */
  #found: Found | undefined;
  /** Increases with each search and capture. Answers to earlier ones are ignored. */
  #turn = 0;

  constructor(client: Client, list: FrameList, details: Details) {
    this.#client = client;
    this.#list = list;
    this.#details = details;
    this.element.onkeydown = (event) => {
      if (event.key === "Enter") void this.#find(event.shiftKey ? -1 : 1);
      else if (event.key === "Escape") details.hex.element.focus();
    };
    this.element.oninput = () => this.reset(this.element.value);
  }

  /** Sets the text, and forgets the last result. */
  reset(text: string): void {
    this.#turn++;
    this.#found = undefined;
    if (this.element.value !== text) this.element.value = text;
    this.element.removeAttribute("aria-invalid");
  }

  /** Finds a text, and moves the focus to the box, where Enter finds the next place. */
  start(text: string): void {
    this.reset(text);
    this.element.focus();
    void this.#find(1);
  }

  /** Selects the last result, if it is in the frame that is shown. */
  reveal(): void {
    if (this.#found !== undefined && this.#found.frame === this.#details.frame) this.#details.reveal(this.#found);
  }

  /** Finds the next or previous match in the visible frames. */
  async #find(step: 1 | -1): Promise<void> {
    const typed = this.element.value;
    if (typed === "") return;
    const turn = ++this.#turn;
    const frame = this.#list.selected ?? 0;
    const from = { frame, rank: this.#found?.frame === frame ? this.#found.rank : undefined };
    try {
      // Copied text often has a space at one end. `\u{20}` still finds one there.
      const text = fromEditable(typed.trim() || typed);
      say("Searching…");
      let found: Found | undefined;
      let note = "";
      for (const reading of readingsOf(text)) {
        found = await this.#client.ask("find", { text: reading.text, bytes: reading.bytes, from, step, within: this.#list.shown });
        if (turn !== this.#turn) return;
        note = reading.note;
        if (found !== undefined) break;
      }
      this.element.setAttribute("aria-invalid", String(found === undefined));
      if (found === undefined) return say(`${typed} was not found in the frames shown.${adviceFor(text)}`);
      this.#found = found;
      say(`Found in frame ${number(found.frame + 1)}${note}${found.isCompressed ? ", in a compressed payload" : ""}.`);
      if (found.frame === this.#details.frame) this.reveal();
      else this.#list.select(found.frame);
    } catch (error) {
      this.element.setAttribute("aria-invalid", "true");
      say(messageOf(error));
    }
  }
}
