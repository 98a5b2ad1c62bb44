/** Opens pasted hexadecimal text. */

import { byId } from "./dom";

export class PasteDialog {
  readonly #dialog = byId<HTMLDialogElement>("paste-dialog");
  readonly #text = byId<HTMLTextAreaElement>("paste-text");

  constructor(open: (blob: Blob) => void) {
    byId("paste-go").onclick = () => {
      const text = this.#text.value;
      this.#dialog.close();
      open(new Blob([text.endsWith("\n") ? text : `${text}\n`]));
    };
  }

  open(): void {
    this.#dialog.showModal();
    this.#text.select();
  }
}
