/** Connects the parts of the page. */

import { Client } from "./client";
import { Details } from "./details";
import { byId, showText } from "./dom";
import { listenForDrops } from "./drop";
import { Edits } from "./edits";
import { both, connection, expressionFor } from "./expression";
import { FilterBar } from "./filter";
import { FindBox } from "./find";
import type { Position } from "./frames";
import { listenForHelp } from "./help";
import { listenForKeys } from "./keys";
import { MessageList } from "./ledger";
import { FrameList } from "./list";
import type { InputFile, MessageKey } from "./messages";
import { Notes } from "./notes";
import { listenForOptions } from "./options";
import { clearOverview, showOverview } from "./overview";
import { Paste } from "./paste";
import type { Actions } from "./problems";
import { Reader } from "./reader";
import { showSamples } from "./samples";
import { listenForSplitters } from "./split";
import { say } from "./status";
import { messageOf, plain } from "./text";
import { toggleTheme } from "./theme";
import { cycleViews, enterView, firstView, focusFilter, focusPane, listenForViews, showEmpty, startWithView, type View } from "./views";

const client = new Client();
const notes = new Notes();
const reader = new Reader(client, notes);
const list = new FrameList(client, reader.frames);
const details = new Details();
const edits = new Edits(client, details, notes);
const filter = new FilterBar(client);
const find = new FindBox(client, list, details);
const messages = new MessageList(client);
const picker = byId<HTMLInputElement>("picker");
const paste = new Paste(client, (blob) => void open([{ name: "pasted hex", blob }], "frames"));
const samples = byId<HTMLDialogElement>("samples-dialog");

/** The current input, which is read again when an option changes. */
let input: InputFile[] | undefined;
/** The frame that was selected last. Other options can give it another number, or hide it. */
let kept: Position | undefined;
/** The message whose frames the user asked for, and their filter. */
let followed: { filter: string; key: MessageKey } | undefined;

/** Opens another capture, unless the user keeps the edits of the current one. */
async function open(files: InputFile[], view = firstView()): Promise<void> {
  if (files.length === 0 || (edits.areAtRisk && !(await edits.mayDiscard()))) return;
  kept = undefined;
  followed = undefined;
  filter.clear();
  find.reset("");
  messages.clear();
  // A file can be dropped on any dialog.
  for (const dialog of document.querySelectorAll("dialog")) dialog.close();
  startWithView(view);
  read(files);
  focusPane(0);
}

/** Reads the input with new options, and keeps the place and the filters. Returns false if the capture stays as it is. */
async function reopen(): Promise<boolean> {
  if (input === undefined) return true;
  const changed = await changedFile(input);
  showText("options-error", changed && `${plain(changed)} has changed since it was opened, so the browser cannot read it again. Open a copy of it to use other options.`);
  if (changed !== undefined) return false;
  // Saved edits count too, because the next file that is saved would lack them.
  if (!(await edits.mayDiscard())) return false;
  filter.suspend();
  find.reset(find.element.value);
  read(input);
  return true;
}

/** Returns the name of a file that the browser no longer reads. */
async function changedFile(files: InputFile[]): Promise<string | undefined> {
  const names = files.map(async ({ name, blob }) => blob?.slice(0, 1).arrayBuffer().then(() => undefined, () => name));
  return (await Promise.all(names)).find((name) => name !== undefined);
}

function read(files: InputFile[]): void {
  input = files;
  showText("options-error", undefined);
  const name = files.map((file) => file.name).join(", ");
  showEmpty(false);
  byId("file").textContent = byId("file").title = plain(name);
  document.title = `${plain(name)} · wirescope`;
  clearOverview("Reading… The frames are listed as they are read.");
  messages.close("The messages are known when the whole capture is read.");
  edits.reset(files[0]?.name ?? "");
  details.clear();
  reader.read(files);
  list.open(reader.frames);
}

async function select(frame: number): Promise<void> {
  const { frames } = reader;
  kept = frames.position(frame);
  try {
    const detail = await client.ask("detail", frame);
    // The user may have selected another frame or opened another capture.
    if (frames !== reader.frames || list.selected !== frame) return;
    details.show(frame, detail, followed?.filter === filter.text ? followed.key : undefined);
    find.reveal();
  } catch (error) {
    if (frames === reader.frames) say(messageOf(error));
  }
}

/** Returns a function that restores the filter and the selection of a view. */
function remember(view: View): () => void {
  if (view !== "frames") return view === "messages" ? messages.remember() : () => {};
  const restoreFilter = filter.remember();
  const place = { kept, followed };
  return () => {
    ({ kept, followed } = place);
    restoreFilter();
    const frame = kept && reader.frames.indexOf(kept, 0);
    if (frame !== undefined) return list.select(frame);
    list.selectNone();
    details.showNone();
  };
}

function goToError(step: 1 | -1): void {
  if (!list.selectError(step)) say("None of the frames shown has an error.");
}

/** Shows the frames of the same connection as the selected one. */
function follow(): void {
  const conn = details.frame === undefined ? 0 : reader.frames.conn(details.frame);
  if (conn === 0) say("This frame does not belong to a connection.");
  else filter.set(connection(conn - 1));
}

/** What the entries of the overview and the details of a message lead to. */
const actions: Actions = {
  messages(text) {
    enterView("messages");
    void messages.jump(text);
  },
  frames(text, onlyErrors = false) {
    enterView("frames");
    filter.jump(text, onlyErrors);
  },
  notes: (isWanted) => notes.show(isWanted),
  deliveries(consumer, outcome) {
    enterView("messages");
    void messages.filterWhenKnown(() => client.ask("problemFilter", consumer, outcome));
  },
};

reader.onFrames = (from) => {
  filter.grown(reader.frames);
  list.update();
  if (list.selected !== undefined) return;
  if (kept === undefined) return list.selectFirst();
  const same = reader.frames.indexOf(kept, from);
  if (same !== undefined) list.select(same);
};
reader.onSummary = (summary, count) => {
  showOverview(summary, actions);
  messages.open(count);
};
reader.onPartial = (text) => {
  clearOverview(text);
  messages.close(text);
};
reader.onLost = () => edits.reset("");
edits.onChange = (frame, { detail, columns, types }) => {
  reader.frames.types = types;
  reader.frames.replace(columns);
  list.changed();
  filter.repeat();
  if (list.selected === frame) details.show(frame, detail);
};
list.onSelect = (frame) => void select(frame);
list.onEnter = () => details.tree.element.focus();
details.related.onGo = (frame) => list.select(frame);
details.tree.onFilter = (path, add) => {
  const expression = expressionFor(details.tree.line, path);
  if (expression !== undefined) filter.set(add ? both(filter.text, expression) : expression);
};
messages.onFrames = ({ place, key }) => {
  enterView("frames");
  void filter.jumpWhenKnown(async () => {
    const text = await client.ask("messageFrames", place);
    followed = { filter: text, key };
    return text;
  });
};
filter.onStart = () => list.refilter();
filter.onWait = () => list.wait();
filter.onJump = () => list.selectFirst();
filter.onShow = (found, searched) => list.show(found, searched);
filter.onSearch = (text) => find.start(text);

for (const id of ["open", "welcome-open", "nothing-open"]) byId(id).onclick = () => picker.click();
for (const id of ["paste", "welcome-paste"]) byId(id).onclick = () => paste.open();
for (const id of ["samples", "nothing-samples"]) byId(id).onclick = () => samples.showModal();
byId("theme").onclick = toggleTheme;
byId("follow").onclick = follow;
picker.onchange = () => {
  const files = Array.from(picker.files ?? [], (blob) => ({ name: blob.name, blob }));
  picker.value = "";
  void open(files);
};

listenForKeys(
  {
    "?": () => byId<HTMLDialogElement>("help-dialog").showModal(),
    "/": focusFilter,
    v: () => cycleViews(1),
    V: () => cycleViews(-1),
    o: () => picker.click(),
    p: () => paste.open(),
    s: () => samples.showModal(),
    t: toggleTheme,
    1: () => focusPane(0),
    2: () => focusPane(1),
    3: () => focusPane(2),
    Escape: () => reader.stop(),
  },
  {
    n: () => goToError(1),
    N: () => goToError(-1),
    c: () => details.copyLine(),
    x: () => details.copyHex(),
    b: () => find.element.focus(),
    f: () => details.tree.filter(false),
    F: () => details.tree.filter(true),
    w: follow,
    r: () => {
      if (!details.related.go()) say("This frame has no known request or response.");
    },
  },
);
listenForOptions(reopen);
listenForHelp((text) => filter.set(text), (text) => void messages.filter(text));
listenForDrops((files) => void open(files));
listenForViews(remember);
listenForSplitters();
void showSamples([byId("sample-list"), byId("sample-menu")], (blob, name) => {
  samples.close();
  // The raw streams are examples of frames. With only one direction, an overview has little to say.
  void open([{ name, blob }], name.endsWith(".bin") ? "frames" : firstView());
});
