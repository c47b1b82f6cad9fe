/** About 160 MiB of heap. */
export const BROKER_PRODUCERS_MAX = 500_000;

/** How long a producer is remembered even above the broker's limit. */
export const PRODUCER_KEPT_MS_MIN = 60 * 60 * 1000;

/**
 * Counts the producers that all replicas of a broker remember. Above the limit, only replicas with
 * more than an equal share give some up, so one topic's short-lived producers cost others nothing.
 */
export class ProducerBudget {
  readonly #producersMax: number;
  readonly #counts = new Map<object, number>();
  #totalCount = 0;

  constructor(producersMax = BROKER_PRODUCERS_MAX) {
    this.#producersMax = producersMax;
  }

  /** Notes how many producers a replica has now, and returns how many of them are too many. */
  report(replica: object, count: number): number {
    this.#totalCount += count - (this.#counts.get(replica) ?? 0);
    this.#counts.set(replica, count);
    const share = Math.floor(this.#producersMax / this.#counts.size);
    return Math.max(0, Math.min(this.#totalCount - this.#producersMax, count - share));
  }

  /** Stops counting a replica that has closed. */
  release(replica: object): void {
    this.#totalCount -= this.#counts.get(replica) ?? 0;
    this.#counts.delete(replica);
  }
}
