/** Says why there are no frames. */

import type { Note } from "broker-codecs";
import { byId } from "./dom";
import { EMPTY, NO_PACKETS } from "./messages";
import { listItems } from "./notes";
import { options } from "./options";
import { showEmpty } from "./views";

export const TOO_LARGE = "The program wirescope reads larger captures: run “wirescope clients FILE” or “wirescope messages FILE”.";

/** Finds the note on connections without data. */
const IDLE = /^the capture has \d+ connections? without data/;

/** `failure` is the reason why reading stopped early. */
export function showNothing(notes: readonly Note[], files: number, failure: string | undefined): void {
  const refusals = notes.filter(({ note }) => note === "unrecognised");
  const texts = [...new Set(notes.map(({ shown }) => shown))];
  if (failure !== undefined) return showFailure([...texts, failure]);
  const empty = notes.filter(({ text }) => text.endsWith(EMPTY) || text === NO_PACKETS).map(({ shown }) => shown);
  if (empty.length === files && files > 1) return show("The files are empty", empty);
  if (empty.length === files) return show(empty[0] === NO_PACKETS ? "The capture has no packets" : "The file is empty", []);
  const hasOnlyIdle = notes.every(({ note, text }) => note === "format" || IDLE.test(text));
  if (hasOnlyIdle && notes.some(({ text }) => IDLE.test(text))) return show("The capture has no data", texts);
  if (options().protocol !== "auto") {
    if (refusals.length === 0) texts.push("A protocol is set in Options. It can be detected instead.");
  } else if (refusals.some(({ mayNeedProtocol }) => mayNeedProtocol)) {
    texts.push("If this is a stream of BlazingMQ, Fila or MessageX that starts inside a frame, set its protocol in Options.");
  }
  show("No frames found", texts);
}

/** Says why reading has ended before the first frame. */
export function showFailure(texts: string[]): void {
  show("The capture was not read", texts);
}

export function showOutOfMemory(): void {
  show("The page ran out of memory", ["This capture is too large for a browser.", TOO_LARGE, "For this page, split it with “editcap -c”."]);
}

function show(title: string, texts: string[]): void {
  showEmpty(true);
  byId("nothing-title").textContent = title;
  byId("nothing-notes").replaceChildren(...listItems(texts, ""));
}
