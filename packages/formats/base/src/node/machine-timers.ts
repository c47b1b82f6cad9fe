import type { Timers } from "../ports/timers.ts";
import { withCoalescing } from "./coalescing-timers.ts";
import { machineClock } from "./machine-clock.ts";

/** Node runs a timer with a longer delay (almost 25 days) after one millisecond. */
const NODE_DELAY_MS_MAX = 2 ** 31 - 1;
/** From this delay on a timer is rounded up, so that it does not wake an idle process twice. */
const ROUNDED_MS_MIN = 100;

/**
 * The event loop's timers: the only code that calls `setTimeout` and `setImmediate`.
 *
 * Node's timers count whole milliseconds at both ends, so they may fire up to two milliseconds
 * early. Code that then compares its clock with the due time could wait for ever. So a timer that
 * fires early is set again for the remaining time, and so is one with a longer delay than Node
 * allows.
 */
export const machineTimers: Timers = withCoalescing(
  timersBy((task, delayMs) => setTimeout(task, delayMs)),
  machineClock,
);

/** Timers that do not keep an otherwise idle process running. */
export const backgroundTimers: Timers = timersBy((task, delayMs) =>
  setTimeout(task, delayMs).unref(),
);

function timersBy(set: (task: () => void, delayMs: number) => NodeJS.Timeout): Timers {
  return {
    after(delayMs, task) {
      const dueMs = machineClock.monotonicMs() + delayMs;
      const wait = (leftMs: number): NodeJS.Timeout => set(fire, nodeDelayMs(leftMs));
      const fire = (): void => {
        const leftMs = dueMs - machineClock.monotonicMs();
        if (leftMs <= 0) task();
        else handle = wait(leftMs);
      };
      let handle = wait(delayMs);
      return { cancel: () => clearTimeout(handle) };
    },
    endOfTurn(task) {
      setImmediate(task);
    },
    endOfStep(task) {
      process.nextTick(task);
    },
  };
}

function nodeDelayMs(delayMs: number): number {
  if (delayMs < ROUNDED_MS_MIN) return delayMs;
  return Math.min(Math.ceil(delayMs) + 1, NODE_DELAY_MS_MAX);
}
