/** The notes about a capture. */

import type { Note } from "broker-codecs";
import { byId, make } from "./dom";
import { count } from "./text";

/** The maximum number of notes in the list. The others are only counted. */
const LISTED = 500;

/** The kinds of notes that mean that frames or messages may be missing. */
const LOSSES = new Set(["unrecognised", "gap", "lost", "truncated", "malformed", "unreadable", "snaplen", "fragments", "limit", "ambiguous"]);

/** The kinds of notes that are problems of their own. */
const WARNINGS = new Set(["ignored", "blind_spot"]);

export class Notes {
  /** The number of notes about data that is missing or was not read. */
  losses = 0;
  /** The notes about ignored settlements, and about what the capture cannot show. */
  warnings: Note[] = [];
  #number = 0;

  constructor() {
    byId("notes").onclick = () => this.show();
  }

  show(): void {
    byId<HTMLDialogElement>("notes-dialog").showModal();
  }

  clear(): void {
    this.losses = 0;
    this.warnings = [];
    this.#number = 0;
    byId("note-list").replaceChildren();
    byId("notes").hidden = true;
  }

  /** The texts of the notes in the list. */
  texts(): string[] {
    return Array.from(byId("note-list").children, (note) => note.textContent ?? "");
  }

  add(notes: Note[]): void {
    for (const note of notes) {
      this.#number++;
      const isLoss = LOSSES.has(note.note);
      if (isLoss) this.losses++;
      const isWarning = WARNINGS.has(note.note);
      if (isWarning) this.warnings.push(note);
      // Warnings are few, and come last.
      if (this.#number <= LISTED || isWarning) byId("note-list").append(make("li", isLoss || isWarning ? "loss" : "", note.shown));
      else if (this.#number === LISTED + 1) byId("note-list").append(make("li", "", "… and more"));
    }
    byId("notes").hidden = this.#number === 0;
    byId("notes").textContent = count(this.#number, "note", "notes");
  }
}
