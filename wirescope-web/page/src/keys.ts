/** The keys that work outside of text fields. */

import { isField, isModified } from "./dom";
import { currentView, cyclePanes } from "./views";

/** Actions by the name of their key. */
export type Keys = Record<string, () => void>;

/** `frameKeys` work only in the view of the frames. */
export function listenForKeys(keys: Keys, frameKeys: Keys): void {
  // The browser closes a dialog after all listeners have run, and none of them may take that Esc for its own.
  const keepEscape = (event: KeyboardEvent) => {
    if (event.key === "Escape" && document.querySelector("dialog[open], :popover-open") !== null) event.stopPropagation();
  };
  document.addEventListener("keydown", keepEscape, { capture: true });
  document.addEventListener("keydown", (event) => {
    if (event.key === "F6") {
      event.preventDefault();
      cyclePanes(event.shiftKey ? -1 : 1);
      return;
    }
    const target = event.target as Element;
    if (event.defaultPrevented || isModified(event) || isField(target) || target.closest("dialog") !== null) return;
    const action = keys[event.key] ?? (currentView() === "frames" ? frameKeys[event.key] : undefined);
    if (action === undefined) return;
    event.preventDefault();
    action();
  });
}
