import { machineClock } from "@stratalog/base";
import type { Output } from "./output.ts";

/** How often progress gets a line of its own where there is no terminal. */
const LOG_INTERVAL_MS = 10_000;

/** Shows progress in one line of a terminal, and otherwise as an occasional note. */
export function loggedProgress(output: Output): (text: string) => void {
  let logged = { atMs: machineClock.monotonicMs(), text: "" };
  return (text) => {
    if (process.stderr.isTTY) return output.progress(text);
    const atMs = machineClock.monotonicMs();
    if (atMs - logged.atMs < LOG_INTERVAL_MS || text === logged.text) return;
    logged = { atMs, text };
    output.note(text);
  };
}
