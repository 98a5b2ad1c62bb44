/** Lets the worker read a capture, and reports the progress. */

import wasmUrl from "broker-codecs/broker_codecs.wasm?url";
import type { Client } from "./client";
import { byId } from "./dom";
import { Frames } from "./frames";
import type { InputFile, Progress } from "./messages";
import { showFailure, showNothing, showOutOfMemory, TOO_LARGE } from "./nothing";
import type { Notes } from "./notes";
import { options } from "./options";
import type { Summary } from "./problems";
import { say, showProgress } from "./status";
import { count, messageOf, size } from "./text";

export class Reader {
  /** Called when there are more frames, from this index on. */
  onFrames: (from: number) => void = () => {};
  /** Called when the whole capture is read, with the number of its messages. */
  onSummary: (summary: Summary, messages: number) => void = () => {};
  /** Called instead if reading has ended early, with a text that says so. */
  onPartial: (text: string) => void = () => {};
  /** Called when the capture is lost, with its edits. */
  onLost: () => void = () => {};

  readonly #client: Client;
  readonly #notes: Notes;
  /** Resolves to the reason why the decoder cannot be loaded, if there is one. */
  readonly #started: Promise<string | undefined>;
  #frames = new Frames();
  #fileCount = 0;
  #isReading = false;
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
    client.onFailure = (message) => this.#fail(`The decoder stopped: ${message}`);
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
    this.#fileCount = files.length;
    this.#isReading = true;
    this.#notes.clear();
    showProgress(0);
    say("Reading…");
    this.#open(files, turn).catch((error: unknown) => {
      if (turn === this.#turn) this.#fail(messageOf(error));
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
    this.onFrames(from);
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
    if (frames.length === 0) showNothing(this.#notes.all, this.#fileCount, failure);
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
      this.onPartial(lacksMemory ? `The page ran out of memory. ${text} ${TOO_LARGE}` : text);
    } else {
      const { losses, warnings } = this.#notes;
      this.onSummary({ ...result, malformed: this.#frames.errors, losses, warnings }, result.messages);
    }
    this.#end();
  }

  #fail(text: string): void {
    showProgress();
    say(text);
    // A capture that was read stays, with its edits.
    if (!this.#isReading) return;
    showFailure([text]);
    this.#end();
  }

  #end(): void {
    this.#isReading = false;
    document.body.dataset["done"] = String(this.#turn);
  }

  #giveUp(): void {
    this.#turn++;
    showProgress();
    showOutOfMemory();
    say("Not enough memory.");
    this.onLost();
    this.#end();
  }
}

/** Compiles the decoder. `compileStreaming` would fail with file servers that send the wrong content type. */
async function compiled(): Promise<WebAssembly.Module> {
  try {
    return await WebAssembly.compileStreaming(fetch(wasmUrl));
  } catch {
    const response = await fetch(wasmUrl);
    if (!response.ok) throw new Error(`the server answers ${response.status} for ${response.url}`);
    return WebAssembly.compile(await response.arrayBuffer());
  }
}
