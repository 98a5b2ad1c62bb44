/** Connects the parts of the page. */

import { fromHex, parse, stringify, toHex, type CaptureOptions, type Explanation, type Field, type JsonObject, type Path, type Range } from "broker-codecs";
import wasmUrl from "broker-codecs/broker_codecs.wasm?url";
import { pointerOf } from "./batch";
import { Client } from "./client";
import { listenForDrops } from "./drop";
import { byId, download, isModified, make } from "./dom";
import { both, connection, expressionFor } from "./expression";
import { FilterBar } from "./filter";
import { Frames } from "./frames";
import { listenForHelp } from "./help";
import { HexView } from "./hex";
import { MessageList } from "./ledger";
import { FrameList } from "./list";
import type { Detail, Found, MessageKey, Progress } from "./messages";
import { Notes } from "./notes";
import { clearOverview, showOverview } from "./overview";
import { PasteDialog } from "./paste";
import type { Actions } from "./problems";
import { RelatedFrames } from "./related";
import { showSamples } from "./samples";
import { listenForSplitters } from "./split";
import { count, messageOf, plain, shorten } from "./text";
import { toggleTheme } from "./theme";
import { FieldTree } from "./tree";
import { currentView, cyclePanes, cycleViews, enterView, firstView, focusFilter, focusPane, listenForViews, showView, type View } from "./views";

const client = new Client();
let frames = new Frames();
const list = new FrameList(client, frames);
const tree = new FieldTree();
const hex = new HexView();
const notes = new Notes();
const related = new RelatedFrames();
const filter = new FilterBar(client);
const messages = new MessageList(client);

/** The current input, which is read again when an option changes. */
let input: { files: Blob[]; name: string } | undefined;
/** The number of the current capture. Messages about earlier ones are ignored. */
let turn = 0;
/** The frame whose details are shown. */
let shown: { frame: number; detail: Detail } | undefined;
let edited = 0;
/** The last search result. */
let found: Found | undefined;
/** The message whose frames the user asked for, and their filter. */
let followed: { filter: string; key: MessageKey } | undefined;

const TOO_LARGE =
  "The program wirescope reads larger captures: run “wirescope clients FILE” or “wirescope messages FILE”.";

const ready = start();

async function start(): Promise<void> {
  try {
    // The page compiles the module, so that the worker needs no request of its own.
    await client.start(await compiled());
  } catch (error) {
    say(`The decoder cannot be loaded: ${messageOf(error)}`);
    throw error;
  }
}

/** Compiles the decoder. `compileStreaming` would fail with file servers that send the wrong content type. */
async function compiled(): Promise<WebAssembly.Module> {
  try {
    return await WebAssembly.compileStreaming(fetch(wasmUrl));
  } catch {
    return WebAssembly.compile(await (await fetch(wasmUrl)).arrayBuffer());
  }
}

/** Asks before edits are discarded. Returns true if that is allowed or there are no edits. */
function mayDiscard(): Promise<boolean> {
  if (edited === 0) return Promise.resolve(true);
  const dialog = byId<HTMLDialogElement>("discard-dialog");
  byId("discard-text").textContent = `${count(edited, "edited frame", "edited frames")} will be reset to the contents of the file.`;
  dialog.returnValue = "";
  dialog.showModal();
  return new Promise((resolve) => {
    dialog.addEventListener("close", () => resolve(dialog.returnValue === "discard"), { once: true });
  });
}

/** Opens another capture. Returns false if the user keeps the edits of the current one. */
async function open(files: Blob[], name: string, view = firstView(), focus = true): Promise<boolean> {
  if (!(await mayDiscard())) return false;
  void read(files, name, view, focus);
  return true;
}

async function read(files: Blob[], name: string, view: View, focus: boolean): Promise<void> {
  input = { files, name };
  const mine = ++turn;
  frames = new Frames();
  shown = undefined;
  found = undefined;
  followed = undefined;
  edited = 0;
  byId("welcome").hidden = true;
  byId("nothing").hidden = true;
  showView(view);
  clearOverview("Reading… The frames are listed as they are read.");
  messages.close("The messages are known when the whole capture is read.");
  byId("file").textContent = plain(name);
  byId("file").title = plain(name);
  document.title = `${plain(name)} · wirescope`;
  notes.clear();
  filter.clear();
  byId<HTMLInputElement>("find").value = "";
  byId("find").removeAttribute("aria-invalid");
  list.open(frames);
  clearDetail();
  begin(mine);
  try {
    await ready;
  } catch {
    // The error was already shown.
    byId("progress").hidden = true;
    byId("cancel").hidden = true;
    say("The decoder could not be loaded.");
    return;
  }
  if (mine !== turn) return;
  client.ask("open", files, options(), mine).catch((error) => say(messageOf(error)));
  if (focus) focusPane(0);
}

function options(): CaptureOptions {
  return {
    protocol: byId<HTMLSelectElement>("protocol").value as "auto",
    dialect: byId<HTMLSelectElement>("dialect").value as "auto",
    strict: byId<HTMLInputElement>("strict").checked,
    showSecrets: byId<HTMLInputElement>("secrets").checked,
    resync: byId<HTMLInputElement>("resync").checked,
  };
}

/** The control of an option. */
type Control = HTMLSelectElement | HTMLInputElement;

/** The controls of the options, with their default values and the values that the capture was read with. */
const CONTROLS = ["protocol", "dialect", "strict", "secrets", "resync"].map((id) => {
  const control = byId<Control>(id);
  return { control, usual: stateOf(control), applied: stateOf(control) };
});

function stateOf(control: Control): string | boolean {
  return control instanceof HTMLInputElement ? control.checked : control.value;
}

/** Reads the input again with the new options. If the user keeps the edits, the options are reset. */
async function reopen(): Promise<void> {
  const isApplied = input === undefined || (await open(input.files, input.name, currentView(), false));
  for (const one of CONTROLS) {
    if (isApplied) one.applied = stateOf(one.control);
    else if (one.control instanceof HTMLInputElement) one.control.checked = one.applied === true;
    else one.control.value = String(one.applied);
  }
  const changed = CONTROLS.filter(({ control, usual }) => stateOf(control) !== usual).length;
  byId("options-button").textContent = changed === 0 ? "Options" : `Options (${changed})`;
}

function begin(mine: number): void {
  const bar = byId("progress");
  bar.hidden = false;
  bar.setAttribute("aria-valuenow", "0");
  (bar.firstElementChild as HTMLElement).style.width = "0";
  byId("cancel").hidden = false;
  byId("save").hidden = true;
  say("Reading…");
  client.onProgress = (progress) => {
    if (progress.capture === mine && mine === turn) advance(progress);
  };
}

function advance(progress: Progress): void {
  const first = frames.length === 0 && progress.columns.marks.length > 0;
  frames.types = progress.types;
  frames.append(progress.columns);
  notes.add(progress.notes);
  const percent = progress.total === 0 ? 100 : Math.round((100 * progress.read) / progress.total);
  const bar = byId("progress");
  bar.setAttribute("aria-valuenow", String(percent));
  (bar.firstElementChild as HTMLElement).style.width = `${percent}%`;
  filter.grown(frames);
  list.update();
  if (first) list.selectFirst();
  if (progress.done) finish(progress);
  else say(`Reading: ${percent} %, ${count(frames.length, "frame", "frames")}`);
}

function finish({ failure, read, total }: Progress): void {
  const lacksMemory = failure?.includes("memory") ?? false;
  if (lacksMemory && frames.length === 0) return showOutOfMemory();
  byId("progress").hidden = true;
  byId("cancel").hidden = true;
  const parts = [count(frames.length, "frame", "frames"), size(read)];
  if (frames.errors > 0) parts.push(count(frames.errors, "error", "errors"));
  if (frames.findings > 0) parts.push(count(frames.findings, "frame with findings", "frames with findings"));
  if (frames.length === 0) showNothing(total);
  if (failure !== undefined) parts.push(`${failure} after ${size(read)} of ${size(total)}`);
  say(parts.join(" · "));
  void summarise(failure !== undefined, lacksMemory);
}

/** Shows the overview and the messages, which are known only at the end of the capture. */
async function summarise(isPartial: boolean, lacksMemory: boolean): Promise<void> {
  const mine = turn;
  const result = await client.ask("overview").catch(() => undefined);
  if (mine !== turn) return;
  if (isPartial || result === undefined) {
    const text = "The capture was not read to its end, so only its frames can be shown.";
    clearOverview(lacksMemory ? `The page ran out of memory. ${text} ${TOO_LARGE}` : text);
  } else {
    showOverview({ ...result, malformed: frames.errors, losses: notes.losses, warnings: notes.warnings }, actions);
    messages.open(result.messages);
  }
  document.body.dataset["done"] = String(mine);
}

/** What the entries of the overview and the details of a message lead to. */
const actions: Actions = {
  messages(text) {
    enterView("messages");
    void messages.filter(text);
  },
  frames(text, onlyErrors = false) {
    enterView("frames");
    filter.jump(text, onlyErrors);
  },
  notes: () => notes.show(),
  deliveries(consumer, outcome) {
    enterView("messages");
    void messages.filterWhenKnown(client.ask("problemFilter", consumer, outcome));
  },
};

function openFiles(files: File[]): void {
  if (files.length > 0) void open(files, files.map((file) => file.name).join(", "));
}

/** Shows why there are no frames. */
function showNothing(total: number): void {
  showView(undefined);
  byId("nothing").hidden = false;
  byId("nothing-title").textContent = total === 0 ? "The file is empty" : "No frames found";
  const isChosen = byId<HTMLSelectElement>("protocol").value !== "auto";
  const advice = isChosen
    ? "A protocol is set in Options. It can be detected instead."
    : "If this is a stream of BlazingMQ, Fila or MessageX that starts inside a frame, set its protocol in Options.";
  const isMerged = (input?.files.length ?? 0) > 1;
  const texts = total === 0 ? [] : [...new Set(notes.texts()), isMerged ? "Only packet captures can be merged." : advice];
  byId("nothing-notes").replaceChildren(...texts.map((text) => make("li", "", text)));
}

/** Gives up the capture, and says what to use instead. */
function showOutOfMemory(): void {
  turn++;
  edited = 0;
  for (const id of ["progress", "cancel", "save"]) byId(id).hidden = true;
  showView(undefined);
  byId("nothing").hidden = false;
  byId("nothing-title").textContent = "The page ran out of memory";
  const texts = ["This capture is too large for a browser.", TOO_LARGE, "For this page, split it with “editcap -c”."];
  byId("nothing-notes").replaceChildren(...texts.map((text) => make("li", "", text)));
  say("Not enough memory.");
  document.body.dataset["done"] = String(turn);
}

function size(bytes: number): string {
  if (bytes < 10_000) return count(bytes, "byte", "bytes");
  const units = ["kB", "MB", "GB"];
  let value = bytes / 1000;
  let unit = 0;
  while (value >= 1000 && unit < units.length - 1) {
    value /= 1000;
    unit++;
  }
  return `${value.toFixed(1)} ${units[unit]}`;
}

function say(text: string): void {
  byId("status").textContent = text;
}

function clearDetail(): void {
  tree.show({}, new Map());
  related.show([]);
  hex.show(new Uint8Array());
  place(undefined);
  byId("edited").hidden = true;
  byId("revert").hidden = true;
  byId("tree-title").textContent = "Fields";
  byId("hex-title").textContent = "Bytes";
  shown = undefined;
  showEditError("");
}

async function select(frame: number): Promise<void> {
  const mine = turn;
  try {
    const detail = await client.ask("detail", frame);
    // The user may have selected another frame or opened another capture.
    if (mine !== turn || list.selected !== frame) return;
    show(frame, detail, followed?.filter === filter.text ? followed.key : undefined);
  } catch (error) {
    if (mine === turn) say(messageOf(error));
  }
}

/** Shows a frame. With `key`, it selects that message. */
function show(frame: number, detail: Detail, key?: MessageKey): void {
  shown = { frame, detail };
  tree.show(parse(detail.text) as JsonObject, detail.ranges);
  const chosen = key && pointerOf(key, tree.line);
  if (chosen !== undefined) tree.reveal(chosen);
  hex.show(detail.bytes, detail.original, detail.hidden);
  hex.select(tree.range);
  related.show(detail.related);
  byId("follow").hidden = frames.conn(frame) === 0;
  showEditError("");
  const isEdited = detail.original !== undefined;
  byId("edited").hidden = !isEdited;
  byId("revert").hidden = !isEdited;
  byId("tree-title").textContent = `Frame ${(frame + 1).toLocaleString("en")}`;
  byId("hex-title").textContent = count(detail.bytes.length, "byte", "bytes");
  place(tree.range);
  if (found?.frame === frame) showFound(found.range);
  document.body.dataset["frame"] = String(frame);
}

/** Shows the range and the field of the selected bytes. */
function place(range: Range | undefined): void {
  const field = range && shown && innermost(shown.detail.explanation, range);
  const where = range === undefined ? "" : range.end - range.start === 1 ? `${range.start}` : `${range.start}–${range.end - 1}`;
  byId("place").textContent = [where, field && nameOf(field)].filter(Boolean).join(" · ");
}

/** Returns the smallest field that contains a range. If there are several, returns the last one. */
function innermost({ fields }: Explanation, range: Range): Field | undefined {
  const inner = fields.findLast(({ start, end }) => start <= range.start && range.end <= end);
  return inner === undefined ? undefined : (innermost({ fields: inner.fields }, range) ?? inner);
}

function nameOf(field: Field): string {
  const value = field.value ?? "";
  return `${field.name}${value === "" ? "" : ` ${shorten(value, 48)}`}`;
}

async function edit(path: Path, value: string): Promise<void> {
  if (shown === undefined) return;
  const { frame } = shown;
  try {
    const before = shown.detail;
    const { detail, marks } = await client.ask("edit", frame, path, value);
    changed(frame, detail, marks);
    if (stringify([...detail.bytes]) === stringify([...before.bytes])) showEditError("This does not change the bytes.");
  } catch (error) {
    showEditError(messageOf(error));
  }
}

async function revert(): Promise<void> {
  if (shown === undefined) return;
  const { frame } = shown;
  const { detail, marks } = await client.ask("revert", frame);
  changed(frame, detail, marks);
}

function changed(frame: number, detail: Detail, marks: number): void {
  edited += Number(detail.original !== undefined) - Number(shown?.detail.original !== undefined);
  byId("save").hidden = edited === 0;
  byId("save").title = frames.hasConns ? "Saves all frames as a pcap, in new packets with different addresses" : "Saves all frames as one stream";
  frames.setMarks(frame, marks);
  list.changed(frame);
  if (list.selected === frame) show(frame, detail);
}

function showEditError(text: string): void {
  byId("edit-error").hidden = text === "";
  byId("edit-error").textContent = plain(text);
}

async function save(): Promise<void> {
  const name = (input?.name ?? "stream.bin").replace(/\.(gz|zst)$/i, "").replace(/\.(pcap|pcapng|cap|txt|hex)$/i, "");
  download(await client.ask("save"), `edited-${name}${frames.hasConns ? ".pcap" : name.includes(".") ? "" : ".bin"}`);
}

async function copy(text: string, done: string): Promise<void> {
  try {
    await navigator.clipboard.writeText(text);
    say(done);
  } catch (error) {
    say(`Cannot copy: ${messageOf(error)}`);
  }
}

function copyLine(): void {
  if (shown !== undefined) void copy(shown.detail.text, "Copied the line.");
}

/** Copies the selected bytes as hexadecimal text, or all bytes of the frame. */
function copyHex(): void {
  const { bytes, hidden } = hex.selection;
  const warning = hidden === 0 ? "" : ` ${count(hidden, "byte is", "bytes are")} hidden and copied as 2a.`;
  if (shown !== undefined) void copy(toHex(bytes), `Copied ${count(bytes.length, "byte", "bytes")}.${warning}`);
}

function goToError(step: 1 | -1): void {
  if (!list.selectError(step)) say("None of the frames shown has an error.");
}

/** Shows the frames with the same value as a field. */
function filterBy(path: Path, add: boolean): void {
  const expression = expressionFor(tree.line, path);
  if (expression !== undefined) filter.set(add ? both(filter.text, expression) : expression);
}

/** Shows the frames of the same connection as the selected one. */
function follow(): void {
  const conn = shown === undefined ? 0 : frames.conn(shown.frame);
  if (conn === 0) say("This frame does not belong to a connection.");
  else filter.set(connection(conn - 1));
}

/** Returns the bytes to find: hexadecimal digits after 0x, or text. */
function wanted(text: string): Uint8Array {
  return /^0x/i.test(text) ? fromHex(text.slice(2)) : new TextEncoder().encode(text);
}

/** Finds the next or previous match in the visible frames. */
async function find(step: 1 | -1): Promise<void> {
  const box = byId<HTMLInputElement>("find");
  if (box.value === "") return;
  const frame = list.selected ?? 0;
  const last = found?.frame === frame ? found.range.start + (step > 0 ? 1 : 0) : undefined;
  const from = { frame, byte: last ?? (step > 0 ? 0 : (shown?.detail.bytes.length ?? 0)) };
  try {
    const bytes = wanted(box.value);
    say("Searching…");
    const mine = turn;
    const next = await client.ask("find", { bytes, from, step, within: list.shown });
    if (mine !== turn) return;
    box.setAttribute("aria-invalid", String(next === undefined));
    if (next === undefined) return say(`${box.value} was not found in the frames shown.`);
    found = next;
    say(`Found in frame ${(next.frame + 1).toLocaleString("en")}${next.isCompressed ? ", in a compressed payload" : ""}.`);
    if (next.frame === shown?.frame) showFound(next.range);
    else list.select(next.frame);
  } catch (error) {
    box.setAttribute("aria-invalid", "true");
    say(error instanceof SyntaxError ? "After 0x, type pairs of hexadecimal digits." : messageOf(error));
  }
}

function showFound(range: Range): void {
  tree.selectAt(range.start);
  hex.select(range);
  place(range);
}

const picker = byId<HTMLInputElement>("picker");
const paste = new PasteDialog((blob) => void open([blob], "pasted hex", "frames"));
const samples = byId<HTMLDialogElement>("samples-dialog");

/** The keys that work outside of text fields. */
const KEYS: Record<string, () => void> = {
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
  Escape: () => void client.ask("cancel"),
};

/** The keys that work only among the frames. */
const FRAME_KEYS: Record<string, () => void> = {
  n: () => goToError(1),
  N: () => goToError(-1),
  c: copyLine,
  x: copyHex,
  b: () => byId("find").focus(),
  f: () => tree.filter(false),
  F: () => tree.filter(true),
  w: follow,
  r: () => {
    if (!related.go()) say("This frame has no known request or response.");
  },
};

document.addEventListener("keydown", (event) => {
  if (event.key === "F6") {
    event.preventDefault();
    cyclePanes(event.shiftKey ? -1 : 1);
    return;
  }
  const target = event.target as Element;
  const isText = target.matches("input:not([type=checkbox]), textarea, select");
  if (event.defaultPrevented || isModified(event) || isText || target.closest("dialog") !== null) return;
  const action = KEYS[event.key] ?? (currentView() === "frames" ? FRAME_KEYS[event.key] : undefined);
  if (action === undefined) return;
  // Esc also closes the options.
  if (event.key !== "Escape") event.preventDefault();
  action();
});

list.onSelect = (frame) => void select(frame);
list.onEnter = () => tree.element.focus();
tree.onSelect = (range) => {
  hex.select(range);
  place(range);
};
tree.onEdit = (path, value) => void edit(path, value);
hex.onPick = (byte) => {
  const range = tree.selectAt(byte);
  hex.select(range ?? { start: byte, end: byte + 1 });
  place({ start: byte, end: byte + 1 });
};
tree.onFilter = filterBy;
related.onGo = (frame) => list.select(frame);
messages.onFrames = (text, key) => {
  followed = { filter: text, key };
  actions.frames(text);
};
filter.onStart = () => list.refilter();
filter.onJump = () => list.selectFirst();
filter.onShow = (found, searched) => list.show(found, searched);
client.onOutOfMemory = showOutOfMemory;
client.onFailure = (message) => say(`The decoder stopped: ${message}`);

byId("open").onclick = byId("welcome-open").onclick = () => picker.click();
byId("paste").onclick = byId("welcome-paste").onclick = () => paste.open();
byId("samples").onclick = () => samples.showModal();
byId("theme").onclick = toggleTheme;
byId("cancel").onclick = () => void client.ask("cancel");
byId("revert").onclick = () => void revert();
byId("copy-line").onclick = copyLine;
byId("copy-hex").onclick = copyHex;
byId("follow").onclick = follow;
byId("find").onkeydown = (event) => {
  if (event.key === "Enter") void find(event.shiftKey ? -1 : 1);
  else if (event.key === "Escape") hex.element.focus();
};
byId("find").oninput = () => byId("find").removeAttribute("aria-invalid");
byId("nothing-open").onclick = () => picker.click();
byId("nothing-samples").onclick = () => samples.showModal();
byId("save").onclick = () => void save();
for (const { control } of CONTROLS) control.onchange = () => void reopen();
window.addEventListener("beforeunload", (event) => {
  if (edited > 0) event.preventDefault();
});
picker.onchange = () => {
  const files = Array.from(picker.files ?? []);
  picker.value = "";
  openFiles(files);
};

listenForHelp((text) => filter.set(text), (text) => void messages.filter(text));
listenForDrops(openFiles);
listenForViews();
listenForSplitters();
void showSamples([byId("sample-list"), byId("sample-menu")], (blob, name) => {
  samples.close();
  // The raw streams are examples of frames. With only one direction, an overview has little to say.
  void open([blob], name, name.endsWith(".bin") ? "frames" : firstView());
});
