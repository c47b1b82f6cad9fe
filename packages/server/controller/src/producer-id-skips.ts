import type { Clock, Random } from "@stratalog/base";
import { PRODUCER_ID_BLOCK } from "@stratalog/metadata";

/** No cluster gives out ids at this rate, so the clock overtakes every id that was given. */
const IDS_PER_MS = 256;
/** The clock reaches this id in 2109. A later time is taken for a wrong clock, and ignored. */
const CLOCK_ID_MAX = 2 ** 50;
/** The longest random skip. The clock catches up with it in 70 minutes. */
const SKIP_MAX = 2 ** 30;
/** Skips never reach this id, which leaves room below 2^51 for the jumps of all recoveries. */
const SKIP_CEILING = 2 ** 51 - 2 ** 49;
/** A skip takes at most this share of the room below the ceiling. */
const ROOM_SHARE = 2 ** -16;

/**
 * Chooses where a controller's next block of producer ids begins. A restored cluster has an old
 * counter and cannot know it, while producers with later ids may still run. A second producer with
 * such an id would have its batches dropped as repeats.
 *
 * So ids follow the wall clock. Where the counter is ahead of the clock, after a recovery or under
 * a wrong clock, each controller skips a random distance once.
 */
export class ProducerIdSkips {
  readonly #clock: Clock;
  readonly #random: Random;
  /** The counter after the last block that was chosen here. */
  #ownCounter: number | undefined;

  constructor(options: { readonly clock: Clock; readonly random: Random }) {
    this.#clock = options.clock;
    this.#random = options.random;
  }

  /** The first id of the next block, at or above the metadata's counter. */
  firstId(counter: number): number {
    const byClock = Math.floor(this.#clock.wallMs()) * IDS_PER_MS;
    const isClockAhead = byClock > counter && byClock <= CLOCK_ID_MAX;
    const first = isClockAhead ? byClock : counter + this.#skip(counter);
    this.#ownCounter = first + PRODUCER_ID_BLOCK;
    return first;
  }

  #skip(counter: number): number {
    if (counter === this.#ownCounter) return 0;
    const bound = Math.min(SKIP_MAX, Math.floor((SKIP_CEILING - counter) * ROOM_SHARE));
    return bound > 0 ? this.#random.below(bound) : 0;
  }
}
