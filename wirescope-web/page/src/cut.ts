/** Lists that show only their first items, and a button for the others. */

import { make } from "./dom";
import { count, number } from "./text";

/** The number of items that a click adds. Many thousands at once would freeze the page. */
const STEP = 500;

export interface CutList<Item> {
  /** The number of items that are shown at first. */
  limit: number;
  /** What an item is, in singular and plural. */
  nouns: readonly [one: string, many: string];
  render(item: Item): HTMLElement | HTMLElement[];
  /** Returns an element with the button that can follow the items in their parent. */
  wrap(button: HTMLElement): HTMLElement;
}

/** Returns the elements of the first items. If there are others, the last element counts them and leads to them. */
export function cut<Item>(items: readonly Item[], list: CutList<Item>): HTMLElement[] {
  const shown = items.slice(0, list.limit).flatMap((item) => list.render(item));
  const rest = items.slice(list.limit);
  if (rest.length === 0) return shown;
  const [one, many] = list.nouns;
  const all = count(rest.length, `more ${one}`, `more ${many}`);
  const button = make("button", "small more", rest.length > STEP ? `Show ${number(STEP)} of ${all}` : `Show ${all}`);
  const holder = list.wrap(button);
  button.onclick = () => {
    const added = cut(rest, { ...list, limit: STEP });
    holder.replaceWith(...added);
    // The button had the focus, which would otherwise go back to the start of the page.
    added[0]?.setAttribute("tabindex", "-1");
    added[0]?.focus();
  };
  return [...shown, holder];
}
