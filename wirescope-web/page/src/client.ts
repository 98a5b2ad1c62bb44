/** Sends requests to the worker. */

import type { Answer, Matches, Progress, Request } from "./messages";
import type { Requests } from "./worker";
// The worker is inlined, so that the page's Content-Security-Policy applies to it too.
import InlineWorker from "./worker?worker&inline";

type Result<Name extends keyof Requests> = Awaited<ReturnType<Requests[Name]>>;

interface Waiting {
  resolve(result: never): void;
  reject(error: Error): void;
}

export class Client {
  onProgress: (progress: Progress) => void = () => {};
  onMatches: (matches: Matches) => void = () => {};
  /** Called if the worker fails. */
  onFailure: (message: string) => void = () => {};
  /** Called if the worker ran out of memory. Its capture is lost, and a new worker has taken its place. */
  onOutOfMemory: () => void = () => {};

  #worker = this.#newWorker();
  #module: WebAssembly.Module | undefined;
  #started: Promise<unknown> = Promise.resolve();
  readonly #waiting = new Map<number, Waiting>();
  #next = 0;

  /** Passes the compiled module to the worker. Later requests wait for this one. */
  start(module: WebAssembly.Module): Promise<void> {
    this.#module = module;
    const started = this.#send("start", module);
    this.#started = started.catch(() => undefined);
    return started;
  }

  async ask<Name extends keyof Requests>(name: Name, ...args: Parameters<Requests[Name]>): Promise<Result<Name>> {
    await this.#started;
    return this.#send(name, ...args);
  }

  #send<Name extends keyof Requests>(name: Name, ...args: Parameters<Requests[Name]>): Promise<Result<Name>> {
    const id = this.#next++;
    return new Promise((resolve, reject) => {
      this.#waiting.set(id, { resolve, reject });
      this.#worker.postMessage({ id, name, args } satisfies Request);
    });
  }

  #newWorker(): Worker {
    const worker = new InlineWorker();
    worker.onmessage = ({ data }: MessageEvent<Answer>) => this.#take(data);
    worker.onerror = (event) => this.onFailure(event.message);
    return worker;
  }

  /** A module is unusable after a trap, and only the end of its worker frees its memory. */
  #replaceWorker(): void {
    this.#worker.onmessage = null;
    this.#worker.terminate();
    this.#worker = this.#newWorker();
    for (const waiting of this.#waiting.values()) waiting.reject(new Error("Not enough memory."));
    this.#waiting.clear();
    if (this.#module !== undefined) void this.start(this.#module);
    this.onOutOfMemory();
  }

  #take(answer: Answer): void {
    if ("event" in answer) {
      if (answer.event === "progress") this.onProgress(answer.progress);
      else if (answer.event === "matches") this.onMatches(answer.matches);
      else this.#replaceWorker();
      return;
    }
    const waiting = this.#waiting.get(answer.id);
    this.#waiting.delete(answer.id);
    if ("failure" in answer) waiting?.reject(new Error(answer.failure));
    else waiting?.resolve(answer.result as never);
  }
}
