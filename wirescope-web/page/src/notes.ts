/** The notes about a capture. */

import type { Note } from "broker-codecs";
import { cut } from "./cut";
import { byId, make } from "./dom";
import type { PageNote } from "./messages";
import { options } from "./options";
import { count } from "./text";

/** The number of notes of each sort that are listed at first. */
const LISTED = 500;

/** The kinds of notes that are problems of their own. */
const WARNINGS = new Set(["ignored", "blind_spot", "lost", "snaplen", "fragments", "ambiguous", "order"]);

/** Most captures have connections of other protocols. Only with a chosen protocol can they be those of a broker. */
const SKIPPED = /^skipped \d+ TCP connection/;

export class Notes {
  all: Note[] = [];
  /** The notes about data that is missing or was not read. */
  losses: Note[] = [];
  /** The notes about ignored settlements, and about what the capture cannot show. */
  warnings: Note[] = [];
  #routine: Note[] = [];
  /** Selects the notes that the user has asked for. */
  #isWanted: (note: Note) => boolean = () => false;
  readonly #dialog = byId<HTMLDialogElement>("notes-dialog");

  constructor() {
    for (const id of ["notes", "loss-notes"]) byId(id).onclick = () => this.show();
  }

  /** True for a dump of socat whose connections cannot be told apart. */
  get hasMixedConnections(): boolean {
    return this.all.some(({ note, conn }) => note === "ambiguous" && conn === undefined);
  }

  /** Opens the list. The wanted notes come first, and are marked. */
  show(isWanted: (note: Note) => boolean = () => false): void {
    this.#isWanted = isWanted;
    this.#list();
    this.#dialog.showModal();
    // The dialog gives the focus to its first button, which may be at the end of the list.
    byId("note-list").scrollTop = 0;
  }

  /** Lists the notes, the important ones first. */
  #list(): void {
    const wanted = this.all.filter(this.#isWanted);
    const texts = (notes: Note[]) => notes.filter((note) => !this.#isWanted(note)).map(({ shown }) => shown);
    byId("note-list").replaceChildren(
      ...listItems(wanted.map(({ shown }) => shown), "wanted"),
      ...listItems(texts(this.losses), "loss", ["note on missing data", "notes on missing data"]),
      ...listItems(texts(this.warnings), "loss"),
      ...listItems(texts(this.#routine), ""),
    );
  }

  clear(): void {
    this.all = [];
    this.losses = [];
    this.warnings = [];
    this.#routine = [];
    byId("notes").hidden = true;
    byId("loss").hidden = true;
  }

  add(notes: readonly PageNote[]): void {
    for (const note of notes) {
      this.all.push(note);
      if (note.isOfPacking) this.losses.unshift(note);
      else if (isLoss(note)) this.losses.push(note);
      else if (WARNINGS.has(note.note)) this.warnings.push(note);
      else this.#routine.push(note);
    }
    byId("notes").hidden = this.all.length === 0;
    byId("notes").textContent = count(this.all.length, "note", "notes");
    byId("loss").hidden = this.losses.length === 0;
    byId("loss-text").textContent = byId("loss-text").title = describeLosses(this.losses);
    if (this.#dialog.open && notes.length > 0) this.#list();
  }
}

/** Names the first of the notes about missing data, and counts the others. */
export function describeLosses(losses: readonly Note[]): string {
  const others = losses.length > 1 ? ` (and ${count(losses.length - 1, "more note", "more notes")})` : "";
  return `Data is missing or was not read: ${losses[0]?.shown ?? ""}${others}`;
}

function isLoss({ note, text, isDamage }: Note): boolean {
  return isDamage || note === "unrecognised" || (SKIPPED.test(text) && options().protocol !== "auto");
}

/** Returns the items of a list of notes. */
export function listItems(texts: readonly string[], className: string, nouns: [string, string] = ["note", "notes"]): HTMLElement[] {
  return cut(texts, { limit: LISTED, nouns, render: (text) => make("li", className, text), wrap: (button) => make("li", "", button) });
}
