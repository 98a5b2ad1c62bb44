/** Opens files that are dropped anywhere on the page. */

import { byId } from "./dom";
import type { InputFile } from "./messages";

export function listenForDrops(open: (files: InputFile[]) => void): void {
  const overlay = byId("overlay");
  const hasFiles = (event: DragEvent) => event.dataTransfer?.types.includes("Files") ?? false;
  const accept = (event: DragEvent) => {
    if (!hasFiles(event)) return;
    event.preventDefault();
    overlay.hidden = false;
  };
  // A move into another element sends only `dragenter`. If the file is dropped right then, that event decides who gets it.
  document.addEventListener("dragenter", accept);
  document.addEventListener("dragover", accept);
  document.addEventListener("dragleave", (event) => {
    if (event.relatedTarget === null) overlay.hidden = true;
  });
  document.addEventListener("drop", (event) => {
    // Dropped text belongs to the box under it.
    if (!hasFiles(event)) return;
    event.preventDefault();
    overlay.hidden = true;
    open(Array.from(event.dataTransfer?.items ?? []).flatMap(fileOf));
  });
}

function fileOf(item: DataTransferItem): InputFile[] {
  const file = item.getAsFile();
  // A folder looks like a file until it is read.
  return file === null ? [] : [{ name: file.name, blob: item.webkitGetAsEntry()?.isDirectory ? undefined : file }];
}
