/** What the lists of frames and of messages share: a selection, the items that match a filter, and texts from the worker. */

import { isModified, moved } from "./dom";
import { lowerBound } from "./sorted";
import { VirtualList } from "./virtual";

const ROW = 24;

/** The maximum number of rows whose texts are cached. */
const KEPT_ROWS = 4000;

/** An index counts all items, and a row only the visible ones. */
export abstract class Grid<Texts> {
  /** Called when an item is selected. */
  onSelect: (index: number) => void = () => {};
  /** Called when Enter is pressed. */
  onEnter: () => void = () => {};

  /** The visible items, or undefined for all. */
  shown: Uint32Array | undefined;
  /** The selected item. A filter may hide it. */
  selected: number | undefined;

  protected readonly rows: VirtualList;
  readonly #textsOf: (indices: number[]) => Promise<Texts[]>;
  #texts = new Map<number, Texts>();
  #isAsking = false;

  /** The ID of a row is `name` with its number. `textsOf` requests the texts of items from the worker. */
  constructor(element: HTMLElement, name: string, textsOf: (indices: number[]) => Promise<Texts[]>) {
    this.#textsOf = textsOf;
    this.rows = new VirtualList(element, ROW, {
      name,
      fill: (element, row) => this.#fill(element, row),
      shown: (first, end) => void this.#ask(first, end),
      click: (row) => this.choose(row),
    });
    element.onkeydown = (event) => this.#key(event);
  }

  /** Fills the cells of an item. `texts` is undefined until the worker has answered. */
  protected abstract fill(element: HTMLElement, index: number, texts: Texts | undefined): void;

  /** Draws the rows again, after `shown`, `selected` or the number of all items has changed. */
  protected layOut(total: number): void {
    this.rows.reset(this.shown?.length ?? total);
    this.#announce();
  }

  /** Shows no rows until those of a new filter are known. The old ones would pass for its result. */
  wait(): void {
    this.rows.isBlank = true;
    this.#announce();
  }

  /** Sets the visible items, and ends the wait for them. */
  protected setShown(shown: Uint32Array | undefined): void {
    this.shown = shown;
    this.rows.isBlank = false;
  }

  #announce(): void {
    const { count, isBlank } = this.rows;
    this.rows.element.setAttribute("aria-rowcount", String(isBlank ? 0 : count));
    this.rows.activate(isBlank ? -1 : this.rowOf(this.selected));
  }

  protected forgetTexts(): void {
    this.#texts = new Map();
  }

  protected choose(row: number): void {
    this.selected = this.indexOf(row);
    this.rows.refresh();
    this.rows.reveal(row);
    this.rows.activate(row);
    this.onSelect(this.selected);
  }

  protected indexOf(row: number): number {
    return this.shown?.[row] ?? row;
  }

  /** Returns the row of an item, or -1 if it has none. */
  protected rowOf(index = -1): number {
    const row = this.rowFrom(index);
    return row < this.rows.count && this.indexOf(row) === index ? row : -1;
  }

  /** Returns the row of the first visible item from `index` on. */
  protected rowFrom(index: number): number {
    return this.shown === undefined ? index : lowerBound(this.shown, index);
  }

  /** Returns the row where a step starts: that of the selected item or, if it is hidden, the one next to its place. */
  protected startOf(step: number): number {
    if (this.selected === undefined) return step > 0 ? -1 : 0;
    const row = this.rowOf(this.selected);
    return row >= 0 ? row : this.rowFrom(this.selected) - (step > 0 ? 1 : 0);
  }

  #key(event: KeyboardEvent): void {
    if (isModified(event) || this.rows.isBlank) return;
    const { count, page } = this.rows;
    const to = moved(event.key, this.startOf(/Down$/.test(event.key) ? 1 : -1), count, page);
    if (event.key === "Enter") this.onEnter();
    else if (to !== undefined && count > 0) this.choose(to);
    else return;
    event.preventDefault();
  }

  #fill(element: HTMLElement, row: number): void {
    const index = this.indexOf(row);
    element.className = index === this.selected ? "row selected" : "row";
    element.setAttribute("role", "row");
    element.setAttribute("aria-rowindex", String(row + 1));
    element.setAttribute("aria-selected", String(index === this.selected));
    this.fill(element, index, this.#texts.get(index));
  }

  /** Requests the texts of the visible rows. */
  async #ask(first: number, end: number): Promise<void> {
    const known = this.#texts;
    const visible = Array.from({ length: Math.max(0, end - first) }, (_, at) => this.indexOf(first + at));
    const missing = visible.filter((index) => !known.has(index));
    if (this.#isAsking || missing.length === 0) return;
    this.#isAsking = true;
    // The request fails if the capture was replaced. The texts of the new rows are requested when they are drawn.
    const texts = await this.#textsOf(missing).catch(() => undefined);
    this.#isAsking = false;
    if (texts === undefined) return;
    if (known.size > KEPT_ROWS) known.clear();
    missing.forEach((index, at) => known.set(index, texts[at] as Texts));
    this.rows.refresh();
  }
}
