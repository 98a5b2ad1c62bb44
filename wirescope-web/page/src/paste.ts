/** Opens hexadecimal text that is pasted into its dialog, or on the page itself. */

import type { Client } from "./client";
import { byId, isField } from "./dom";
import { options } from "./options";
import { say } from "./status";
import { messageOf } from "./text";

export class Paste {
  readonly #dialog = byId<HTMLDialogElement>("paste-dialog");
  readonly #text = byId<HTMLTextAreaElement>("paste-text");

  constructor(client: Client, open: (blob: Blob) => void) {
    byId("paste-go").onclick = () => {
      this.#dialog.close();
      open(blobOf(this.#text.value));
    };
    document.addEventListener("paste", (event) => {
      const text = event.clipboardData?.getData("text/plain");
      if (!text || isField(document.activeElement) || document.querySelector("dialog[open]") !== null) return;
      const blob = blobOf(text);
      // The keys may have been meant for a field, so other text must not replace the capture.
      client.ask("checkDump", blob, options()).then(
        () => open(blob),
        (error: unknown) => say(`The pasted text was not opened: ${messageOf(error)}. To open it anyway, press p and paste it there.`),
      );
    });
  }

  open(): void {
    this.#dialog.showModal();
    this.#text.select();
  }
}

const blobOf = (text: string): Blob => new Blob([text.endsWith("\n") ? text : `${text}\n`]);
