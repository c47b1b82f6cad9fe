/** Whether the time in which a broker was down, which only its wall clock can tell, is believed. */
export type Downtime = "counted" | "ignored";

/** Reads the time. Only adapters use the machine's clocks; all other code gets a `Clock`. */
export interface Clock {
  /** Milliseconds since an arbitrary start; never decreases and may have fractions. */
  monotonicMs(): number;
  /**
   * Milliseconds since 1970 by the machine's clock, a whole number. May jump in either direction.
   */
  wallMs(): number;
  /**
   * A test may set this wall clock to skip time. Backoffs and retention then follow its jumps,
   * and a client does not correct it.
   */
  readonly isSetOnPurpose?: boolean;
  /**
   * Only on a broker: what the slowest wall clock that any broker has had in the last `windowMs`
   * would show now. Call it through the function `slowestWallMs`.
   */
  slowestWallMs?(windowMs: number, downtime: Downtime, earliestMs?: number): number;
  /** Only on a broker: the median of the brokers' wall clocks. Call it through `agreedWallMs`. */
  agreedWallMs?(): number;
}
