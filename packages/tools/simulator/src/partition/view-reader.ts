import { CodedError, type Random } from "@stratalog/base";
import type { KeyedRecord } from "@stratalog/log-store/testing";
import type { FetchResult } from "@stratalog/partition";
import { splitBatches } from "@stratalog/record-batch";
import { must } from "../raft/violation.ts";
import type { PartitionCluster } from "./partition-cluster.ts";
import { PARTITION_GROUP } from "./partition-names.ts";
import type { SimCompaction } from "./sim-compaction.ts";

const PAUSE_MS = 150;
const READ_BYTES_MAX = 3_000;
const EXPECTED_CODES: ReadonlySet<string> = new Set([
  "NOT_LEADER",
  "LEADER_NOT_AVAILABLE",
  "OFFSET_OUT_OF_RANGE",
]);
/** The clocks of the machines drift, so a reader counts on a little less than the retention. */
const RETENTION_SHARE = 0.8;

/** One reading from the log start. */
interface View {
  readonly startOffset: number;
  readonly startMs: number;
  /** The highest offset that any replica had agreed on at the start. */
  readonly agreedOffset: number;
  readonly records: Map<string | null, KeyedRecord>;
  offset: number;
}

/**
 * Builds views from the log start, again and again, with pauses and across changes of the leader.
 * Each must equal the view of the full log.
 */
export class ViewReader {
  batchCount = 0;
  readonly #cluster: PartitionCluster;
  readonly #compaction: SimCompaction;
  readonly #random: Random;
  #view: View | undefined;
  #agreedOffset = 0;
  /** The process that a read is waiting for. It never answers once it has ended. */
  #asked: unknown;

  constructor(cluster: PartitionCluster, compaction: SimCompaction) {
    this.#cluster = cluster;
    this.#compaction = compaction;
    this.#random = cluster.kernel.random.fork("views");
  }

  start(): void {
    const { kernel } = this.#cluster;
    kernel.schedule(this.#random.fraction() * PAUSE_MS, () => {
      this.#read().catch((error: unknown) => kernel.fail(error));
      this.start();
    });
  }

  async #read(): Promise<void> {
    const { leader, kernel, members } = this.#cluster;
    for (const member of members) {
      const agreed = member.process?.store.group(PARTITION_GROUP)?.agreedCleanOffset ?? 0;
      this.#agreedOffset = Math.max(this.#agreedOffset, agreed);
    }
    const replica = leader?.process?.replica;
    if (replica === undefined || this.#asked === replica) return;
    const view = (this.#view ??= {
      startOffset: replica.logStartOffset,
      startMs: kernel.monotonicMs(),
      agreedOffset: this.#agreedOffset,
      records: new Map(),
      offset: replica.logStartOffset,
    });
    const { offset } = view;
    if (offset > replica.highWatermark) return;
    this.#asked = replica;
    try {
      const result = await replica.read({
        offset,
        maxBytes: 1 + this.#random.below(READ_BYTES_MAX),
        mayJoin: offset % 2 === 0,
      });
      if (view === this.#view && view.offset === offset) this.#take(view, result);
      result.release?.();
    } catch (error) {
      const isExpected = CodedError.is(error) && EXPECTED_CODES.has(error.code);
      if (!isExpected && leader?.process?.replica === replica) throw error;
      this.#view = undefined;
    } finally {
      if (this.#asked === replica) this.#asked = undefined;
    }
  }

  #take(view: View, { batches, nextOffset, hasMore }: FetchResult): void {
    for (const batch of splitBatches(batches)) {
      const records = this.#compaction.ledger.checkedRecords(batch);
      must(records.length > 0, `readers get no empty batch: offset ${view.offset}`);
      for (const each of records) if (each.offset >= view.offset) view.records.set(each.key, each);
      this.batchCount++;
    }
    view.offset = nextOffset;
    this.#compare(view);
    if (!hasMore) this.#view = undefined;
  }

  /** Compares the keys whose last record the reader has passed. */
  #compare(view: View): void {
    const { ledger, policy } = this.#compaction;
    const tookMs = this.#cluster.kernel.monotonicMs() - view.startMs;
    const isInTime = tookMs < policy.deleteRetentionMs * RETENTION_SHARE;
    for (const { key, offset, value } of ledger.last.values()) {
      const seen = view.records.get(key);
      if (offset < view.startOffset || offset >= view.offset || seen?.offset === offset) continue;
      must(value === null, `a view has the last value: ${key} at offset ${offset}`);
      if (seen === undefined || seen.value === null) continue;
      const mayMiss = !isInTime && offset >= view.agreedOffset;
      must(mayMiss, `a view misses no deletion: ${key} of offset ${seen.offset} at ${offset}`);
    }
  }
}
