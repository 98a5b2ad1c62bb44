/** Opens files that are dropped anywhere on the page. */

import { byId } from "./dom";
import type { InputFile } from "./messages";

export function listenForDrops(open: (files: InputFile[]) => void): void {
  const overlay = byId("overlay");
  const hasFiles = (event: DragEvent) => event.dataTransfer?.types.includes("Files") ?? false;
  document.addEventListener("dragover", (event) => {
    if (!hasFiles(event)) return;
    event.preventDefault();
    overlay.hidden = false;
  });
  document.addEventListener("dragleave", (event) => {
    if (event.relatedTarget === null) overlay.hidden = true;
  });
  document.addEventListener("drop", (event) => {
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
