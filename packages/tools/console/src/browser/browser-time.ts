import type { Clock, Timers } from "@stratalog/base";

/** The clocks of the browser, in the page and in its worker. */
export const browserClock: Clock = {
  monotonicMs: () => performance.now(),
  wallMs: () => Date.now(),
};

export const browserTimers: Timers = {
  after(delayMs, task) {
    const handle = setTimeout(task, delayMs);
    return { cancel: () => clearTimeout(handle) };
  },
  endOfTurn: (task) => void setTimeout(task),
  endOfStep: (task) => queueMicrotask(task),
};
