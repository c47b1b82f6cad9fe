import type { Timer } from "@stratalog/base";

/** The clock and timers that every runtime with `fetch` has. The machine's adapters need Node. */
export const webTime = {
  monotonicMs: (): number => performance.now(),
  after(delayMs: number, task: () => void): Timer {
    const handle = setTimeout(task, delayMs);
    return { cancel: () => clearTimeout(handle) };
  },
};
