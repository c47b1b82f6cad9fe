import { endOffsetOf } from "@stratalog/record-batch";
import type { Outcomes } from "../../core/compaction/settlement.ts";
import type { GroupLog } from "../groups/group-log.ts";

const READ_BYTES_MAX = 1024 * 1024;

/**
 * Finds the last record of a log that readers see. Aborted batches, or gaps in their place, may
 * follow it. No search reads what an earlier one has passed.
 */
export class LastRecord {
  readonly #log: GroupLog;
  #searchedTo = 0;
  #offset = -1;

  constructor(log: GroupLog) {
    this.#log = log;
  }

  /** Its offset, or −1 when there is none. Searches backwards, in windows that double. */
  async offsetBelow(stableOffset: number, outcomes: Outcomes): Promise<number> {
    for (let [end, count] = [stableOffset, 1]; end > this.#floorOffset; count *= 2) {
      const from = Math.max(end - count, this.#floorOffset);
      const found = await this.#lastWithin(from, end, { stableOffset, outcomes });
      end = from;
      if (found === undefined) continue;
      this.#offset = found;
      break;
    }
    this.#searchedTo = Math.max(this.#searchedTo, stableOffset);
    return this.#offset;
  }

  get #floorOffset(): number {
    return Math.max(this.#searchedTo, this.#log.logStartOffset);
  }

  async #lastWithin(
    from: number,
    end: number,
    { stableOffset, outcomes }: { readonly stableOffset: number; readonly outcomes: Outcomes },
  ): Promise<number | undefined> {
    let found: number | undefined;
    for (let fromOffset = from; fromOffset < end;) {
      const range = { fromOffset, endOffset: stableOffset, maxBytes: READ_BYTES_MAX };
      const read = await this.#log.readBatches(range);
      if (read.kind === "below-log-start") {
        fromOffset = this.#log.logStartOffset;
        continue;
      }
      const visible = read.batches.findLast((batch) => !outcomes.isAborted(batch));
      // Compaction never takes the last record from the last visible batch.
      if (visible !== undefined) found = endOffsetOf(visible, 0) - 1;
      read.release?.();
      if (read.nextOffset <= fromOffset) break;
      fromOffset = read.nextOffset;
    }
    return found;
  }
}
