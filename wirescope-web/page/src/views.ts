/** Switches between the start screen, the overview, the messages and the frames, and keeps them in the browser's history. */

import { byId } from "./dom";

/** The elements of each view: its container, its filter box, and the panes that take the focus. */
const VIEWS = {
  overview: { container: "overview", filter: undefined, panes: ["overview"] },
  messages: { container: "message-panes", filter: "message-filter", panes: ["message-list", "message-facts", "payload"] },
  frames: { container: "panes", filter: "filter", panes: ["list", "tree", "hex"] },
} as const;

export type View = keyof typeof VIEWS;

const NAMES = Object.keys(VIEWS) as View[];

/** An entry in the browser's history. */
interface Entry {
  /** Its position, which tells Back from Forward. */
  index: number;
  /** The key of its capture, and its view. The entry of the start screen has neither. */
  capture?: number;
  view?: View;
}

/** Returns a function that puts the filter and the selection of a view back as they are now. */
type Remember = (view: View) => () => void;

/** The key of the open capture. It is random, because the history outlasts a reload. */
let capture: number | undefined;
/** True if the capture has nothing to show but the reason for that. */
let isEmpty = false;
let entry: Entry = { index: 0 };
let remember: Remember = () => () => {};
/** The places of the open capture's entries by their index, as the user has left them. */
const places = new Map<number, () => void>();

/** Returns the view of an entry, if that belongs to the open capture. */
const viewOf = (one: Entry): View | undefined => (one.capture === capture ? one.view : undefined);

/** Returns the visible view, or undefined if there is nothing to show. */
export const currentView = (): View | undefined => (isEmpty ? undefined : viewOf(entry));

/** Returns the view that a capture opens with. An address such as `index.html#frames` chooses it. */
export const firstView = (): View => NAMES.find((name) => location.hash === `#${name}`) ?? "overview";

function show(): void {
  const view = currentView();
  for (const name of NAMES) {
    byId(VIEWS[name].container).hidden = name !== view;
    byId(`view-${name}`).setAttribute("aria-pressed", String(name === view));
  }
  const isStart = viewOf(entry) === undefined;
  byId("welcome").hidden = !isStart;
  byId("nothing").hidden = isStart || !isEmpty;
  // The capture stays open behind the start screen, with its edits.
  byId("views").hidden = capture === undefined || isEmpty;
  byId("filterbar").hidden = view !== "frames";
  byId("message-filterbar").hidden = view !== "messages";
  // The overview lists missing data among its problems.
  byId("above-rows").hidden = view === undefined || view === "overview";
}

/** Shows the reason why the capture has no frames instead of its views, or the views again. */
export function showEmpty(hasNothing: boolean): void {
  isEmpty = hasNothing;
  show();
}

/** Shows the first view of another capture. The browser's Back returns to the start screen. */
export function startWithView(view: View): void {
  capture = Math.random();
  places.clear();
  push(view);
}

function leaveEntry(next: Entry): void {
  const view = viewOf(entry);
  if (view !== undefined) places.set(entry.index, remember(view));
  entry = next;
  show();
}

function push(view: View): void {
  if (capture === undefined) return;
  leaveEntry({ index: entry.index + 1, capture, view });
  // The address stays, because it chooses the first view of the next capture.
  history.pushState(entry, "");
}

/** Shows a view, and moves the focus into it. The browser's Back returns to the previous one. */
export function enterView(view: View): void {
  if (view !== currentView()) push(view);
  focusPane(0);
}

/** Returns the browser's current entry. One that the user has made, by loading or changing the address, gets its state now. */
function entryInHistory(): Entry {
  const own = viewOf(entry) === undefined ? {} : { capture, view: firstView() };
  if (history.state === null) history.replaceState({ index: entry.index + 1, ...own }, "");
  return history.state as Entry;
}

function followHistory(): void {
  const isNew = history.state === null;
  const next = entryInHistory();
  const step = next.index < entry.index ? -1 : 1;
  leaveEntry(next);
  if (viewOf(next) !== undefined) {
    if (!isNew) places.get(next.index)?.();
    focusPane(0);
  } else if (next.capture !== undefined) {
    // A page cannot delete the entries of an earlier capture, so it passes over them.
    history.go(step);
  }
}

/** Enters the next or previous view. */
export function cycleViews(step: 1 | -1): void {
  const current = currentView();
  if (current !== undefined) enterView(NAMES.at((NAMES.indexOf(current) + step) % NAMES.length) ?? current);
}

function panes(): HTMLElement[] {
  const current = currentView();
  return current === undefined ? [] : VIEWS[current].panes.map((id) => byId(id));
}

export function focusPane(index: number): void {
  panes()[index]?.focus();
}

/** Moves the focus to the next or previous pane. */
export function cyclePanes(step: 1 | -1): void {
  const all = panes();
  const at = all.findIndex((pane) => pane.contains(document.activeElement));
  focusPane((at + step + all.length) % all.length);
}

/** Moves the focus to the filter. The overview has none, so it changes to the messages. */
export function focusFilter(): void {
  if (currentView() === "overview") enterView("messages");
  const current = currentView();
  const id = current && VIEWS[current].filter;
  if (id === undefined) return;
  const box = byId<HTMLInputElement>(id);
  box.focus();
  // The next text replaces the last one, as in the search of a browser.
  box.select();
}

export function listenForViews(rememberPlace: Remember): void {
  remember = rememberPlace;
  for (const name of NAMES) byId(`view-${name}`).onclick = () => enterView(name);
  entry = entryInHistory();
  window.addEventListener("popstate", followHistory);
}
