/** The list of frames. */

import { Mark } from "broker-codecs";
import type { Client } from "./client";
import { byId, isModified, make, moved } from "./dom";
import type { Frames } from "./frames";
import type { RowText } from "./messages";
import { lowerBound } from "./sorted";
import { number } from "./text";
import { VirtualList } from "./virtual";

/** The maximum number of row texts that are cached. */
const KEPT = 4000;

const COLUMNS = ["number", "conn", "time", "offset", "type", "length", "info"] as const;
const TITLES = ["#", "Connection", "", "Offset", "Type", "Length", ""];
const ROW = 24;

/** The number of colours for connections. */
const COLORS = 8;

export class FrameList {
  /** Called when a frame is selected. */
  onSelect: (frame: number) => void = () => {};
  /** Called when Enter is pressed. */
  onEnter: () => void = () => {};

  readonly element = byId("list");
  readonly #client: Client;
  readonly #list: VirtualList;
  #frames: Frames;
  /** The visible frames, or undefined for all. */
  #shown: Uint32Array | undefined;
  /** The selected frame. A filter may hide it. */
  #selected: number | undefined;
  /** True if the list is scrolled to the selected frame or its place. */
  #isPlaced = true;
  /** True if times are times of day, false if they are seconds since the first frame. */
  #hasClock = false;
  #texts = new Map<number, RowText>();
  #asking = false;

  constructor(client: Client, frames: Frames) {
    this.#client = client;
    this.#frames = frames;
    this.#list = new VirtualList(this.element, ROW, {
      fill: (element, row) => this.#fill(element, row),
      shown: (first, end) => void this.#ask(first, end),
    });
    const head = byId("list-head");
    COLUMNS.forEach((name, at) => head.append(make("span", name, TITLES[at])));
    const time = make("button", "time-form");
    time.title = "Switch between seconds since the first frame and the time of day";
    time.onclick = () => {
      this.#hasClock = !this.#hasClock;
      time.textContent = this.#hasClock ? "Time (UTC)" : "Seconds";
      this.#list.refresh();
    };
    time.textContent = "Seconds";
    head.querySelector(".time")?.append(time);
    this.element.addEventListener("click", (event) => {
      const row = (event.target as Element).closest<HTMLElement>(".row")?.dataset["row"];
      if (row !== undefined) this.#choose(Number(row));
    });
    this.element.addEventListener("keydown", (event) => this.#key(event));
  }

  /** The selected frame, even if a filter hides it. */
  get selected(): number | undefined {
    return this.#selected;
  }

  /** The visible frames, or undefined for all. */
  get shown(): Uint32Array | undefined {
    return this.#shown;
  }

  /** The number of visible frames. */
  get count(): number {
    return this.#shown?.length ?? this.#frames.length;
  }

  /** Shows the frames of another capture. */
  open(frames: Frames): void {
    this.#frames = frames;
    this.#shown = undefined;
    this.#selected = undefined;
    this.#texts.clear();
    this.#list.rewind();
    this.update();
  }

  /** Called before other frames are shown, so that the list scrolls to the selected frame again. */
  refilter(): void {
    this.#isPlaced = false;
    // A row shows the message that matches.
    this.#texts = new Map();
  }

  /** Shows the given frames, or all. No more frames will be added before the index `searched`. */
  show(frames: Uint32Array | undefined, searched: number): void {
    this.#shown = frames;
    this.update();
    const selected = this.#selected ?? 0;
    if (this.#isPlaced || searched <= selected) return;
    this.#isPlaced = true;
    this.#list.center(Math.min(this.#rowFrom(selected), Math.max(0, this.count - 1)));
  }

  /** Called when frames were added or changed. */
  update(): void {
    const conns = this.#frames.hasConns;
    byId("panes").classList.toggle("with-conns", conns);
    byId("panes").style.setProperty("--conn-digits", String(String(this.#frames.highestConn - 1).length));
    this.element.setAttribute("aria-rowcount", String(this.count));
    const row = this.#row;
    if (row < 0) this.element.removeAttribute("aria-activedescendant");
    else this.element.setAttribute("aria-activedescendant", `frame-${row}`);
    this.#list.reset(this.count);
  }

  /** Called when a frame was edited. That can change other rows too, such as those of a renamed queue. */
  changed(): void {
    this.#texts = new Map();
    this.#list.refresh();
  }

  selectNone(): void {
    this.#selected = undefined;
    this.update();
  }

  /** Selects a frame, even if a filter hides it. */
  select(frame: number): void {
    const row = this.#rowOf(frame);
    if (row >= 0) return this.#choose(row);
    this.#selected = frame;
    this.update();
    this.onSelect(frame);
  }

  /**
   * Selects the next visible frame with an error in this direction, and continues at the other end. Returns false if
   * there is none.
   */
  selectError(step: 1 | -1): boolean {
    const from = this.#beside(step);
    for (let count = 1; count <= this.count; count++) {
      const row = (from + step * count + 2 * this.count) % this.count;
      if ((this.#frames.marks(this.#frameOf(row)) & Mark.ERROR) === 0) continue;
      this.#choose(row);
      return true;
    }
    return false;
  }

  /** Selects the first visible frame. */
  selectFirst(): void {
    if (this.count > 0) this.#choose(0);
  }

  #frameOf(row: number): number {
    return this.#shown === undefined ? row : (this.#shown[row] ?? 0);
  }

  /** The row of the selected frame, or -1 if it is hidden. */
  get #row(): number {
    return this.#selected === undefined ? -1 : this.#rowOf(this.#selected);
  }

  /** Returns the row of a frame, or -1 if it is hidden. */
  #rowOf(frame: number): number {
    const row = this.#rowFrom(frame);
    return row < this.count && this.#frameOf(row) === frame ? row : -1;
  }

  /** Returns the row of the first visible frame from `frame` on. */
  #rowFrom(frame: number): number {
    return this.#shown === undefined ? frame : lowerBound(this.#shown, frame);
  }

  /** Returns the row where a step starts: that of the selected frame or, if it is hidden, the one next to its place. */
  #beside(step: number): number {
    if (this.#selected === undefined) return step > 0 ? -1 : 0;
    const row = this.#row;
    return row >= 0 ? row : this.#rowFrom(this.#selected) - (step > 0 ? 1 : 0);
  }

  #choose(row: number): void {
    this.#selected = this.#frameOf(row);
    this.#list.refresh();
    this.#list.reveal(row);
    this.element.setAttribute("aria-activedescendant", `frame-${row}`);
    this.onSelect(this.#frameOf(row));
  }

  #key(event: KeyboardEvent): void {
    if (isModified(event)) return;
    if (event.key === "Enter") {
      event.preventDefault();
      this.onEnter();
      return;
    }
    const step = /Down$/.test(event.key) ? 1 : -1;
    const to = moved(event.key, this.#beside(step), this.count, this.#list.page);
    if (to === undefined || this.count === 0) return;
    event.preventDefault();
    this.#choose(to);
  }

  #fill(element: HTMLElement, row: number): void {
    if (element.childElementCount === 0) {
      element.setAttribute("role", "row");
      for (const name of COLUMNS) {
        const cell = make("span", name);
        cell.setAttribute("role", "gridcell");
        element.append(cell);
      }
    }
    const frames = this.#frames;
    const frame = this.#frameOf(row);
    const marks = frames.marks(frame);
    const type = frames.type(frame);
    const text = this.#texts.get(frame);
    const conn = frames.conn(frame);
    element.id = `frame-${row}`;
    element.dataset["row"] = String(row);
    element.setAttribute("aria-rowindex", String(row + 1));
    element.setAttribute("aria-selected", String(frame === this.#selected));
    const state = [
      frame === this.#selected ? "selected" : "",
      marks & Mark.ERROR ? "error" : marks & Mark.FINDING ? "finding" : "",
      marks & Mark.EDITED ? "edited" : "",
    ];
    element.className = ["row", ...state].join(" ").trim();
    const cells = [
      number(frame + 1),
      conn === 0 ? "" : `${conn - 1} ${marks & Mark.SERVER_TO_CLIENT ? "◂ s2c" : "▸ c2s"}`,
      (this.#hasClock ? text?.time.slice(11, 26) : text?.since) ?? "",
      String(frames.offset(frame)),
      type.name || "unreadable",
      String(frames.size(frame)),
      text?.info ?? "",
    ];
    cells.forEach((cell, at) => {
      const child = element.children[at] as HTMLElement;
      if (child.textContent !== cell) child.textContent = cell;
    });
    (element.children[1] as HTMLElement).className = conn === 0 ? "conn" : `conn color-${(conn - 1) % COLORS}`;
    (element.children[2] as HTMLElement).title = text?.time ?? "";
    (element.children[4] as HTMLElement).dataset["protocol"] = type.protocol;
  }

  /** Requests the texts of the visible rows. */
  async #ask(first: number, end: number): Promise<void> {
    if (this.#asking) return;
    const frames = this.#frames;
    const known = this.#texts;
    const missing = [];
    for (let row = first; row < end; row++) {
      const frame = this.#frameOf(row);
      if (!this.#texts.has(frame)) missing.push(frame);
    }
    if (missing.length === 0) return;
    this.#asking = true;
    try {
      const texts = await this.#client.ask("rows", missing);
      if (frames !== this.#frames) return;
      if (known.size > KEPT) known.clear();
      missing.forEach((frame, at) => known.set(frame, texts[at] ?? { info: "", time: "", since: "" }));
      this.#list.refresh();
    } catch {
      // The capture was replaced. The texts of its rows are requested again.
    } finally {
      this.#asking = false;
    }
  }
}
