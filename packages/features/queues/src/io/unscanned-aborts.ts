import type { PartContext } from "@stratalog/partition";
import { baseOffsetOf, endOffsetOf } from "@stratalog/record-batch";
import type { JobRange } from "../core/job.ts";
import { endOf } from "../core/job-run.ts";
import type { QueueState } from "../core/queue-state.ts";
import type { JobRecords } from "./job-records.ts";

/** With this many ranges the search pauses, and further aborted records count as waiting. */
const RANGES_MAX = 100_000;

/**
 * Finds the aborted records that a queue has not scanned because it is at a limit, so that they are
 * not counted as waiting jobs. The partition's aborted ranges are not enough for that, because they
 * also contain other producers' records.
 */
export class UnscannedAborts {
  readonly #partition: PartContext["state"];
  readonly #queue: QueueState;
  readonly #records: JobRecords;
  #found: JobRange[] = [];
  #searchedTo = 0;
  #reading: Promise<boolean> | undefined;

  constructor(partition: PartContext["state"], queue: QueueState, records: JobRecords) {
    this.#partition = partition;
    this.#queue = queue;
    this.#records = records;
  }

  /**
   * The aborted ranges in ascending order. The queue may already have scanned past the first ones.
   */
  get ranges(): readonly JobRange[] {
    return this.#found;
  }

  get isReading(): boolean {
    return this.#reading !== undefined;
  }

  /**
   * Starts one read, or joins the running one, and resolves to whether it made progress. Returns
   * undefined when there is nothing to search.
   */
  search(): Promise<boolean> | undefined {
    if (this.#reading !== undefined) return this.#reading;
    const { transactions, log, stableOffset } = this.#partition;
    const { scannedTo } = this.#queue;
    const [first] = this.#found;
    if (first !== undefined && endOf(first) <= scannedTo) {
      this.#found = this.#found.filter((range) => endOf(range) > scannedTo);
    }
    if (this.#found.length >= RANGES_MAX) return undefined;
    const unknownFrom = Math.max(this.#searchedTo, scannedTo, log.logStartOffset);
    const offset = transactions.aborted.firstOffsetFrom(unknownFrom);
    if (offset >= stableOffset) return undefined;
    // The scanner will hit the same error, and reports it.
    const reading = this.#readFrom(offset).catch(() => false);
    return (this.#reading = reading.finally(() => (this.#reading = undefined)));
  }

  async #readFrom(offset: number): Promise<boolean> {
    const read = await this.#records.batchesFrom(offset);
    if (read.kind !== "batches") return false;
    for (const batch of read.batches) {
      if (!this.#partition.transactions.isAborted(batch)) continue;
      const [from, end] = [baseOffsetOf(batch, 0), endOffsetOf(batch, 0)];
      const last = this.#found.at(-1);
      const start = last !== undefined && endOf(last) === from ? this.#found.pop() : undefined;
      this.#found.push({ offset: start?.offset ?? from, count: end - (start?.offset ?? from) });
    }
    read.release?.();
    this.#searchedTo = read.nextOffset;
    return read.nextOffset > offset;
  }
}
