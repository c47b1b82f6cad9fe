/** A replica's place in the order of candidates after its leader's silence. */
export interface ElectionPlace {
  readonly self: number;
  /** Voters in their configured order. */
  readonly replicas: readonly number[];
  /** A whole number from 0 to `bound` - 1. */
  readonly random: (bound: number) => number;
}

/** The extra wait of every replica, as a fraction of the election timeout. */
const HEAD_START_SHARE = 1 / 15;
/** The width of the slot in which one replica campaigns, as a fraction of the election timeout. */
const PLACE_SHARE = 1 / 6;

/**
 * Draws what a replica adds to its election timeout: `bound` is the timeout in ticks, and the
 * result is below it. The replicas campaign one after the other in their configured order. So a
 * silent leader is replaced soon after the timeout, and no two candidates split the votes. If the
 * first replica cannot win, the next one follows in its own slot.
 *
 * All replicas wait a little longer than the timeout. Their clocks tick at different moments, and a
 * replica that still trusts the leader does not answer a vote request.
 */
export function electionOrder(place: ElectionPlace): (bound: number) => number {
  const { self, replicas, random } = place;
  const position = replicas.indexOf(self);
  return (bound) => {
    const headStart = Math.floor(bound * HEAD_START_SHARE);
    const width = Math.max(1, Math.floor(bound * PLACE_SHARE));
    const first = headStart + position * width;
    // Not a configured voter, or one of too many for slots: a random delay.
    if (position === -1 || first + width > bound) return random(bound);
    return first + random(width);
  };
}
