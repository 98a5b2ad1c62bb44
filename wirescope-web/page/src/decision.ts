/** Tells a decision to leave a field from the other ways in which it loses the focus, such as a change of window. */

import { isModified } from "./dom";

/** Calls `decide` when the user tabs out of the field that `current` returns, or clicks on another place of the page. */
export function listenForLeaving(current: () => HTMLElement | undefined, decide: () => void): void {
  const press = (event: MouseEvent) => {
    const field = current();
    const target = event.target as Element;
    // The field's view may be hidden, or covered by a question.
    if (!field?.offsetParent || field.contains(target) || event.button !== 0 || target.closest("dialog") !== null) return;
    // The rows cover all of a long list except its scroll bar, which must not take the focus either.
    if (target.matches(".scroller, main") && target.scrollHeight > target.clientHeight) event.preventDefault();
    else decide();
  };
  const key = (event: KeyboardEvent) => {
    if (event.key === "Tab" && !isModified(event) && current()?.contains(event.target as Node)) decide();
  };
  // The edit must reach the worker before the request of whatever was clicked.
  document.addEventListener("mousedown", press, { capture: true });
  document.addEventListener("keydown", key, { capture: true });
}
