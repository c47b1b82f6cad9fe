import type { Clock, Downtime } from "./ports/clock.ts";

/**
 * The time to subtract a stored timestamp from, to learn whether `windowMs` have passed since. The
 * age that results is never too high, however a wall clock was changed meanwhile. A clock that
 * keeps no history is trusted.
 *
 * `earliestMs` is the lowest of the timestamps in question. With it, a clock that is too far behind
 * to have made any of them delays nothing, such as that of a broker that has booted in 1970.
 */
export function slowestWallMs(
  clock: Clock,
  windowMs: number,
  downtime: Downtime = "counted",
  earliestMs?: number,
): number {
  return clock.slowestWallMs?.(windowMs, downtime, earliestMs) ?? clock.wallMs();
}
