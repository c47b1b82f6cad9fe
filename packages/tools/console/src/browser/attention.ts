import { browserClock } from "./browser-time.ts";

const ATTENTION_MS = 30_000;

let usedMs = -Infinity;
for (const type of ["pointerdown", "pointermove", "keydown"]) {
  addEventListener(type, () => (usedMs = browserClock.monotonicMs()), { passive: true });
}

/** Whether a person has just used this page. One that is merely open asks less of the cluster. */
export function isUserActive(): boolean {
  return browserClock.monotonicMs() - usedMs < ATTENTION_MS;
}
