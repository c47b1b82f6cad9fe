import type { PartContext } from "@stratalog/partition";
import type { KeyedJobs } from "../../core/unique/keyed-jobs.ts";
import type { JobKeyReader } from "./job-key-reader.ts";

/**
 * Lets committed records replace jobs before the scan reaches them. The scan may be a moment
 * behind, but it also stops at a limit and at an open transaction. Workers cannot wait for it then,
 * because only they can free the entries that it needs.
 */
export class UnscannedReplacements {
  readonly #partition: PartContext["state"];
  readonly #jobs: KeyedJobs;
  readonly #reader: JobKeyReader;
  /** The jobs below `#jobsEnd` have been compared with the records below `#searchedTo`. */
  #jobsEnd = 0;
  #searchedTo = 0;
  /** The first offsets of the transactions that were skipped as open, by producer. */
  readonly #skipped = new Map<number, number>();
  #lastSearch: Promise<unknown> = Promise.resolve();
  #searchCount = 0;

  constructor(partition: PartContext["state"], jobs: KeyedJobs, reader: JobKeyReader) {
    this.#partition = partition;
    this.#jobs = jobs;
    this.#reader = reader;
  }

  /** Whether there are records that no search has seen, and none is under way. */
  get needsSearch(): boolean {
    const seenTo = Math.max(this.#searchedTo, this.#jobs.indexedTo);
    return this.#searchCount === 0 && seenTo < this.#partition.highWatermark;
  }

  /**
   * Resolves when the records committed so far have replaced the jobs below `jobsEnd`. Records that
   * arrive meanwhile do not prolong it.
   */
  search(jobsEnd: number): Promise<void> {
    const { highWatermark } = this.#partition;
    this.#searchCount++;
    const search = this.#lastSearch
      .then(() => this.#search(jobsEnd, highWatermark))
      .finally(() => this.#searchCount--);
    this.#lastSearch = Promise.allSettled([search]);
    return search;
  }

  async #search(jobsEnd: number, endOffset: number): Promise<void> {
    this.#rewind(jobsEnd);
    for await (const batch of this.#reader.unscanned(this.#searchedTo, endOffset)) {
      const { keys, openTransaction: open } = batch;
      if (open !== undefined && !this.#skipped.has(open.producerId)) {
        this.#skipped.set(open.producerId, open.firstOffset);
      }
      await this.#reader.withOlderKeys(keys, (read) => this.#jobs.replaceAhead(keys, read));
      this.#searchedTo = batch.endOffset;
    }
    this.#searchedTo = Math.max(this.#searchedTo, endOffset);
  }

  /** Goes back for jobs that were scanned since, and for transactions that have ended since. */
  #rewind(jobsEnd: number): void {
    if (jobsEnd > this.#jobsEnd) this.#jobsEnd = this.#searchedTo = this.#jobs.indexedTo;
    for (const [producerId, firstOffset] of this.#skipped) {
      if (this.#partition.transactions.open.get(producerId)?.firstOffset === firstOffset) continue;
      this.#skipped.delete(producerId);
      this.#searchedTo = Math.min(this.#searchedTo, firstOffset);
    }
  }
}
