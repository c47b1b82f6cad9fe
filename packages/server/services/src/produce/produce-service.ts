import {
  type Acks,
  type ByteBudget,
  type Clock,
  CodedError,
  SUBCODE,
  type Timers,
} from "@stratalog/base";
import type { KeyedRequest } from "@stratalog/key-index";
import {
  resolveTopicConfig,
  type TopicConfig,
  type TopicConfigOverrides,
} from "@stratalog/metadata";
import type {
  PartitionService,
  ProduceRequest,
  ProduceResult,
  RecordImport,
} from "@stratalog/partition";
import type { EarlierJobs } from "@stratalog/queues";
import {
  BATCH_HEADER_BYTES,
  belongsToTransaction,
  lacksMaxTimestamp,
  partitionOfKey,
  type RecordRules,
} from "@stratalog/record-batch";
import type { Principal } from "../access/principal.ts";
import type { Quotas } from "../access/quotas.ts";
import type { Call } from "../call.ts";
import type { BatchRecoder } from "../ports/batch-recoder.ts";
import type { ServiceMetrics } from "../ports/service-metrics.ts";
import { refuseIds, refuseKeys, refuseLostEvents } from "../streams/index-refusals.ts";
import type { PartitionFinder, PartitionName } from "../topics/partition-finder.ts";
import type { TransactionRights } from "../transactions/transaction-rights.ts";
import { CheckedAppends } from "./checked-appends.ts";
import {
  type PartitionShare,
  ProduceBackpressure,
  type BackpressurePause,
} from "./produce-backpressure.ts";

/** About what the requests, promises and timers of an unanswered batch take. */
const APPEND_OBJECT_BYTES = 2_500;

/** Options of an append. */
export interface ProduceOptions
  extends PartitionName,
    Pick<KeyedRequest, "expected" | "conditions" | "checksIds" | "idScopes"> {
  readonly acks: Acks;
  /** The append fails unless the partition ends at this offset. */
  readonly expectedOffset?: number | undefined;
  readonly leaderEpoch?: number | undefined;
  readonly timeoutMs: number;
}

/** The jobs that a queue of an imported topic has in one partition. */
export interface ImportedQueue {
  readonly name: string;
  /** Every record from here on is a job. */
  readonly scannedTo: number;
  readonly jobs: EarlierJobs;
}

/** One batch to append. The broker owns its bytes from the call on. */
export interface BatchRequest extends ProduceOptions {
  readonly batch: Uint8Array;
  /** A transactional batch adds its partition to the transaction of this id by itself. */
  readonly joinsAs?: string | undefined;
}

/**
 * Appends to the partitions that this broker leads. A batch waits for a busy partition or disk,
 * because a refused one would only be sent again, and later batches could overtake it. Callers read
 * no more requests while their `BackpressurePause` is on.
 */
export class ProduceService {
  readonly backpressure: ProduceBackpressure;
  readonly quotas: Quotas;
  readonly #finder: PartitionFinder;
  readonly #transactionRights: TransactionRights;
  readonly #appends: CheckedAppends;
  readonly #configs = new WeakMap<TopicConfigOverrides, TopicConfig>();
  readonly #clock: Clock;
  readonly #metrics: ServiceMetrics;

  constructor(options: {
    readonly finder: PartitionFinder;
    readonly transactionRights: TransactionRights;
    readonly quotas: Quotas;
    readonly budget: ByteBudget;
    readonly clock: Clock;
    readonly timers: Timers;
    readonly metrics: ServiceMetrics;
    readonly recoder: BatchRecoder;
  }) {
    this.#appends = new CheckedAppends(options.recoder);
    this.#finder = options.finder;
    this.#transactionRights = options.transactionRights;
    this.quotas = options.quotas;
    this.backpressure = new ProduceBackpressure(options.budget, options.timers);
    this.#clock = options.clock;
    this.#metrics = options.metrics;
  }

  /**
   * Appends one batch. Batches reach their partition in the order of the calls. Rejects with
   * a CodedError. `pause` begins if the batch leaves no room for more.
   */
  async append(
    request: BatchRequest,
    principal: Principal,
    pause?: BackpressurePause,
  ): Promise<ProduceResult> {
    const { batch, conditions } = request;
    // The keys of conditions take memory and work too, even where the batch has no record of them.
    const bytes =
      batch.byteLength + (conditions?.reduce((sum, { key }) => sum + key.length, 0) ?? 0);
    const startMs = this.#clock.monotonicMs();
    this.quotas.charge(principal, "produce", bytes);
    let share: PartitionShare | undefined;
    try {
      const { replica, keys = replica } = this.#finder.findParts(request, "produce", principal);
      const config = this.#configOf(request.topic);
      if (config.isImporting) throw stillImporting(request.topic);
      const guarded = this.#withIndexCheck(
        this.#withTransactionCheck(request, principal),
        replica,
        principal,
      );
      share = this.backpressure.shareOf(replica);
      this.backpressure.take(share, bytes + APPEND_OBJECT_BYTES);
      pause?.beginIfExhausted(share.budget);
      pause?.beginIfExhausted(this.backpressure.budget);
      const allowed =
        config.erasureMs === undefined ? guarded : this.#withErasureCheck(guarded, principal);
      const waiting = { waitsForRoom: true, ...allowed };
      const result = await this.#appends.append(keys, waiting, this.#rulesFor(request));
      this.#metrics.appended(batch.byteLength, this.#clock.monotonicMs() - startMs);
      return result;
    } catch (error) {
      this.#metrics.appendFailed(CodedError.from(error).code);
      throw error;
    } finally {
      if (share !== undefined) this.backpressure.release(share, bytes + APPEND_OBJECT_BYTES);
    }
  }

  /** Appends the batch of a unary call, which has no stream to pause, once there is room. */
  async appendWhenRoom(request: BatchRequest, principal: Principal): Promise<ProduceResult> {
    const { batch, ...options } = request;
    try {
      const share = this.backpressure.shareOf(this.#finder.find(request, "produce", principal));
      const waiting = this.backpressure.wait(share, batch.length, options.timeoutMs);
      if (waiting !== undefined) {
        const dueMs = this.#clock.monotonicMs() + options.timeoutMs;
        await waiting;
        options.timeoutMs = Math.max(0, Math.ceil(dueMs - this.#clock.monotonicMs()));
      }
    } catch (error) {
      this.quotas.charge(principal, "produce", batch.length);
      this.#metrics.appendFailed(CodedError.from(error).code);
      throw error;
    }
    return await this.append({ ...options, batch }, principal);
  }

  /** The partition that the SDK chooses for a key. Throws a CodedError. */
  partitionFor(topic: string, key: Uint8Array, principal: Principal): number {
    const { partitions } = this.#finder.topic(topic, "produce", principal);
    return partitionOfKey(key, partitions.length);
  }

  /**
   * Appends batches of another log at their own offsets, and then gives `queues` their jobs. Rejects
   * with a CodedError.
   */
  async import(
    range: PartitionName &
      Omit<RecordImport, "timeoutMs"> & { readonly queues?: readonly ImportedQueue[] },
    { principal, timeoutMs }: Pick<Call, "principal" | "timeoutMs">,
  ): Promise<void> {
    const { topic, batches, queues = [] } = range;
    const parts = this.#finder.findParts(range, "importRecords", principal);
    if (!this.#configOf(topic).isImporting) {
      const message = `topic ${topic} does not accept an import: it lacks the setting import.source`;
      throw new CodedError("INVALID_REQUEST", message, { details: { topic } });
    }
    const numbers = queues.map(({ name }) => this.#finder.queueNumber({ topic, name }, principal));
    const bytes = batches.reduce((sum, { length }) => sum + length, 0);
    const startMs = this.#clock.monotonicMs();
    this.quotas.charge(principal, "produce", bytes);
    await parts.replica.importRecords({ ...range, timeoutMs });
    if (bytes > 0) this.#metrics.appended(bytes, this.#clock.monotonicMs() - startMs);
    for (const [index, { name, scannedTo, jobs }] of queues.entries()) {
      const number = numbers[index];
      // This broker may not have the new queue in its metadata yet.
      if (number === undefined || parts.queues === undefined) {
        throw new CodedError("LEADER_NOT_AVAILABLE", `queue ${name} is not open on ${topic} yet`);
      }
      await parts.queues.reset(number, scannedTo, jobs);
    }
  }

  /** A batch names no transactional id, so the right is checked once its partition knows it. */
  #withTransactionCheck(
    request: BatchRequest,
    principal: Principal,
  ): BatchRequest & ProduceRequest {
    const { batch } = request;
    if (batch.length < BATCH_HEADER_BYTES || !belongsToTransaction(batch, 0)) return request;
    const rights = this.#transactionRights;
    const joinsAs =
      request.joinsAs === undefined
        ? undefined
        : rights.demandAsProducer(principal, "beginTransaction", request.joinsAs);
    return { ...request, joinsAs, checkTransaction: (id) => rights.demandForBatch(principal, id) };
  }

  /** Only the key index reads the records, so it asks for the permission when it finds a mark. */
  #withErasureCheck(request: BatchRequest, principal: Principal): BatchRequest & KeyedRequest {
    const checkErasure = () => void this.#finder.topic(request.topic, "deleteRecords", principal);
    return { ...request, checkErasure };
  }

  /** The partition gets a refused batch too, because it answers one that it has stored already. */
  #withIndexCheck(
    request: BatchRequest,
    replica: PartitionService,
    principal: Principal,
  ): BatchRequest & KeyedRequest {
    const { expected, conditions, checksIds = false } = request;
    const isConditional = expected !== undefined || conditions !== undefined;
    if (!isConditional && !checksIds) return request;
    // The refusal of a condition tells the key's revision, which only a reader may know.
    const operation = isConditional ? "fetch" : "produce";
    const topic = this.#finder.topic(request.topic, operation, principal);
    const refusal =
      (isConditional ? refuseKeys(topic) : undefined) ?? (checksIds ? refuseIds(topic) : undefined);
    if (refusal !== undefined) {
      return { ...request, expected: undefined, conditions: undefined, checksIds: false, refusal };
    }
    if (!isConditional) return request;
    const checkHistory = (): void => {
      const start = { partition: request.partition, startOffset: replica.bounds.logStartOffset };
      const loss = refuseLostEvents(topic, start);
      if (loss !== undefined) throw loss;
    };
    return { ...request, checkHistory };
  }

  /** Undefined when the batch's records need not be read. */
  #rulesFor({ topic, batch }: BatchRequest): RecordRules | undefined {
    const { compaction, timestampBounds: bounds, hasLogAppendTime } = this.#configOf(topic);
    const needsKeys = compaction !== undefined;
    if (bounds !== undefined) {
      const nowMs = this.#clock.wallMs();
      const latestMs = Math.min(nowMs + bounds.afterMaxMs, Number.MAX_SAFE_INTEGER);
      return { needsKeys, times: { earliestMs: nowMs - bounds.beforeMaxMs, latestMs } };
    }
    const lacksTime =
      !hasLogAppendTime && batch.length >= BATCH_HEADER_BYTES && lacksMaxTimestamp(batch);
    return needsKeys || lacksTime ? { needsKeys } : undefined;
  }

  #configOf(topic: string): TopicConfig {
    const settings = this.#finder.settingsOf(topic);
    const known = this.#configs.get(settings);
    if (known !== undefined) return known;
    const config = resolveTopicConfig(settings);
    this.#configs.set(settings, config);
    return config;
  }
}

/** The subcode makes the SDK ask again: this broker may be the last to hear that it has finished. */
function stillImporting(topic: string): CodedError {
  const message =
    `topic ${topic} is being imported, and accepts producers after strata import kafka finish, ` +
    "or when strata topic restore is done";
  const details = { topic, subcode: SUBCODE.settingMissing, isImporting: true };
  return new CodedError("INVALID_REQUEST", message, { details });
}
