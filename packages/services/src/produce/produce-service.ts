import { type Acks, type ByteBudget, type Clock, CodedError } from "@stratalog/base";
import type { ProduceResult } from "@stratalog/partition";
import { BatchBuilder, type RecordInput } from "@stratalog/record-batch";
import type { Principal } from "../access/principal.ts";
import type { Quotas } from "../access/quotas.ts";
import type { BatchRecoder } from "../ports/batch-recoder.ts";
import type { ServiceMetrics } from "../ports/service-metrics.ts";
import type { PartitionFinder, PartitionName } from "../topics/partition-finder.ts";
import { KeyedAppends } from "./keyed-appends.ts";

/** Options of an append. */
export interface AppendOptions extends PartitionName {
  readonly acks: Acks;
  /** Whether to wait for a busy partition or disk, instead of failing at once with THROTTLED. */
  readonly waitsForRoom?: boolean;
  /** The append fails unless the partition ends at this offset. */
  readonly expectedOffset?: number | undefined;
  readonly leaderEpoch?: number | undefined;
  readonly timeoutMs: number;
}

/** One batch to append. The broker owns its bytes from the call on. */
export interface BatchRequest extends AppendOptions {
  readonly batch: Uint8Array;
}

/** Records to append as one batch. */
export interface RecordsRequest extends AppendOptions {
  readonly records: readonly RecordInput[];
}

/**
 * Appends to the partitions that this broker leads. The budget counts the bytes of unanswered
 * batches over all clients; callers check it before they read more requests. Created by
 * `createServices`.
 */
export class ProduceService {
  readonly budget: ByteBudget;
  readonly quotas: Quotas;
  readonly #finder: PartitionFinder;
  readonly #appends: KeyedAppends;
  readonly #clock: Clock;
  readonly #metrics: ServiceMetrics;

  constructor(options: {
    readonly finder: PartitionFinder;
    readonly quotas: Quotas;
    readonly budget: ByteBudget;
    readonly clock: Clock;
    readonly metrics: ServiceMetrics;
    readonly recoder: BatchRecoder;
  }) {
    this.#appends = new KeyedAppends(options.recoder);
    this.#finder = options.finder;
    this.quotas = options.quotas;
    this.budget = options.budget;
    this.#clock = options.clock;
    this.#metrics = options.metrics;
  }

  /**
   * Appends one batch. Batches reach their partition in the order of the calls. Rejects with
   * a CodedError.
   */
  async append(request: BatchRequest, principal: Principal): Promise<ProduceResult> {
    const bytes = request.batch.byteLength;
    const startMs = this.#clock.monotonicMs();
    this.quotas.charge(principal, "produce", bytes);
    this.budget.take(bytes);
    try {
      const replica = this.#finder.find(request, "produce", principal);
      const needsKeys = this.#finder.hasPolicy(request.topic, "compact");
      const result = await this.#appends.append(replica, request, needsKeys);
      this.#metrics.appended(bytes, this.#clock.monotonicMs() - startMs);
      return result;
    } catch (error) {
      this.#metrics.appendFailed(CodedError.from(error).code);
      throw error;
    } finally {
      this.budget.release(bytes);
    }
  }

  /** Builds one uncompressed batch from the records and appends it. */
  async appendRecords(request: RecordsRequest, principal: Principal): Promise<ProduceResult> {
    if (this.budget.isExhausted) {
      throw new CodedError("THROTTLED", "too many bytes in flight on this broker; retry", {
        details: { limitBytes: this.budget.limitBytes },
      });
    }
    const { records, ...options } = request;
    const builder = new BatchBuilder();
    for (const record of records) builder.append(record);
    return await this.append({ ...options, batch: builder.build() }, principal);
  }
}
