import { setTimeout as delay } from "node:timers/promises";
import { DEADLINES } from "./deadlines.ts";

const POLL_MS = 2;

/** Waits in real time until a condition is true. At the deadline it rejects with its source text. */
export async function until(condition: () => boolean): Promise<void> {
  const deadlineMs = performance.now() + DEADLINES.waitMs;
  while (!condition()) {
    if (performance.now() > deadlineMs) {
      throw new Error(`not true within ${DEADLINES.waitMs} ms: ${condition.toString()}`);
    }
    await delay(POLL_MS);
  }
}
