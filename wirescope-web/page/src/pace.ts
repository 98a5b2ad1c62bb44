/** Lets the worker handle new messages during long work. */

/** The time to work before new messages are handled, in milliseconds. */
export const BUSY = 30;

/** The number of frames or messages that are filtered at once. */
export const FILTERED = 2000;

/** Lets the worker handle new messages. */
export function pause(): Promise<void> {
  return new Promise((resume) => setTimeout(resume));
}

/** Collects what `find` returns for each part of the indices below `length`. Ends early if the result is no longer wanted. */
export async function scan(
  length: number,
  find: (from: number, to: number) => Iterable<number>,
  { part = FILTERED, isWanted = (): boolean => true } = {},
): Promise<number[]> {
  const found: number[] = [];
  let end = Date.now() + BUSY;
  // An invalid filter must fail even if there is nothing to search.
  for (let from = 0; isWanted() && (from === 0 || from < length); from += part) {
    for (const index of find(from, Math.min(from + part, length))) found.push(index);
    if (Date.now() < end) continue;
    await pause();
    end = Date.now() + BUSY;
  }
  return found;
}
