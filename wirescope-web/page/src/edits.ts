/** Edits frames, and saves the edited capture. */

import { Mark, type Path } from "broker-codecs";
import type { Client } from "./client";
import type { Details } from "./details";
import { byId, download } from "./dom";
import type { Changed } from "./messages";
import type { Notes } from "./notes";
import { say, unsay } from "./status";
import { count, messageOf } from "./text";
import type { Typed } from "./typed";

/** The extensions of an input, which that of the saved file replaces. */
const EXTENSIONS = /(\.(pcap|pcapng|cap|txt|hex|bin))?(\.(gz|zst))?$/i;

/** The encoder's advice for a frame with a hidden credential, which is for the command line. */
const SHOW_SECRETS = /decode with --show-secrets.*/;

const CREDENTIALS = "The file has the credentials of these frames, also the hidden ones.";
const UNMIXED = "The file lacks the note that the dump mixes its connections, so a fate can change from unknown to unconfirmed.";

export class Edits {
  /** Called when the bytes of a frame have changed. */
  onChange: (frame: number, changed: Changed) => void = () => {};

  readonly #client: Client;
  readonly #details: Details;
  readonly #notes: Notes;
  #name = "";
  /** What the status line has said about the last file that had all edits. */
  #saved = "";
  /** The edited frames. Each capture has a set of its own, which tells late answers from current ones. */
  #frames = new Set<number>();
  /** The number of changes so far, and at the last save. */
  #changes = 0;
  #savedChanges = 0;
  /** The edits, which may still be on their way. */
  #applying: Promise<unknown> = Promise.resolve();

  constructor(client: Client, details: Details, notes: Notes) {
    this.#client = client;
    this.#details = details;
    this.#notes = notes;
    details.tree.onEdit = (path, typed) => {
      const editing = this.#edit(path, typed);
      this.#applying = Promise.all([this.#applying, editing]);
      return editing;
    };
    details.tree.onCancel = (path) => details.effects.dismiss(details.frame ?? -1, path);
    details.effects.onRefusals = () => this.#showState();
    byId("revert").onclick = () => void this.#revert();
    byId("save").onclick = () => void this.#save();
    window.addEventListener("beforeunload", (event) => {
      if (this.areAtRisk) event.preventDefault();
    });
  }

  get areUnsaved(): boolean {
    return this.#frames.size > 0 && this.#changes !== this.#savedChanges;
  }

  /** True if leaving the capture would lose an edit, or a text in the editor. */
  get areAtRisk(): boolean {
    return this.areUnsaved || this.#details.tree.hasTypedText;
  }

  /** True if the user has typed a value that a saved file would lack. */
  get #hasUnapplied(): boolean {
    return this.#details.tree.hasUnappliedText || this.#details.effects.hasRefusals;
  }

  /** Forgets the edits, because another capture is read. The saved file is named after `name`. */
  reset(name: string): void {
    this.#name = name;
    this.#frames = new Set();
    this.#showState();
  }

  /** Asks before edits are discarded. Returns true if that is allowed or there are no edits. */
  mayDiscard(): Promise<boolean> {
    if (this.#frames.size === 0 && !this.areAtRisk) return Promise.resolve(true);
    const dialog = byId<HTMLDialogElement>("discard-dialog");
    const reset = `${count(this.#frames.size, "edited frame", "edited frames")} will be reset to the contents of the file.`;
    byId("discard-text").textContent = this.#frames.size > 0 ? reset : "The value that you have typed will be lost.";
    dialog.returnValue = "";
    dialog.showModal();
    return new Promise((resolve) => {
      dialog.addEventListener("close", () => resolve(dialog.returnValue === "discard"), { once: true });
    });
  }

  /** Returns false if the value is refused while its frame is still shown. */
  async #edit(path: Path, typed: Typed | undefined): Promise<boolean> {
    const { frame, effects } = this.#details;
    const frames = this.#frames;
    if (frame === undefined) return true;
    try {
      if (typed !== undefined && "refusal" in typed) throw new Error(`${path.at(-1)}: ${typed.refusal}`);
      const changed = typed && (await this.#client.ask("edit", frame, path, typed.values));
      if (frames !== this.#frames) return true;
      if (changed === undefined) {
        effects.showUnchanged(frame, path);
      } else {
        effects.add(frame, path, changed.others);
        this.#take(frame, changed);
      }
      return true;
    } catch (error) {
      if (frames !== this.#frames) return true;
      effects.refuse(frame, path, messageOf(error).replace(SHOW_SECRETS, "turn on “Show secrets” in Options to edit this frame"));
      return this.#details.frame !== frame;
    }
  }

  async #revert(): Promise<void> {
    const { frame } = this.#details;
    const frames = this.#frames;
    if (frame === undefined) return;
    const changed = await this.#client.ask("revert", frame);
    if (frames !== this.#frames) return;
    this.#details.effects.dismissAll(frame);
    this.#take(frame, changed);
  }

  #take(frame: number, changed: Changed): void {
    this.#changes++;
    unsay(this.#saved);
    this.#frames.clear();
    changed.columns.marks.forEach((marks, index) => {
      if (marks & Mark.EDITED) this.#frames.add(index);
    });
    this.#details.effects.keep(this.#frames);
    this.#showState();
    this.onChange(frame, changed);
  }

  /** Offers to save, and says whether that is needed, and which parts of the page do not follow the edits. */
  #showState(): void {
    byId("saving").hidden = this.#frames.size === 0;
    byId("saving").classList.toggle("unsaved", this.areUnsaved || this.#hasUnapplied);
    const whenSaved = this.#hasUnapplied ? "A value is not applied" : "All edits are saved";
    byId("save-state").textContent = this.areUnsaved ? "Unsaved edits" : whenSaved;
    this.#details.related.areOfInput = this.#frames.size > 0;
  }

  async #save(): Promise<void> {
    // The click on Save may have applied an edit, which the file will have.
    await this.#applying;
    const changes = this.#changes;
    const stem = `edited-${this.#name.replace(EXTENSIONS, "")}`;
    say("Saving…");
    try {
      const { blob, extension } = await this.#client.ask("save");
      download(blob, `${stem}.${extension}`);
      this.#savedChanges = changes;
      this.#showState();
      const caveats = this.#notes.hasMixedConnections ? `${UNMIXED} ${CREDENTIALS}` : CREDENTIALS;
      this.#saved = `Saved. ${caveats}`;
      if (this.areUnsaved) say(`The file lacks the edits that were made while it was saved. ${caveats}`);
      else if (this.#hasUnapplied) say(`The file lacks the value that you have typed in Frames, which is not applied. ${caveats}`);
      else say(this.#saved);
    } catch (error) {
      say(`Cannot save: ${messageOf(error)}`);
    }
  }
}
