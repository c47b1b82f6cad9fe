import { machineTimers } from "../node/machine-timers.ts";
import { DEADLINES } from "./deadlines.ts";

/**
 * Moves each real timer of at least `fromMs` beyond the end of the test, so that a timeout of the
 * product neither brings about what the test waits for, nor fails it on a busy machine. This is for
 * timers that no option sets so far. Returns the function that restores the timers.
 */
export function postponeTimers(fromMs: number): () => void {
  const after = machineTimers.after.bind(machineTimers);
  machineTimers.after = (delayMs, task) =>
    after(delayMs < fromMs ? delayMs : delayMs + DEADLINES.testMs, task);
  return () => void (machineTimers.after = after);
}
