import { setTimeout as delay } from "node:timers/promises";
import { DEADLINES } from "./deadlines.ts";

const POLL_MS = 2;

interface UntilOptions {
  /** What is waited for. A function is called at the deadline, so it can describe the last state. */
  readonly what?: string | (() => string | Promise<string>);
  readonly waitMs?: number;
  readonly pollMs?: number;
}

/**
 * Waits in real time until a condition is true. At the deadline it rejects with `what`, or else with
 * the condition's source text.
 */
export async function until(
  condition: () => boolean | Promise<boolean>,
  { what = condition.toString(), waitMs = DEADLINES.waitMs, pollMs = POLL_MS }: UntilOptions = {},
): Promise<void> {
  const deadlineMs = performance.now() + waitMs;
  while (!(await condition())) {
    if (performance.now() > deadlineMs) {
      throw new Error(`not within ${waitMs} ms: ${typeof what === "string" ? what : await what()}`);
    }
    await delay(pollMs);
  }
}
