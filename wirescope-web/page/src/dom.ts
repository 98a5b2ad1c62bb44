/** Helper functions for the document. */

/** Returns the element with this ID. Throws an error if it does not exist. */
export function byId<E extends HTMLElement = HTMLElement>(id: string): E {
  const element = document.getElementById(id);
  if (element === null) throw new Error(`element ${id} does not exist`);
  return element as E;
}

/** Creates an element with a class and text. */
export function make(tag: string, className: string, text = ""): HTMLElement {
  const element = document.createElement(tag);
  element.className = className;
  element.textContent = text;
  return element;
}

/** Returns a function that puts an element into a new one with this tag. */
export function wrapIn(tag: string): (child: HTMLElement) => HTMLElement {
  return (child) => {
    const parent = document.createElement(tag);
    parent.append(child);
    return parent;
  };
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
