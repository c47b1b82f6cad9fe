/** Concurrent writers leave the timestamps of a topic out of order by a little. */
const STEP_BACK_MAX_MS = 1_000;

/** A line with a timestamp of its own, just before it is sent. */
export interface TimedLine {
  readonly line: number;
  readonly timestamp: number;
  /** Undefined if the producer chooses it. All such lines count as one partition. */
  readonly partition: number | undefined;
}

/**
 * Warns when a load loses the time order of its input. Readers merge whole stored batches, and
 * never reorder a partition. So a batch must have one timestamp, and a partition's must ascend.
 */
export class LoadOrder {
  readonly #note: (text: string) => void;
  readonly #lastLines = new Map<number | undefined, TimedLine>();
  #hasNotedMixedBatch = false;
  #hasNotedStepBack = false;

  constructor(note: (text: string) => void) {
    this.#note = note;
  }

  /** `mayShareBatch` says whether the line can get into a batch with other timestamps. */
  see(next: TimedLine, mayShareBatch: boolean): void {
    const last = this.#lastLines.get(next.partition);
    this.#lastLines.set(next.partition, next);
    if (last === undefined || last.timestamp === next.timestamp) return;
    if (mayShareBatch && !this.#hasNotedMixedBatch) {
      this.#hasNotedMixedBatch = true;
      this.#note(
        "this load does not keep time order across partitions and topics, because it stores " +
          "different timestamps in one batch. If the topic is read in time order, use " +
          "--keep-time-order",
      );
    }
    if (last.timestamp - next.timestamp > STEP_BACK_MAX_MS && !this.#hasNotedStepBack) {
      this.#hasNotedStepBack = true;
      this.#note(
        `line ${next.line} has an earlier timestamp than line ${last.line}, so readers in time ` +
          'order can get it too late. The input should come from "strata replay --order-by time", ' +
          "or be sorted by timestamp",
      );
    }
  }
}
