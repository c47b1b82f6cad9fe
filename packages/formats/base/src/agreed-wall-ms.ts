import type { Clock } from "./ports/clock.ts";

/**
 * The time of day for actions that one broker's wrong clock must make neither early nor late. A
 * clock that knows no others is trusted.
 */
export function agreedWallMs(clock: Clock): number {
  return clock.agreedWallMs?.() ?? clock.wallMs();
}
