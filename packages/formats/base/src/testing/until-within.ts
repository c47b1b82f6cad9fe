import { setTimeout as delay } from "node:timers/promises";

/**
 * Returns a function that waits, in real time, until a condition is true. After `waitMs` it rejects
 * with the condition's source text.
 */
export function untilWithin(
  waitMs: number,
  pollMs = 2,
): (condition: () => boolean) => Promise<void> {
  return async (condition) => {
    const deadlineMs = performance.now() + waitMs;
    while (!condition()) {
      if (performance.now() > deadlineMs) {
        throw new Error(`not true within ${waitMs} ms: ${condition.toString()}`);
      }
      await delay(pollMs);
    }
  };
}
