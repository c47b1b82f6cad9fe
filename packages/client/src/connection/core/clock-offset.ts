/** How far a broker's clock is ahead of the client's: at least `leastMs`, and at most `mostMs`. */
export interface ClockSample {
  readonly leastMs: number;
  readonly mostMs: number;
}

/** Both wall clocks show only whole milliseconds. */
const ROUNDING_MS = 2;
/** A smaller change of the client's wall clock is left to the next sample. */
const JUMP_MS_MIN = 50;
/** Timestamps that are further ahead go back at once, because they would stay wrong for too long. */
const CATCH_UP_MS_MAX = 60_000;

/** The sample from an answer with the time `brokerMs`, which has arrived at the client's `wallMs`. */
export function clockSample(brokerMs: number, wallMs: number, roundTripMs: number): ClockSample {
  const aheadMs = brokerMs - wallMs;
  return { leastMs: aheadMs - ROUNDING_MS, mostMs: aheadMs + roundTripMs + ROUNDING_MS };
}

/** Whether the broker's clock may be ahead by exactly `offsetMs`. */
export function allows({ leastMs, mostMs }: ClockSample, offsetMs: number): boolean {
  return leastMs <= offsetMs && offsetMs <= mostMs;
}

/**
 * What a client adds to its wall clock to get the brokers' time. One broker can confirm the client's
 * clock, but only a majority can correct it, because the broker's own clock may be the wrong one.
 *
 * | state        | records     | because                                                  |
 * | ------------ | ----------- | -------------------------------------------------------- |
 * | unmeasured   | wait        | there is no sample since the start, or the last jump     |
 * | contradicted | wait        | the first sample differs, so a vote has to decide        |
 * | doubted      | are stamped | a later sample differs, or the last vote had no majority |
 * | trusted      | are stamped | the last sample or vote agrees                           |
 */
export class ClockOffset {
  #state: "unmeasured" | "contradicted" | "doubted" | "trusted" = "unmeasured";
  #offsetMs = 0;
  /** The wall clock minus the monotonic clock, which changes when the wall clock is set. */
  #baseMs = Number.NaN;
  #jumpCount = 0;
  /** The latest timestamp, and the wall clock's reading that it stands for. */
  #latestMs = Number.NaN;
  #latestWallMs = Number.NaN;
  /** After a correction backwards, timestamps advance at half speed until this one. */
  #catchUpMs = Number.NEGATIVE_INFINITY;

  /** Whether records may be stamped now. */
  get isChecked(): boolean {
    return this.#state === "trusted" || this.#state === "doubted";
  }

  get isDoubted(): boolean {
    return this.#state === "doubted";
  }

  get offsetMs(): number {
    return this.#offsetMs;
  }

  get latestMs(): number {
    return this.#latestMs;
  }

  /** The timestamp for a reading of the wall clock. */
  stampOf(wallMs: number): number {
    const timeMs = wallMs + this.#offsetMs;
    this.#latestWallMs = wallMs;
    this.#latestMs = timeMs < this.#catchUpMs ? Math.ceil((timeMs + this.#catchUpMs) / 2) : timeMs;
    return this.#latestMs;
  }

  /** Whether the two clocks have advanced alike since the last jump. */
  isSteady(wallMs: number, monotonicMs: number): boolean {
    return Math.abs(wallMs - monotonicMs - this.#baseMs) < JUMP_MS_MIN;
  }

  /** The wall clock was set, or the machine has slept. Only the brokers can tell which. */
  onJump(wallMs: number, monotonicMs: number): void {
    this.#baseMs = wallMs - monotonicMs;
    this.#jumpCount++;
    this.#latestWallMs = wallMs;
    this.#catchUpMs = Number.NEGATIVE_INFINITY;
    this.#state = "unmeasured";
  }

  /** Takes one broker's sample. */
  onSample(sample: ClockSample): void {
    if (this.#state === "unmeasured") {
      if (allows(sample, 0)) this.#settle(0, "trusted");
      else this.#state = "contradicted";
    } else if (this.#state === "trusted" && !allows(sample, this.#offsetMs)) {
      this.#state = "doubted";
    }
  }

  /** Returns the function that takes the samples of the brokers that have answered. */
  beginVote(): (samples: readonly ClockSample[], brokerCount: number) => void {
    const jumpCount = this.#jumpCount;
    const presentMs = this.isChecked ? this.#offsetMs : 0;
    return (samples, brokerCount) => {
      const votedMs = votedOffsetMs(samples, (brokerCount >> 1) + 1, presentMs);
      const state = votedMs === undefined ? "doubted" : "trusted";
      const isOutdated = jumpCount !== this.#jumpCount;
      this.#settle(votedMs ?? presentMs, isOutdated ? "unmeasured" : state);
    };
  }

  #settle(offsetMs: number, state: "unmeasured" | "doubted" | "trusted"): void {
    this.#state = state;
    const timeMs = this.#latestWallMs + offsetMs;
    const backMs = this.#latestMs - timeMs;
    if (offsetMs !== this.#offsetMs) {
      const catchesUp = backMs > 0 && backMs <= CATCH_UP_MS_MAX;
      this.#catchUpMs = catchesUp ? timeMs + 2 * backMs : Number.NEGATIVE_INFINITY;
    }
    this.#offsetMs = offsetMs;
    if (Number.isNaN(this.#latestMs)) this.#latestMs = timeMs;
  }
}

/** The offset that a majority supports. Undefined if there are too few samples. */
function votedOffsetMs(
  samples: readonly ClockSample[],
  majority: number,
  presentMs: number,
): number | undefined {
  if (samples.length < majority) return undefined;
  const most = (test: (sample: ClockSample) => boolean): boolean =>
    samples.filter(test).length >= majority;
  const isSlow = (offsetMs: number): boolean => most(({ leastMs }) => leastMs > offsetMs);
  const isFast = (offsetMs: number): boolean => most(({ mostMs }) => mostMs < offsetMs);
  if (most((sample) => allows(sample, 0))) return 0;
  const keptMs = [presentMs, 0].find((offsetMs) => !isSlow(offsetMs) && !isFast(offsetMs));
  if (keptMs !== undefined) return keptMs;
  const middles = samples.map(({ leastMs, mostMs }) => Math.round((leastMs + mostMs) / 2));
  // The furthest that a majority goes is the median if all brokers have answered.
  return middles.toSorted((a, b) => a - b).at(isSlow(0) ? -majority : majority - 1);
}
