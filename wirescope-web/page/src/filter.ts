/** The filter of the frames. */

import { Mark } from "broker-codecs";
import { FilterBox } from "./box";
import type { Client } from "./client";
import { byId } from "./dom";
import type { Frames } from "./frames";
import type { Matches } from "./messages";
import { messageOf, number } from "./text";

export class FilterBar {
  /** Called when another filter takes effect. */
  onStart: () => void = () => {};
  /** Called when the frames that are shown are outdated, and the next ones are not known yet. */
  onWait: () => void = () => {};
  /** Called with the frames that match, or undefined for all, and the number of frames that were searched. */
  onShow: (found: Uint32Array | undefined, searched: number) => void = () => {};
  /** Called after `jump`, when the first frame has been found. */
  onJump: () => void = () => {};
  /** Called to find a text that is no filter. */
  onSearch: (text: string) => void = () => {};

  readonly #client: Client;
  readonly #box = new FilterBox("");
  readonly #errors = byId("only-errors");
  #frames: Frames | undefined;
  #found = new Uint32Array();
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
    this.#box.onApply = (text) => this.set(text);
    this.#box.onLeave = () => this.set("");
    this.#box.onSearch = (text) => {
      this.set("");
      this.onSearch(text);
    };
    this.#errors.onclick = () => {
      this.#onlyErrors = !this.#onlyErrors;
      this.#wait();
      void this.#run();
    };
  }

  /** The text in the filter box. */
  get text(): string {
    return this.#box.text;
  }

  /** Sets the filter. */
  set(text: string): void {
    this.#box.text = text;
    void this.#run();
  }

  /** Replaces the filter and the choice of errors, and goes to the first frame that matches. */
  jump(text: string, onlyErrors: boolean): void {
    this.#onlyErrors = onlyErrors;
    this.#box.text = text;
    this.#wait();
    void this.#run(true);
  }

  /** Like `jump`, for a filter that the worker must make first. Another filter or capture can come before it. */
  async jumpWhenKnown(make: () => Promise<string>): Promise<void> {
    this.clear();
    const mine = this.#number;
    this.#making = make;
    this.#wait();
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
      this.#onlyErrors = onlyErrors;
      this.set(text);
    };
  }

  /** Shows all frames of another capture. */
  clear(): void {
    this.#box.text = "";
    this.#onlyErrors = false;
    this.suspend();
  }

  /** Shows all frames while a capture is read again. The filter stays, and applies to the new frames. */
  suspend(): void {
    this.#box.cancel();
    this.#restart();
    this.#box.showResult(this.#active === "" ? "" : "Not filtered yet");
    byId("frame-none").hidden = true;
  }

  /** Applies the filter again, because a frame has changed. */
  repeat(): void {
    if (this.#active !== "" || this.#onlyErrors) void this.#run();
  }

  /** Called when there are more frames. They are filtered after the capture is read. */
  grown(frames: Frames): void {
    this.#frames = frames;
    if (this.#active !== "" || this.#onlyErrors) this.#box.applyLater();
  }

  get #onlyErrors(): boolean {
    return this.#errors.getAttribute("aria-pressed") === "true";
  }

  set #onlyErrors(onlyErrors: boolean) {
    this.#errors.setAttribute("aria-pressed", String(onlyErrors));
  }

  /** Stops the current search, and takes the text of the box as the next filter. */
  #restart(): void {
    if (this.#active !== "") void this.#client.ask("stopFilter");
    this.#number++;
    this.#making = undefined;
    this.#found = new Uint32Array();
    this.#active = this.text.trim();
    this.#box.showError("");
  }

  async #run(isJump = false): Promise<void> {
    const isNew = this.#active !== this.text.trim();
    this.#isJump = isJump;
    this.#restart();
    this.onStart();
    if (this.#active === "") {
      const found = this.#unfiltered();
      this.#box.showResult(found === undefined ? "" : `${number(found.length)} shown`);
      this.#show(found, Number.POSITIVE_INFINITY);
      return;
    }
    if (isNew) this.#wait();
    const mine = this.#number;
    try {
      await this.#client.ask("filter", this.#active, mine);
    } catch (error) {
      if (mine !== this.#number) return;
      const found = this.#unfiltered();
      const total = this.#frames?.length ?? 0;
      this.#box.showCount(found?.length ?? total, total, messageOf(error));
      this.onShow(found, Number.POSITIVE_INFINITY);
    }
  }

  /** Returns the frames that are shown without a filter, or undefined for all. */
  #unfiltered(): Uint32Array | undefined {
    return this.#onlyErrors ? this.#frames?.erroneous() : undefined;
  }

  #wait(): void {
    this.#box.showResult("Searching…");
    byId("frame-none").hidden = true;
    this.onWait();
  }

  #take({ filter, found, searched, done }: Matches): void {
    if (filter !== this.#number) return;
    const isWanted = (frame: number) => !this.#onlyErrors || ((this.#frames?.marks(frame) ?? 0) & Mark.ERROR) !== 0;
    const wanted = found.filter(isWanted);
    const all = new Uint32Array(this.#found.length + wanted.length);
    all.set(this.#found);
    all.set(wanted, this.#found.length);
    this.#found = all;
    const total = this.#frames?.length ?? searched;
    const percent = Math.floor((100 * searched) / Math.max(1, total));
    if (done) this.#box.showCount(all.length, total);
    else this.#box.showResult(`${number(all.length)} found, ${percent} %`);
    this.#show(all, done ? Number.POSITIVE_INFINITY : searched);
  }

  #show(found: Uint32Array | undefined, searched: number): void {
    byId("frame-none").hidden = found?.length !== 0 || searched !== Number.POSITIVE_INFINITY;
    this.onShow(found, searched);
    if (!this.#isJump || found?.length === 0) return;
    this.#isJump = false;
    this.onJump();
  }
}
