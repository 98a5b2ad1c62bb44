/** What the edits have done besides their own values, and why others were refused. */

import { pointer, stringify, type Change, type Json, type Path } from "broker-codecs";
import { byId, make } from "./dom";
import { count, number, plain, shorten } from "./text";

/** The maximum number of characters of a value, and of an error. */
const VALUE = 60;
const ERROR = 200;
/** The maximum number of changes that are listed. */
const LISTED = 1000;

/** What the page says about an edit that has changed nothing. */
interface Refusal {
  frame: number;
  text: string;
}

const keyOf = (frame: number, path: Path): string => `${frame}${pointer(path)}`;

export class EditEffects {
  /** Called when a refusal has come or gone. */
  onRefusals: () => void = () => {};

  #frame: number | undefined;
  /** For each edited frame, the other values that differ from the input. */
  readonly #changes = new Map<number, Map<string, Change>>();
  /** The refusal of each field whose typed value is not applied. The last one is shown. */
  readonly #refusals = new Map<string, Refusal>();
  /** The frame of the last edit, if that had the same value and so has lost nothing. */
  #unchanged: number | undefined;

  constructor() {
    byId("dismiss").onclick = () => {
      if (this.#unchanged === undefined) this.#refusals.delete([...this.#refusals.keys()].at(-1) ?? "");
      this.#update(undefined);
    };
  }

  /** True if a typed value was refused, and the user has neither corrected it nor given it up. */
  get hasRefusals(): boolean {
    return this.#refusals.size > 0;
  }

  clear(): void {
    this.#changes.clear();
    this.#refusals.clear();
    this.#unchanged = undefined;
    this.show(undefined);
  }

  /** Adds the changes of the edit of a member. */
  add(frame: number, edited: Path, changes: readonly Change[]): void {
    const all = this.#changes.get(frame) ?? new Map<string, Change>();
    this.#changes.set(frame, all);
    all.delete(keyOf(frame, edited));
    this.#refusals.delete(keyOf(frame, edited));
    for (const change of changes) {
      const key = keyOf(change.frame, change.path);
      const { before } = all.get(key) ?? change;
      if (textOf(before) === textOf(change.after)) all.delete(key);
      else all.set(key, { ...change, before });
    }
  }

  /** Forgets the changes of the frames that have the bytes of the input again. */
  keep(edited: ReadonlySet<number>): void {
    for (const frame of this.#changes.keys()) if (!edited.has(frame)) this.#changes.delete(frame);
    this.#update(undefined);
  }

  /** Shows why an edit was refused. That stays in other frames too, because a click on one of them applies an edit. */
  refuse(frame: number, path: Path, text: string): void {
    this.#refusals.delete(keyOf(frame, path));
    this.#refusals.set(keyOf(frame, path), { frame, text });
    this.#update(undefined);
  }

  /** Says that a field already has the confirmed value. */
  showUnchanged(frame: number, path: Path): void {
    this.#refusals.delete(keyOf(frame, path));
    this.#update(frame);
  }

  /** Forgets the refusal of a field. */
  dismiss(frame: number, path: Path): void {
    this.#refusals.delete(keyOf(frame, path));
    this.#update(undefined);
  }

  /** Forgets the refusals of all fields of a frame. */
  dismissAll(frame: number): void {
    for (const [key, refusal] of this.#refusals) if (refusal.frame === frame) this.#refusals.delete(key);
  }

  #update(unchanged: number | undefined): void {
    this.#unchanged = unchanged;
    this.show(this.#frame);
    this.onRefusals();
  }

  show(frame: number | undefined): void {
    this.#frame = frame;
    const changes = [...(this.#changes.get(frame ?? -1)?.values() ?? [])];
    const items = changes.slice(0, LISTED).map((change) => itemOf(change, change.frame !== frame));
    if (changes.length > LISTED) items.push(make("li", "", `and ${number(changes.length - LISTED)} more`));
    byId("changes").hidden = changes.length === 0;
    byId("changes-title").textContent = `Your edits also changed ${count(changes.length, "value", "values")}:`;
    byId("change-list").replaceChildren(...items);

    const notice = this.#unchanged === undefined ? undefined : { frame: this.#unchanged, text: "This does not change the bytes." };
    const refusal = notice ?? [...this.#refusals.values()].at(-1);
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
