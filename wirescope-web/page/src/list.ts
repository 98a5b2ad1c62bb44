/** The list of frames. */

import { Mark } from "broker-codecs";
import type { Client } from "./client";
import { byId, make } from "./dom";
import type { Frames } from "./frames";
import { Grid } from "./grid";
import type { RowText } from "./messages";
import { number } from "./text";

const COLUMNS = ["number", "conn", "time", "offset", "type", "length", "info"] as const;
const TITLES = ["#", "Connection", "", "Offset", "Type", "Length", ""];

/** The number of colours for connections. */
const COLORS = 8;

export class FrameList extends Grid<RowText> {
  #frames: Frames;
  /** True if the list is scrolled to the selected frame or its place. */
  #isPlaced = true;
  /** True if times are times of day, false if they are seconds since the first frame. */
  #hasClock = false;

  constructor(client: Client, frames: Frames) {
    super(byId("list"), "frame", (indices) => client.ask("rows", indices));
    this.#frames = frames;
    const head = byId("list-head");
    COLUMNS.forEach((name, at) => head.append(make("span", name, TITLES[at] ?? "")));
    const time = make("button", "time-form", "Seconds");
    time.title = "Switch between seconds since the first frame and the time of day";
    time.onclick = () => {
      this.#hasClock = !this.#hasClock;
      time.textContent = this.#hasClock ? "Time (UTC)" : "Seconds";
      this.rows.refresh();
    };
    head.querySelector(".time")?.append(time);
  }

  /** Shows the frames of another capture. */
  open(frames: Frames): void {
    this.#frames = frames;
    this.setShown(undefined);
    this.selected = undefined;
    this.forgetTexts();
    this.rows.rewind();
    this.update();
  }

  /** Called before other frames are shown, so that the list scrolls to the selected frame again. */
  refilter(): void {
    this.#isPlaced = false;
    // A row shows the message that matches.
    this.forgetTexts();
  }

  /** Shows the given frames, or all. No more frames will be added before the index `searched`. */
  show(frames: Uint32Array | undefined, searched: number): void {
    // All frames stay where they are while an incomplete filter is being typed.
    if (frames === undefined && this.shown === undefined) this.#isPlaced = true;
    this.setShown(frames);
    this.update();
    const selected = this.selected ?? 0;
    if (this.#isPlaced || searched <= selected) return;
    this.#isPlaced = true;
    this.rows.center(Math.min(this.rowFrom(selected), Math.max(0, this.rows.count - 1)));
  }

  /** Called when frames were added or changed. */
  update(): void {
    byId("panes").classList.toggle("with-conns", this.#frames.highestConn > 0);
    byId("panes").style.setProperty("--conn-digits", String(String(this.#frames.highestConn - 1).length));
    this.layOut(this.#frames.length);
  }

  /** Called when a frame was edited. That can change other rows too, such as those of a renamed queue. */
  changed(): void {
    this.forgetTexts();
    this.rows.refresh();
  }

  selectNone(): void {
    this.selected = undefined;
    this.update();
  }

  /** Selects a frame, even if a filter hides it. */
  select(frame: number): void {
    const row = this.rowOf(frame);
    if (row >= 0) return this.choose(row);
    this.selected = frame;
    this.update();
    this.onSelect(frame);
  }

  /**
   * Selects the next visible frame with an error in this direction, and continues at the other end. Returns false if
   * there is none.
   */
  selectError(step: 1 | -1): boolean {
    const { count } = this.rows;
    const from = this.startOf(step);
    for (let steps = 1; steps <= count; steps++) {
      const row = (from + step * steps + 2 * count) % count;
      if ((this.#frames.marks(this.indexOf(row)) & Mark.ERROR) === 0) continue;
      this.choose(row);
      return true;
    }
    return false;
  }

  /** Selects the first visible frame. */
  selectFirst(): void {
    if (this.rows.count > 0) this.choose(0);
  }

  protected fill(element: HTMLElement, frame: number, text: RowText | undefined): void {
    if (element.childElementCount === 0) {
      for (const name of COLUMNS) {
        const cell = make("span", name);
        cell.setAttribute("role", "gridcell");
        element.append(cell);
      }
    }
    const frames = this.#frames;
    const marks = frames.marks(frame);
    const type = frames.type(frame);
    const conn = frames.conn(frame);
    if (marks & Mark.ERROR) element.classList.add("error");
    else if (marks & Mark.FINDING) element.classList.add("finding");
    if (marks & Mark.EDITED) element.classList.add("edited");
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
}
