/** Lets the worker read a capture, and reports the progress. */

import wasmUrl from "broker-codecs/broker_codecs.wasm?url";
import type { Client } from "./client";
import { byId } from "./dom";
import { Frames } from "./frames";
import type { InputFile, Progress } from "./messages";
import { showNothing, showOutOfMemory, TOO_LARGE } from "./nothing";
import type { Notes } from "./notes";
import { options } from "./options";
import { clearOverview } from "./overview";
import type { Summary } from "./problems";
import { say, showProgress } from "./status";
import { count, messageOf, size } from "./text";

export class Reader {
  /** Called when there are more frames, from this index on. `isDone` means that no more follow. */
  onFrames: (from: number, isDone: boolean) => void = () => {};
  /** Called when the whole capture is read, with the number of its messages. */
  onSummary: (summary: Summary, messages: number) => void = () => {};
  /** Called when the capture is lost, with its edits. */
  onLost: () => void = () => {};

  readonly #client: Client;
  readonly #notes: Notes;
  /** Resolves to the reason why the decoder cannot be loaded, if there is one. */
  readonly #started: Promise<string | undefined>;
  #frames = new Frames();
  /** The number of the current capture. Messages about earlier ones are ignored. */
  #turn = 0;

  constructor(client: Client, notes: Notes) {
    this.#client = client;
    this.#notes = notes;
    this.#started = this.#start();
    client.onProgress = (progress) => {
      if (progress.capture === this.#turn) this.#advance(progress);
    };
    client.onOutOfMemory = () => this.#giveUp();
    client.onFailure = (message) => say(`The decoder stopped: ${message}`);
    byId("cancel").onclick = () => this.stop();
  }

  /** The frames of the current capture. Each reading has a new object. */
  get frames(): Frames {
    return this.#frames;
  }

  /** Starts to read a capture with the current options. */
  read(files: InputFile[]): void {
    const turn = ++this.#turn;
    this.#frames = new Frames();
    this.#notes.clear();
    showProgress(0);
    say("Reading…");
    this.#open(files, turn).catch((error: unknown) => {
      if (turn !== this.#turn) return;
      showProgress();
      say(messageOf(error));
    });
  }

  /** Stops reading. The frames so far remain. */
  stop(): void {
    void this.#client.ask("cancel");
  }

  async #start(): Promise<string | undefined> {
    try {
      // The page compiles the module, so that the worker needs no request of its own.
      await this.#client.start(await compiled());
      return undefined;
    } catch (error) {
      const text = `The decoder cannot be loaded: ${messageOf(error)}`;
      say(text);
      return text;
    }
  }

  async #open(files: InputFile[], turn: number): Promise<void> {
    const failure = await this.#started;
    if (failure !== undefined) throw new Error(failure);
    if (turn === this.#turn) await this.#client.ask("open", files, options(), turn);
  }

  #advance(progress: Progress): void {
    const frames = this.#frames;
    const from = frames.length;
    frames.types = progress.types;
    frames.append(progress.columns);
    this.#notes.add(progress.notes);
    const percent = progress.total === 0 ? 100 : Math.round((100 * progress.read) / progress.total);
    showProgress(percent);
    this.onFrames(from, progress.done);
    if (progress.done) this.#finish(progress);
    else say(`Reading: ${percent} %, ${count(frames.length, "frame", "frames")}`);
  }

  #finish({ failure, read, total }: Progress): void {
    const frames = this.#frames;
    const lacksMemory = failure?.includes("memory") ?? false;
    if (lacksMemory && frames.length === 0) return this.#giveUp();
    showProgress();
    const parts = [count(frames.length, "frame", "frames"), size(read)];
    if (frames.errors > 0) parts.push(count(frames.errors, "error", "errors"));
    if (frames.findings > 0) parts.push(count(frames.findings, "frame with findings", "frames with findings"));
    if (failure !== undefined) parts.push(`${failure} after ${size(read)} of ${size(total)}`);
    if (frames.length === 0) showNothing(this.#notes.all, total === 0, failure);
    say(parts.join(" · "));
    void this.#summarise(failure !== undefined, lacksMemory);
  }

  /** Shows the overview and the messages, which are known only at the end of the capture. */
  async #summarise(isPartial: boolean, lacksMemory: boolean): Promise<void> {
    const turn = this.#turn;
    const result = await this.#client.ask("overview").catch(() => undefined);
    if (turn !== this.#turn) return;
    if (isPartial || result === undefined) {
      const text = "The capture was not read to its end, so only its frames can be shown.";
      clearOverview(lacksMemory ? `The page ran out of memory. ${text} ${TOO_LARGE}` : text);
    } else {
      const { losses, warnings } = this.#notes;
      this.onSummary({ ...result, malformed: this.#frames.errors, losses, warnings }, result.messages);
    }
    document.body.dataset["done"] = String(turn);
  }

  #giveUp(): void {
    this.#turn++;
    showProgress();
    showOutOfMemory();
    say("Not enough memory.");
    this.onLost();
    document.body.dataset["done"] = String(this.#turn);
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
