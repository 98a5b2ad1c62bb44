/** Switches between the overview, the messages and the frames. */

import { byId } from "./dom";

/** The elements of each view: its container, its filter box, and the panes that take the focus. */
const VIEWS = {
  overview: { container: "overview", filter: undefined, panes: ["overview"] },
  messages: { container: "message-panes", filter: "message-filter", panes: ["message-list", "message-facts", "payload"] },
  frames: { container: "panes", filter: "filter", panes: ["list", "tree", "hex"] },
} as const;

export type View = keyof typeof VIEWS;

const NAMES = Object.keys(VIEWS) as View[];

/** An entry in the browser's history. Its places refer to a capture, which a reload loses, so the entry has only their key. */
interface Entry {
  view: View;
  key: number;
}

/** Returns a function that puts the filter and the selection of a view back as they are now. */
type Remember = (view: View) => () => void;

let current: View | undefined;
let entry: Entry | undefined;
let remember: Remember = () => () => {};
/** The places of the current capture's entries, as the user has left them. */
const places = new Map<number, () => void>();

/** Returns the visible view, or undefined if there is nothing to show. */
export const currentView = (): View | undefined => current;

/** Returns the view that a capture opens with. An address such as `index.html#frames` chooses it. */
export const firstView = (): View => NAMES.find((name) => location.hash === `#${name}`) ?? "overview";

/** Returns the view of the browser's current entry. It is known also while there is nothing to show. */
export const viewInHistory = (): View => NAMES.find((name) => name === (history.state as Entry | null)?.view) ?? firstView();

/** Shows a view, or none. */
export function showView(view: View | undefined): void {
  current = view;
  for (const name of NAMES) {
    byId(VIEWS[name].container).hidden = name !== view;
    byId(`view-${name}`).setAttribute("aria-pressed", String(name === view));
  }
  byId("views").hidden = view === undefined;
  byId("filterbar").hidden = view !== "frames";
  byId("message-filterbar").hidden = view !== "messages";
}

/** Shows the first view of a capture. It replaces the entry in the history, which belongs to the previous capture. */
export function startWithView(view: View): void {
  places.clear();
  entry = { view, key: Math.random() };
  history.replaceState(entry, "");
  showView(view);
}

function leaveEntry(next: Entry): void {
  if (entry !== undefined) places.set(entry.key, remember(entry.view));
  entry = next;
}

/** Shows a view, and moves the focus into it. The browser's Back returns to the previous one. */
export function enterView(view: View): void {
  if (view !== current) {
    leaveEntry({ view, key: Math.random() });
    // The address stays, because it chooses the first view of the next capture.
    history.pushState(entry, "");
  }
  showView(view);
  focusPane(0);
}

/** Enters the next or previous view. */
export function cycleViews(step: 1 | -1): void {
  if (current !== undefined) enterView(NAMES.at((NAMES.indexOf(current) + step) % NAMES.length) ?? current);
}

const panes = (): HTMLElement[] => (current === undefined ? [] : VIEWS[current].panes.map((id) => byId(id)));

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
  if (current === "overview") enterView("messages");
  const id = current && VIEWS[current].filter;
  if (id !== undefined) byId(id).focus();
}

export function listenForViews(rememberPlace: Remember): void {
  remember = rememberPlace;
  for (const name of NAMES) byId(`view-${name}`).onclick = () => enterView(name);
  window.addEventListener("popstate", () => {
    const next = { view: viewInHistory(), key: (history.state as Entry | null)?.key ?? Math.random() };
    leaveEntry(next);
    places.get(next.key)?.();
    // The history outlasts a capture, as after a reload.
    if (current === undefined) return;
    showView(next.view);
    focusPane(0);
  });
}
