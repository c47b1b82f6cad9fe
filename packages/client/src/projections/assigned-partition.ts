import type { CodedError } from "@stratalog/base";
import type { Cluster } from "../connection/cluster.ts";
import type { ConsumedRecord } from "../core/consumed-record.ts";
import { originOf } from "../core/origin.ts";
import type { Feed } from "../fetch/feed.ts";
import type { PartitionTable } from "../groups/partition-table.ts";
import { PartitionState, UNKNOWN } from "./core/partition-state.ts";
import type { RetryState } from "./core/retry-state.ts";
import type { HeldBatch } from "./held-batch.ts";
import type { PositionKey } from "./offset-store.ts";
import type { ProjectOptions } from "./project-options.ts";
import { startAfter } from "./projection-errors.ts";
import { LostPositionWarning } from "./projection-warnings.ts";
import type { StoreTransactions } from "./store-transactions.ts";

/** What the partitions of a member share. */
interface Dependencies<Key, Value> {
  readonly cluster: Cluster;
  readonly table: PartitionTable;
  readonly transactions: StoreTransactions<Key, Value>;
  readonly options: Pick<ProjectOptions, "group" | "from">;
}

/** How a transaction has ended. It is "abandoned" if the member has lost the partition, or closes. */
export type TransactionResult =
  | { readonly kind: "committed" | "abandoned" }
  | { readonly kind: "failed"; readonly delayMs: number };

/** For a longer backoff, fetching the records again costs little in comparison. */
const KEPT_MS_MAX = 1_000;

/**
 * One partition of a member. The store alone says how far it is: whenever the store has another
 * offset than expected, reading moves there.
 */
export class AssignedPartition<Key, Value> {
  readonly state = new PartitionState();
  readonly key: PositionKey;
  readonly retries: RetryState;
  /** A failed batch that is retried as it is. The feed keeps its later records meanwhile. */
  keptBatch: HeldBatch<Key, Value> | undefined;
  /** Why the broker has last refused the feed's offset. */
  refusal: CodedError | undefined;
  readonly #deps: Dependencies<Key, Value>;
  readonly #feed: Feed;
  /** The topic's id at the time of the assignment. */
  readonly #topicId: string;
  readonly #lostPosition: LostPositionWarning;

  /** The feed must be paused. */
  constructor(deps: Dependencies<Key, Value>, feed: Feed, topicId: string) {
    const { cluster, table, transactions, options } = deps;
    this.#deps = deps;
    this.key = { group: options.group, topic: feed.topic, partition: feed.partition };
    this.#feed = feed;
    this.#topicId = topicId;
    this.retries = transactions.newRetries();
    const committed = table.positionOf(feed)?.committed ?? 0;
    const { logger } = cluster.environment;
    this.#lostPosition = new LostPositionWarning(logger, this.key, committed, options.from);
  }

  /** Whether the member has lost the partition, or is handing it over. */
  get isGone(): boolean {
    return this.#feed.state === "removed";
  }

  /** Whether all fetched records are applied, and the broker has refused the next offset. */
  get isRefused(): boolean {
    const { state, inbox } = this.#feed;
    return state === "stopped" && inbox.isEmpty && this.keptBatch === undefined;
  }

  /** Reads the stored position. Throws if the log cannot be read from there. */
  async check(): Promise<TransactionResult> {
    const { table, options } = this.#deps;
    const refusal = this.isRefused ? this.refusal : undefined;
    const result = await this.#advance([], this.state.stored);
    if (result.kind === "failed") this.#pause("check", result.delayMs);
    // If the store had another offset, the feed has moved there, and the refusal is outdated.
    if (result.kind === "committed" && refusal !== undefined && this.isRefused)
      table.seek(this.key, startAfter(refusal, this.key, this.state.stored, options.from));
    return result;
  }

  /** Applies the next batch. One without records moves the position past a gap. */
  async apply(batch: HeldBatch<Key, Value>, mayKeep: boolean): Promise<TransactionResult> {
    const { max } = this.retries;
    const records: ConsumedRecord<Key, Value>[] = [];
    batch.readInto(records);
    this.keptBatch = undefined;
    this.#lostPosition.onBatch(batch.from);
    const result = await this.#advance(records, batch.end);
    if (result.kind !== "failed") return result;
    const isRetriedWhole = records.length > 0 && this.retries.max >= max;
    if (mayKeep && isRetriedWhole && result.delayMs <= KEPT_MS_MAX) {
      this.keptBatch = batch;
      this.state.onFailed("batch", this.#nowMs() + result.delayMs);
    } else {
      this.#pause(records.length > 0 ? "batch" : "check", result.delayMs);
    }
    return result;
  }

  /** Fetches the records from the stored offset on, if the feed is paused. */
  resume(stored = this.state.stored): void {
    this.state.readFrom(stored, this.#nowMs());
    this.#feed.compactedTo = this.#deps.transactions.notes.compactedToOf(this.key);
    this.#deps.table.resume(this.key, "run");
  }

  /**
   * Drops what was fetched for this partition. The other partitions go on, because a batch may fail
   * until another partition has applied a record that the batch depends on.
   */
  #pause(after: "check" | "batch", delayMs: number): void {
    this.state.onFailed(after, this.#nowMs() + delayMs);
    this.#deps.table.pause(this.key, "run");
  }

  async #advance(
    records: readonly ConsumedRecord<Key, Value>[],
    end: number,
  ): Promise<TransactionResult> {
    const { cluster, table, transactions } = this.#deps;
    const key = this.key;
    const position = table.positionOf(this.#feed);
    const signal = table.signalOf(key);
    const origin = originOf(cluster.cache.clusterId ?? "", this.#feed.topicId ?? this.#topicId);
    const moves = [{ key, origin, from: this.state.stored, end, feed: this.#feed }];
    const outcome = await transactions.attempt({ moves, records, end, signal }, this.retries);
    // During a handover, the group still gets this offset.
    if (outcome.kind === "applied") position?.passAtLeast(end);
    if (this.isGone || signal.aborted) return { kind: "abandoned" };
    if (outcome.kind === "failed") return outcome;
    this.#continueAt(outcome.offsets[0] ?? 0, outcome.kind);
    return { kind: "committed" };
  }

  #continueAt(stored: number, outcome: "applied" | "moved"): void {
    if (this.state.stored === UNKNOWN) this.#lostPosition.onFirstRead(stored);
    if (outcome === "moved") this.#deps.table.seek(this.key, stored);
    this.resume(stored);
  }

  #nowMs(): number {
    return this.#deps.cluster.environment.clock.monotonicMs();
  }
}
