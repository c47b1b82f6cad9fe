import type { Timer, Timers } from "@stratalog/base";
import type { Output } from "./output.ts";

/** A shorter wait needs no explanation. */
const PATIENCE_MS = 2_000;

/** A wait that may take long. */
export interface Wait {
  /** Describes the wait, and alternatives to it. */
  readonly text: () => string;
  /** The number of results so far. Nothing is printed while it grows. Default: always 0. */
  readonly count?: () => number;
}

/** Prints `text` once when no result arrives for a while. Returns a function that ends the wait. */
export function noteWait(output: Output, { text, count }: Wait, timers: Timers): () => void {
  let before = 0;
  let timer: Timer;
  const check = (): void => {
    const now = count?.() ?? 0;
    if (now === before) return output.note(text());
    before = now;
    timer = timers.after(PATIENCE_MS, check);
  };
  timer = timers.after(PATIENCE_MS, check);
  return () => timer.cancel();
}
