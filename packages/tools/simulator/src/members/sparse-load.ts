import type { Random } from "@stratalog/base";

const BURST_PAUSE_MS = 10;
const USUAL_PAUSE_MS = 250;
/** Long enough for a group to hibernate. */
const IDLE_PAUSE_MS = 3000;

/**
 * The pause before a client's next request while members change: bursts, and idle times. Steady
 * load would hide a replica that is stuck until the next entry, and take most of a run's time.
 */
export function sparsePauseMs(random: Random): number {
  const choice = random.below(30);
  if (choice === 0) return random.fraction() * IDLE_PAUSE_MS;
  return random.fraction() * (choice < 15 ? USUAL_PAUSE_MS : BURST_PAUSE_MS);
}
