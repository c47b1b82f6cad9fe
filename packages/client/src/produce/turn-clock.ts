import type { Clock } from "@stratalog/base";
import type { ClusterClock } from "../connection/cluster-clock.ts";

/** Greatest number of records that share one reading of the clocks. */
const RECORDS_PER_READING = 32;

/**
 * The time for records, read once per turn of the event loop and at least every 32 records, because
 * reading two clocks costs more than encoding a small record.
 */
export class TurnClock {
  readonly #clock: Clock;
  readonly #clusterClock: ClusterClock;
  #restCount = 0;
  /** The timestamp for records, and this machine's two clocks, at the last reading. */
  wallMs = 0;
  ownWallMs = 0;
  monotonicMs = 0;
  /** If not, `wallMs` is only the latest timestamp that was right, and a new call has to wait. */
  isChecked = false;

  constructor(clock: Clock, clusterClock: ClusterClock) {
    this.#clock = clock;
    this.#clusterClock = clusterClock;
  }

  /** Time order needs a timestamp from after the call began, also in the middle of a turn. */
  beginCall(): void {
    const ownWallMs = this.#clock.wallMs();
    if (this.#restCount === 0 || ownWallMs !== this.ownWallMs) this.#read(ownWallMs);
  }

  /** Reads the clocks if needed. Must be called before the times are used. */
  update(): void {
    if (this.#restCount === 0) this.#read(this.#clock.wallMs());
    if (this.#restCount > 0) this.#restCount--;
  }

  /** Makes the next `update` read the clocks. The producer calls it when a turn is over. */
  expire(): void {
    this.#restCount = 0;
  }

  #read(ownWallMs: number): void {
    const clusterClock = this.#clusterClock;
    this.ownWallMs = ownWallMs;
    this.monotonicMs = this.#clock.monotonicMs();
    clusterClock.observe(ownWallMs, this.monotonicMs);
    this.isChecked = clusterClock.isChecked;
    this.wallMs = this.isChecked ? clusterClock.stampOf(ownWallMs) : clusterClock.latestMs;
    this.#restCount = this.isChecked ? RECORDS_PER_READING : 0;
  }
}
