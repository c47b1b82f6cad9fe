import type { Clock } from "@stratalog/base";

/** Greatest number of records that share one reading of the clocks. */
const RECORDS_PER_READING = 32;

/**
 * The time for records, read once per turn of the event loop and at least every 32 records, because
 * reading two clocks costs more than encoding a small record.
 */
export class TurnClock {
  readonly #clock: Clock;
  #restCount = 0;
  /** Milliseconds since 1970, at the last reading. */
  wallMs = 0;
  monotonicMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Time order needs a timestamp from after the call began, also in the middle of a turn. */
  beginCall(): void {
    if (this.#restCount > 0) this.wallMs = this.#clock.wallMs();
  }

  /** Reads the clocks if needed. Must be called before the times are used. */
  update(): void {
    if (this.#restCount > 0) {
      this.#restCount--;
      return;
    }
    this.#restCount = RECORDS_PER_READING - 1;
    this.wallMs = this.#clock.wallMs();
    this.monotonicMs = this.#clock.monotonicMs();
  }

  /** Makes the next `update` read the clocks. The producer calls it when a turn is over. */
  expire(): void {
    this.#restCount = 0;
  }
}
