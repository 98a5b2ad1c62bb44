/** What the edits have done besides their own values, and why the last one was refused. */

import { pointer, stringify, type Change, type Json, type Path } from "broker-codecs";
import { byId, make } from "./dom";
import { count, number, plain, shorten } from "./text";

/** The maximum number of characters of a value, and of an error. */
const VALUE = 60;
const ERROR = 200;
/** The maximum number of changes that are listed. */
const LISTED = 1000;

export class EditEffects {
  #frame: number | undefined;
  /** For each edited frame, the other values that differ from the input. */
  readonly #changes = new Map<number, Map<string, Change>>();
  #refusal: { frame: number; text: string } | undefined;

  constructor() {
    byId("dismiss").onclick = () => this.dismiss();
  }

  clear(): void {
    this.#changes.clear();
    this.#refusal = undefined;
    this.show(undefined);
  }

  /** Adds the changes of the edit of a member. */
  add(frame: number, edited: Path, changes: readonly Change[]): void {
    const all = this.#changes.get(frame) ?? new Map<string, Change>();
    this.#changes.set(frame, all);
    all.delete(`${frame}${pointer(edited)}`);
    for (const change of changes) {
      const key = `${change.frame}${pointer(change.path)}`;
      const { before } = all.get(key) ?? change;
      if (textOf(before) === textOf(change.after)) all.delete(key);
      else all.set(key, { ...change, before });
    }
  }

  /** Forgets the changes of the frames that have the bytes of the input again. */
  keep(edited: ReadonlySet<number>): void {
    for (const frame of this.#changes.keys()) if (!edited.has(frame)) this.#changes.delete(frame);
    this.dismiss();
  }

  /** Shows why an edit was refused. That stays in other frames too, because a click on one of them applies an edit. */
  refuse(frame: number, text: string): void {
    this.#refusal = { frame, text };
    this.show(this.#frame);
  }

  dismiss(): void {
    this.#refusal = undefined;
    this.show(this.#frame);
  }

  show(frame: number | undefined): void {
    this.#frame = frame;
    const changes = [...(this.#changes.get(frame ?? -1)?.values() ?? [])];
    const items = changes.slice(0, LISTED).map((change) => itemOf(change, change.frame !== frame));
    if (changes.length > LISTED) items.push(make("li", "", `and ${number(changes.length - LISTED)} more`));
    byId("changes").hidden = changes.length === 0;
    byId("changes-title").textContent = `Your edits also changed ${count(changes.length, "value", "values")}:`;
    byId("change-list").replaceChildren(...items);

    const refusal = this.#refusal;
    let text = refusal?.text ?? "";
    if (refusal !== undefined && refusal.frame !== frame) text = `Frame ${number(refusal.frame + 1)} did not take your edit: ${text}`;
    byId("refusal").hidden = refusal === undefined;
    byId("edit-error").textContent = plain(shorten(text, ERROR));
    // An error can list all valid names, which the tooltip has room for.
    byId("edit-error").title = plain(text);
  }
}

function itemOf({ frame, path, before, after }: Change, isElsewhere: boolean): HTMLElement {
  const name = path.map((step, at) => (typeof step === "number" ? `[${step}]` : at === 0 ? step : `.${step}`)).join("");
  const values = [before, after].map((value) => plain(shorten(textOf(value), VALUE)));
  const label = make("span", "name", plain(isElsewhere ? `frame ${number(frame + 1)}, ${name}` : name));
  const item = make("li", "", label, ` ${values.join(" → ")}`);
  item.title = plain(shorten(`${textOf(before)} → ${textOf(after)}`, 10 * ERROR));
  return item;
}

function textOf(value: Json | undefined): string {
  return value === undefined ? "absent" : stringify(value);
}
