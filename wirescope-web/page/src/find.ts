/** The box that finds text or bytes in the frames. */

import { fromHex } from "broker-codecs";
import type { Client } from "./client";
import type { Details } from "./details";
import { byId } from "./dom";
import type { FrameList } from "./list";
import type { Found } from "./messages";
import { say } from "./status";
import { caseAdvice, fromEditable, messageOf, number } from "./text";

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
      const isBytes = /^0x(\s*[0-9a-f]\s*[0-9a-f])+\s*$/i.test(text);
      const find = (bytes: Uint8Array) => this.#client.ask("find", { text, bytes, from, step, within: this.#list.shown });
      say("Searching…");
      let found = isBytes ? await find(fromHex(text.slice(2))) : undefined;
      // A payload can also have "0xCAFE" as text.
      if (turn === this.#turn) found ??= await find(new TextEncoder().encode(text));
      if (turn !== this.#turn) return;
      this.element.setAttribute("aria-invalid", String(found === undefined));
      const advice = /^0x/i.test(text) ? " For bytes, type pairs of hexadecimal digits after 0x." : caseAdvice(text);
      if (found === undefined) return say(`${typed} was not found in the frames shown.${isBytes ? "" : advice}`);
      this.#found = found;
      say(`Found in frame ${number(found.frame + 1)}${found.isCompressed ? ", in a compressed payload" : ""}.`);
      if (found.frame === this.#details.frame) this.reveal();
      else this.#list.select(found.frame);
    } catch (error) {
      this.element.setAttribute("aria-invalid", "true");
      say(messageOf(error));
    }
  }
}
