/** The fields and the bytes of the selected frame. */

import { toHex, type Field, type Range } from "broker-codecs";
import { pointerOf } from "./batch";
import { byId } from "./dom";
import { EditEffects } from "./effects";
import { HexView } from "./hex";
import type { Detail, MessageKey, Spot } from "./messages";
import { RelatedFrames } from "./related";
import { say } from "./status";
import { count, messageOf, number, shorten } from "./text";
import { FieldTree } from "./tree";

/** The maximum number of characters of a value next to the bytes. */
const VALUE = 48;

export class Details {
  readonly tree = new FieldTree();
  readonly hex = new HexView();
  readonly effects = new EditEffects();
  readonly related = new RelatedFrames();
  #shown: { frame: number; detail: Detail } | undefined;

  constructor() {
    this.tree.onSelect = (range) => this.#select(range);
    this.hex.onPick = (byte) => {
      const range = { start: byte, end: byte + 1 };
      this.hex.select(this.tree.selectAt(byte) ?? range);
      this.#name(range);
    };
    byId("copy-line").onclick = () => this.copyLine();
    byId("copy-hex").onclick = () => this.copyHex();
  }

  /** The frame that is shown. */
  get frame(): number | undefined {
    return this.#shown?.frame;
  }

  /** Forgets the frame and the edits, because another capture is read. */
  clear(): void {
    this.showNone();
    this.effects.clear();
  }

  showNone(): void {
    this.#leave();
    this.#shown = undefined;
    this.tree.clear();
    this.related.show([]);
    this.hex.show(new Uint8Array());
    this.#name(undefined);
    for (const id of ["edited", "revert", "follow"]) byId(id).hidden = true;
    byId("tree-title").textContent = "Fields";
    byId("hex-title").textContent = "Bytes";
    this.effects.show(undefined);
  }

  /** The editor can lose the focus without a decision, such as by Back and Forward. Its frame can then be left. */
  #leave(): void {
    const { editedPath, hasTypedText } = this.tree;
    if (this.frame === undefined || editedPath === undefined || !hasTypedText) return;
    this.effects.refuse(this.frame, editedPath, "you left the frame without applying it.");
  }

  /** Shows a frame. With `key`, it selects that message. */
  show(frame: number, detail: Detail, key?: MessageKey): void {
    const { tree } = this;
    const isSameFrame = frame === this.frame;
    if (!isSameFrame) this.#leave();
    this.#shown = { frame, detail };
    // This takes its room from the bytes, so it comes before they are scrolled.
    this.effects.show(frame);
    tree.show(detail.text, detail.ranges, isSameFrame);
    const chosen = key && pointerOf(key, tree.line);
    if (chosen !== undefined) tree.reveal(chosen);
    this.hex.show(detail.bytes, detail.original, detail.hidden);
    this.#select(tree.range);
    this.related.show(detail.related);
    byId("follow").hidden = !("conn" in tree.line);
    for (const id of ["edited", "revert"]) byId(id).hidden = detail.original === undefined;
    byId("tree-title").textContent = `Frame ${number(frame + 1)}`;
    byId("hex-title").textContent = count(detail.bytes.length, "byte", "bytes");
    document.body.dataset["frame"] = String(frame);
  }

  /** Selects a result of a search. */
  reveal({ pointer, range }: Spot): void {
    if (pointer !== undefined) this.tree.reveal(pointer);
    else if (range !== undefined) this.tree.selectAt(range.start);
    this.#select(range);
  }

  copyLine(): void {
    if (this.#shown !== undefined) void copy(this.#shown.detail.text, "Copied the line.");
  }

  /** Copies the selected bytes as hexadecimal text, or all bytes of the frame. */
  copyHex(): void {
    const { bytes, hidden } = this.hex.selection;
    const warning = hidden === 0 ? "" : ` ${count(hidden, "byte is", "bytes are")} hidden and copied as 2a.`;
    if (this.#shown !== undefined) void copy(toHex(bytes), `Copied ${count(bytes.length, "byte", "bytes")}.${warning}`);
  }

  #select(range: Range | undefined): void {
    this.hex.select(range);
    this.#name(range);
  }

  /** Shows the position of the selected bytes, and their fields. */
  #name(range: Range | undefined): void {
    const parts = [];
    if (range !== undefined) {
      parts.push(range.end - range.start === 1 ? `${range.start}` : `${range.start}–${range.end - 1}`);
      parts.push(...innermost(this.#shown?.detail.explanation.fields ?? [], range).map(nameOf));
    }
    byId("place").textContent = byId("place").title = parts.join(" · ");
  }
}

/** Returns the smallest fields that contain a range. There are several if each has some bits of a byte. */
function innermost(fields: readonly Field[], range: Range): Field[] {
  return fields
    .filter(({ start, end }) => start <= range.start && range.end <= end)
    .flatMap((field) => {
      const inner = innermost(field.fields, range);
      return inner.length > 0 ? inner : [field];
    });
}

function nameOf({ name, value = "" }: Field): string {
  return value === "" ? name : `${name} ${shorten(value, VALUE)}`;
}

async function copy(text: string, done: string): Promise<void> {
  try {
    await navigator.clipboard.writeText(text);
    say(done);
  } catch (error) {
    say(`Cannot copy: ${messageOf(error)}`);
  }
}
