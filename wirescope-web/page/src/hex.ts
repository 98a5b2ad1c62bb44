/** The bytes of a frame. */

import { toHex, type Range } from "broker-codecs";
import { byId, isModified, make } from "./dom";
import { VirtualList } from "./virtual";

const ROW = 22;

/** The possible numbers of bytes in a row. The largest one that fits is used. */
const WIDTHS = [16, 8, 4] as const;

/** The number of bytes between two gaps. */
const GROUP = 8;

export class HexView {
  /** Called when a byte is selected. */
  onPick: (byte: number) => void = () => {};

  readonly element = byId("hex");
  readonly #list: VirtualList;
  #width: number = WIDTHS[0];
  #bytes = new Uint8Array();
  /** The bytes before edits. */
  #original: Uint8Array | undefined;
  #hidden: readonly Range[] = [];
  #selected: Range | undefined;
  #cursor = 0;

  constructor() {
    this.#list = new VirtualList(this.element, ROW, { name: "bytes", fill: (element, row) => this.#fill(element, row) });
    this.element.addEventListener("mousedown", (event) => {
      const at = (event.target as HTMLElement).dataset["at"];
      if (at !== undefined) this.#pick(Number(at));
    });
    this.element.addEventListener("keydown", (event) => this.#key(event));
    new ResizeObserver(() => this.#fit()).observe(this.element);
  }

  /** The selected bytes, or all bytes if none are selected, and the number of hidden ones. */
  get selection(): { bytes: Uint8Array; hidden: number } {
    const { start, end } = this.#selected ?? { start: 0, end: this.#bytes.length };
    const hidden = this.#hidden.reduce((sum, range) => sum + Math.max(0, Math.min(end, range.end) - Math.max(start, range.start)), 0);
    return { bytes: this.#bytes.subarray(start, end), hidden };
  }

  /** Shows bytes, and marks those that differ from `original`. */
  show(bytes: Uint8Array, original?: Uint8Array, hidden: readonly Range[] = []): void {
    this.#bytes = bytes as Uint8Array<ArrayBuffer>;
    this.#original = original;
    this.#hidden = hidden;
    this.#selected = undefined;
    this.#cursor = Math.min(this.#cursor, Math.max(0, bytes.length - 1));
    this.#layOut();
  }

  /** Selects bytes, and scrolls to the first one. */
  select(range: Range | undefined): void {
    this.#selected = range;
    if (range !== undefined && range.start < this.#bytes.length) {
      if (this.#cursor < range.start || this.#cursor >= range.end) this.#cursor = range.start;
      this.#list.reveal(Math.floor(Math.max(range.start, range.end - 1) / this.#width));
      this.#list.reveal(Math.floor(range.start / this.#width));
    }
    this.#refresh();
  }

  /** Chooses the number of bytes in a row. The columns have fixed widths. */
  #fit(): void {
    const room = this.element.clientWidth;
    const needed = (width: number) => 76 + width * 33 + (width > GROUP ? 8 : 0) + 16;
    const width = WIDTHS.find((width) => needed(width) <= room) ?? WIDTHS[WIDTHS.length - 1] ?? GROUP;
    if (width === this.#width || room === 0) return;
    this.#width = width;
    this.#layOut();
    this.select(this.#selected);
  }

  #layOut(): void {
    const rows = Math.ceil(this.#bytes.length / this.#width);
    this.element.setAttribute("aria-rowcount", String(rows));
    this.#list.reset(rows);
  }

  #pick(at: number): void {
    if (this.#bytes.length === 0) return;
    this.#cursor = Math.max(0, Math.min(at, this.#bytes.length - 1));
    this.onPick(this.#cursor);
    this.#list.reveal(Math.floor(this.#cursor / this.#width));
    this.#refresh();
  }

  #refresh(): void {
    this.#list.refresh();
    this.element.setAttribute("aria-activedescendant", `byte-${this.#cursor}`);
  }

  #key(event: KeyboardEvent): void {
    if (isModified(event)) return;
    const width = this.#width;
    const page = this.#list.page * width;
    const step = { ArrowRight: 1, ArrowLeft: -1, ArrowDown: width, ArrowUp: -width, PageDown: page, PageUp: -page }[event.key];
    const to = event.key === "Home" ? 0 : event.key === "End" ? this.#bytes.length - 1 : step;
    if (to === undefined) return;
    event.preventDefault();
    if (step === undefined) this.#pick(to);
    else if (this.#cursor + step >= 0 && this.#cursor + step < this.#bytes.length) this.#pick(this.#cursor + step);
  }

  /** Creates the cells of a row: the offset, the bytes, and their characters. */
  #build(element: HTMLElement): void {
    element.setAttribute("role", "row");
    const offset = make("span", "offset");
    offset.setAttribute("role", "rowheader");
    element.replaceChildren(offset);
    for (const kind of ["byte", "char"]) {
      for (let column = 0; column < this.#width; column++) {
        const cell = make("span", kind);
        if (kind === "byte") cell.setAttribute("role", "gridcell");
        else cell.setAttribute("aria-hidden", "true");
        element.append(cell);
      }
    }
  }

  #fill(element: HTMLElement, row: number): void {
    const width = this.#width;
    if (element.childElementCount !== 1 + 2 * width) this.#build(element);
    element.setAttribute("aria-rowindex", String(row + 1));
    const cells = element.children as HTMLCollectionOf<HTMLElement>;
    (cells[0] as HTMLElement).textContent = (row * width).toString(16).padStart(6, "0");
    const hex = toHex(this.#bytes.subarray(row * width, (row + 1) * width));
    for (let column = 0; column < width; column++) {
      const at = row * width + column;
      const value = this.#bytes[at];
      const isHidden = this.#hidden.some(({ start, end }) => start <= at && at < end);
      const state = value === undefined ? "" : `${this.#state(at, value)}${isHidden ? " covered" : ""}`;
      const byte = cells[1 + column] as HTMLElement;
      const char = cells[1 + width + column] as HTMLElement;
      byte.textContent = isHidden ? "**" : hex.slice(2 * column, 2 * column + 2);
      char.textContent = value === undefined ? "" : value >= 0x20 && value < 0x7f ? String.fromCharCode(value) : "·";
      byte.className = `byte${state}${column > 0 && column % GROUP === 0 ? " gap" : ""}`;
      char.className = `char${state}${column === 0 ? " gap" : ""}`;
      byte.id = value === undefined ? "" : `byte-${at}`;
      for (const cell of [byte, char]) {
        if (value === undefined) delete cell.dataset["at"];
        else cell.dataset["at"] = String(at);
        if (isHidden) cell.title = "This may be a credential. “Show secrets” in Options shows it.";
        else cell.removeAttribute("title");
      }
    }
  }

  #state(at: number, value: number): string {
    const range = this.#selected;
    const selected = range !== undefined && at >= range.start && at < range.end;
    const changed = this.#original !== undefined && this.#original[at] !== value;
    return `${selected ? " in" : ""}${changed ? " changed" : ""}${at === this.#cursor ? " cursor" : ""}`;
  }
}
