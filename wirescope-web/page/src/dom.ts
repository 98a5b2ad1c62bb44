/** Helper functions for the document. */

/** Returns the element with this ID. Throws an error if it does not exist. */
export function byId<E extends HTMLElement = HTMLElement>(id: string): E {
  const element = document.getElementById(id);
  if (element === null) throw new Error(`element ${id} does not exist`);
  return element as E;
}

/** Creates an element with a class and contents. */
export function make<Tag extends keyof HTMLElementTagNameMap>(
  tag: Tag,
  className = "",
  ...contents: (Node | string)[]
): HTMLElementTagNameMap[Tag] {
  const element = document.createElement(tag);
  element.className = className;
  element.append(...contents);
  return element;
}

/** Like `replaceChildren`, but keeps the children that are the same. A new one would lose the focus, or a click that has begun. */
export function update(parent: HTMLElement, children: readonly HTMLElement[]): void {
  children.forEach((child, at) => {
    const old = parent.children[at];
    // Equal inputs can have different values.
    const isSame = child.querySelector("input") !== null ? child === old : child.isEqualNode(old ?? null);
    if (old === undefined) parent.append(child);
    else if (!isSame) old.replaceWith(child);
  });
  while (parent.children.length > children.length) parent.lastElementChild?.remove();
}

/** Returns true if an element takes typed and pasted text. */
export function isField(target: EventTarget | null): boolean {
  return target instanceof Element && target.matches("input:not([type=checkbox]), textarea, select");
}

/** Shows an element with a text. Without a text, hides it. */
export function showText(id: string, text: string | undefined): void {
  byId(id).textContent = text ?? "";
  byId(id).hidden = text === undefined;
}

/** Returns the index to which a key moves in a list, or undefined for other keys. */
export function moved(key: string, from: number, count: number, page: number): number | undefined {
  const to = { ArrowDown: from + 1, ArrowUp: from - 1, PageDown: from + page, PageUp: from - page, Home: 0, End: count - 1 }[
    key
  ];
  return to === undefined ? undefined : Math.max(0, Math.min(to, count - 1));
}

/** Returns true if a modifier key is pressed, so that the key is not a shortcut of this page. */
export function isModified(event: KeyboardEvent): boolean {
  return event.ctrlKey || event.metaKey || event.altKey;
}

/** Lets the browser save a file. */
export function download(blob: Blob, name: string): void {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(blob);
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 10_000);
}
