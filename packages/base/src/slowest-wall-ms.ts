import type { Clock, Downtime } from "./ports/clock.ts";

/**
 * The time to subtract a stored timestamp from, to learn whether `windowMs` have passed since. The
 * age that results is never too high, however a wall clock was changed meanwhile. A clock that
 * keeps no history is trusted.
 */
export function slowestWallMs(
  clock: Clock,
  windowMs: number,
  downtime: Downtime = "counted",
): number {
  return clock.slowestWallMs?.(windowMs, downtime) ?? clock.wallMs();
}
