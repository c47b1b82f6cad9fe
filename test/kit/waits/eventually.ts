import { setTimeout as delay } from "node:timers/promises";

const WAIT_MS_MAX = 90_000;
const POLL_MS = 100;

/** Waits until a condition holds; rejects with its description when that takes too long. */
export async function eventually(
  what: string,
  holds: () => boolean | Promise<boolean>,
  { waitMs = WAIT_MS_MAX, pollMs = POLL_MS } = {},
): Promise<void> {
  const deadlineMs = performance.now() + waitMs;
  while (!(await holds())) {
    if (performance.now() > deadlineMs) throw new Error(`not within ${waitMs} ms: ${what}`);
    await delay(pollMs);
  }
}
