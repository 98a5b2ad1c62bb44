/** The filter box. */

import { Mark } from "broker-codecs";
import type { Client } from "./client";
import { byId } from "./dom";
import type { Frames } from "./frames";
import type { Matches } from "./messages";
import { focusFilterError, showFilterError } from "./mistake";
import { messageOf, number } from "./text";

/** The time to wait for the next key, in milliseconds. */
const PAUSE = 200;

export class FilterBar {
  /** Called when another filter takes effect. */
  onStart: () => void = () => {};
  /** Called with the frames that match, or undefined for all, and the number of frames that were searched. */
  onShow: (found: Uint32Array | undefined, searched: number) => void = () => {};

  /** Called after `jump`, when the first frame has been found. */
  onJump: () => void = () => {};
  /** Called to find a text that is no filter. */
  onSearch: (text: string) => void = () => {};

  readonly #client: Client;
  readonly #box = byId<HTMLInputElement>("filter");
  readonly #errors = byId("only-errors");
  #frames: Frames | undefined;
  #found: Uint32Array[] = [];
  #timer = 0;
  /** The current filter. */
  #active = "";
  /** The number of the current filter. Results of earlier filters are ignored. */
  #number = 0;
  #isJump = false;
  /** Makes the filter that the box is waiting for. */
  #making: (() => Promise<string>) | undefined;

  constructor(client: Client) {
    this.#client = client;
    client.onMatches = (matches) => this.#take(matches);
    this.#box.addEventListener("input", () => {
      clearTimeout(this.#timer);
      this.#timer = window.setTimeout(() => void this.#run(), PAUSE);
    });
    this.#box.addEventListener("keydown", (event) => {
      if (event.key === "Escape") {
        if (this.#box.value === "") byId("list").focus();
        this.#box.value = "";
        void this.#run();
      }
    });
    byId("filterbar").addEventListener("submit", (event) => {
      event.preventDefault();
      clearTimeout(this.#timer);
      byId("list").focus();
      void this.#run();
    });
    this.#errors.onclick = () => {
      const pressed = this.#errors.getAttribute("aria-pressed") !== "true";
      this.#errors.setAttribute("aria-pressed", String(pressed));
      void this.#run();
    };
  }

  /** The text in the filter box. */
  get text(): string {
    return this.#box.value;
  }

  /** Sets the filter. */
  set(text: string): void {
    this.#box.value = text;
    clearTimeout(this.#timer);
    void this.#run();
  }

  /** Replaces the filter and the choice of errors, and goes to the first frame that matches. */
  jump(text: string, onlyErrors: boolean): void {
    this.#errors.setAttribute("aria-pressed", String(onlyErrors));
    this.#box.value = text;
    clearTimeout(this.#timer);
    void this.#run(true);
  }

  /** Like `jump`, for a filter that the worker must make first. Another filter or capture can come before it. */
  async jumpWhenKnown(make: () => Promise<string>): Promise<void> {
    this.clear();
    const mine = this.#number;
    this.#making = make;
    this.#tell("Searching…");
    this.onShow(new Uint32Array(), 0);
    const text = await make().catch(() => "");
    if (mine === this.#number) this.jump(text, false);
  }

  /** Returns a function that restores the filter as it is now. */
  remember(): () => void {
    const making = this.#making;
    const text = this.text;
    const onlyErrors = this.#onlyErrors;
    return () => {
      if (making !== undefined) return void this.jumpWhenKnown(making);
      if (this.#making === undefined && text === this.text && onlyErrors === this.#onlyErrors) return;
      // An invalid filter would leave the frames of the other one.
      this.clear();
      this.onShow(undefined, 0);
      this.#errors.setAttribute("aria-pressed", String(onlyErrors));
      this.set(text);
    };
  }

  /** Shows all frames of another capture. */
  clear(): void {
    this.#box.value = "";
    this.#errors.setAttribute("aria-pressed", "false");
    this.suspend();
  }

  /** Shows all frames while a capture is read again. The filter stays, and applies to the new frames. */
  suspend(): void {
    clearTimeout(this.#timer);
    this.#stop();
    this.#active = this.#box.value.trim();
    this.#found = [];
    this.#fail("");
    this.#tell("");
    byId("frame-none").hidden = true;
  }

  /** Applies the filter again, because a frame has changed. */
  repeat(): void {
    if (this.#active !== "" || this.#onlyErrors) void this.#run();
  }

  /** Called when there are more frames. They are filtered after the capture is read. */
  grown(frames: Frames): void {
    this.#frames = frames;
    if (this.#active !== "" || this.#onlyErrors) {
      clearTimeout(this.#timer);
      this.#timer = window.setTimeout(() => void this.#run(), PAUSE);
    }
  }

  get #onlyErrors(): boolean {
    return this.#errors.getAttribute("aria-pressed") === "true";
  }

  /** Stops the current search. */
  #stop(): void {
    if (this.#active !== "") void this.#client.ask("stopFilter");
    this.#number++;
    this.#making = undefined;
  }

  async #run(isJump = false): Promise<void> {
    this.#isJump = isJump;
    this.#stop();
    this.#found = [];
    this.#active = this.#box.value.trim();
    this.#fail("");
    this.onStart();
    if (this.#active === "") {
      const found = this.#onlyErrors ? this.#frames?.erroneous() : undefined;
      this.#tell(found === undefined ? "" : `${number(found.length)} shown`);
      this.#show(found, Number.POSITIVE_INFINITY);
      return;
    }
    const mine = this.#number;
    try {
      await this.#client.ask("filter", this.#active, mine);
    } catch (error) {
      if (mine !== this.#number) return;
      this.#fail(messageOf(error));
      if (document.activeElement === byId("list")) focusFilterError("filter");
    }
  }

  #take({ filter, found, searched, done }: Matches): void {
    if (filter !== this.#number) return;
    const isWanted = (frame: number) => !this.#onlyErrors || ((this.#frames?.marks(frame) ?? 0) & Mark.ERROR) !== 0;
    this.#found.push(found.filter(isWanted));
    const all = join(this.#found);
    this.#found = [all];
    const total = this.#frames?.length ?? searched;
    const percent = Math.floor((100 * searched) / Math.max(1, total));
    this.#tell(done ? `${number(all.length)} of ${number(total)} shown` : `${number(all.length)} found, ${percent} %`);
    this.#show(all, done ? Number.POSITIVE_INFINITY : searched);
  }

  #show(found: Uint32Array | undefined, searched: number): void {
    byId("frame-none").hidden = found?.length !== 0 || searched !== Number.POSITIVE_INFINITY;
    this.onShow(found, searched);
    if (!this.#isJump || found?.length === 0) return;
    this.#isJump = false;
    this.onJump();
  }

  #tell(text: string): void {
    byId("shown").textContent = text;
  }

  #fail(text: string): void {
    showFilterError("filter", text, (wanted) => {
      this.set("");
      this.onSearch(wanted);
    });
  }
}

function join(parts: Uint32Array[]): Uint32Array {
  const all = new Uint32Array(parts.reduce((length, part) => length + part.length, 0));
  let at = 0;
  for (const part of parts) {
    all.set(part, at);
    at += part.length;
  }
  return all;
}
