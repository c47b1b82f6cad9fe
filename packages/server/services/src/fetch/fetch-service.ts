import { type Clock, CodedError } from "@stratalog/base";
import type { FetchResult, PartitionBounds, PartitionService } from "@stratalog/partition";
import {
  endOffsetOf,
  FIRST_COMPRESSIONS,
  openBatch,
  type RecordView,
} from "@stratalog/record-batch";
import type { Principal } from "../access/principal.ts";
import type { ServiceMetrics } from "../ports/service-metrics.ts";
import { PollSession, type PollSessionOptions } from "./poll-session.ts";
import {
  deletedDuringRead,
  type PartitionFinder,
  type PartitionName,
} from "../topics/partition-finder.ts";
import { TransactionRights } from "../transactions/transaction-rights.ts";
import { abortedBelow } from "./aborted-below.ts";
import { RackReader } from "./rack-reader.ts";
import type { RecodedReads } from "./recoded-reads.ts";
import { ResponseBudget } from "./response-budget.ts";

/** A request for the records of one partition. */
export interface RecordsFetch extends PartitionName {
  readonly offset: number;
  readonly maxRecords: number;
  readonly maxBytes: number;
  readonly minBytes: number;
  readonly maxWaitMs: number;
  readonly leaderEpoch?: number;
  readonly isUncommitted?: boolean;
  readonly signal: AbortSignal;
}

/** Records of one partition. */
export interface FetchedRecords {
  readonly records: readonly RecordView[];
  /** Offset for the next request. */
  readonly nextOffset: number;
  /** Aborted offsets that were passed on the way to `nextOffset`. */
  readonly abortedCount: number;
  readonly bounds: PartitionBounds;
}

/**
 * Limit for the decompressed size of a batch. Clients that decode batches themselves can read
 * larger ones.
 */
const DECOMPRESSED_BYTES_MAX = 16 * 1024 * 1024;

/** Reads records for clients that ask for them, decoded or in batches. */
export class FetchService {
  readonly #options: Omit<PollSessionOptions, "principal">;
  readonly #clock: Clock;
  readonly #finder: PartitionFinder;
  readonly #metrics: ServiceMetrics;
  readonly #recodedReads: RecodedReads;
  readonly #transactionRights: TransactionRights;

  constructor(
    options: Omit<PollSessionOptions, "principal"> & {
      readonly recodedReads: RecodedReads;
      readonly clock: Clock;
    },
  ) {
    this.#options = options;
    this.#clock = options.clock;
    this.#finder = options.finder;
    this.#metrics = options.metrics;
    this.#recodedReads = options.recodedReads;
    this.#transactionRights = new TransactionRights(options.access);
  }

  /** Opens a session for a client that asks for batches again and again. */
  openPollSession(principal: Principal): PollSession {
    return new PollSession({ ...this.#options, principal });
  }

  /** The state of a polling client that names its rack. It outlasts the client's sessions. */
  rackReader(client: Pick<RackReader, "rack" | "mayRedirect">): RackReader {
    return new RackReader(client, this.#clock);
  }

  /** Waits for batches and returns them as they are stored. Rejects with a CodedError. */
  async fetchBatches(request: RecordsFetch, principal: Principal): Promise<FetchResult> {
    try {
      const result = await this.#fetch(this.#finder.find(request, "fetch", principal), request);
      return this.#handOver(request, result, principal);
    } catch (error) {
      this.#metrics.fetchFailed(CodedError.from(error).code);
      throw error;
    }
  }

  /** Waits for records up to the limits of the request. Rejects with a CodedError. */
  async fetchRecords(request: RecordsFetch, principal: Principal): Promise<FetchedRecords> {
    try {
      const replica = this.#finder.find(request, "fetch", principal);
      // Batches in codecs other than none, gzip and zstd are recoded before they are opened.
      const result = await this.#recodedReads.recode(await this.#fetch(replica, request), replica, {
        ...request,
        compressions: FIRST_COMPRESSIONS,
        plainBytesMax: DECOMPRESSED_BYTES_MAX,
      });
      return recordsOf(this.#handOver(request, result, principal), request);
    } catch (error) {
      this.#metrics.fetchFailed(CodedError.from(error).code);
      throw error;
    }
  }

  /** Throws if the topic was deleted while the call waited for records. */
  async #fetch(replica: PartitionService, request: RecordsFetch): Promise<FetchResult> {
    const topicId = this.#finder.topicIdOf(request.topic);
    const result = await replica.fetch(request);
    if (this.#finder.topicIdOf(request.topic) === topicId) return result;
    result.release?.();
    throw deletedDuringRead(request.topic);
  }

  /**
   * Counts what was read, and returns it as the caller may see it. Throws if the right was taken
   * away while the call waited for records.
   */
  #handOver({ topic }: RecordsFetch, result: FetchResult, principal: Principal): FetchResult {
    const { batches, bytes, bounds } = result;
    const { access, quotas } = this.#options;
    if (!access.allows(principal, "fetch", topic)) access.deny(principal, "fetch", topic);
    quotas.charge(principal, "fetch", bytes);
    this.#metrics.fetched(batches.length, bytes);
    return { ...result, bounds: this.#transactionRights.boundsFor(principal, bounds) };
  }
}

/**
 * Decodes records up to the limits. An unreadable batch throws only when no record precedes it;
 * otherwise the earlier records are returned, and the next request meets the error.
 */
function recordsOf(result: FetchResult, request: RecordsFetch): FetchedRecords {
  const records: RecordView[] = [];
  const budget = new ResponseBudget(request.maxBytes);
  for (const batch of result.batches) {
    const opened = openBatch(batch, { maxDecompressedBytes: DECOMPRESSED_BYTES_MAX });
    if (!opened.ok) {
      if (records.length > 0) return cutShort(result, records);
      throw new CodedError(opened.code, opened.message, { details: { offset: request.offset } });
    }
    const { cursor } = opened;
    while (cursor.next()) {
      // The first batch may start below the requested offset.
      if (cursor.offset < request.offset) continue;
      const record = cursor.view();
      const fits = records.length < request.maxRecords && budget.admit(record);
      if (!fits) return cutShort(result, records);
      records.push(record);
    }
    // A valid checksum does not prove that the records are well formed. Malformed records are
    // reported, not skipped.
    if (!cursor.isCorrupt) continue;
    if (records.length > 0) return cutShort(result, records);
    const nextOffset = endOffsetOf(batch, 0);
    throw new CodedError(
      "CORRUPT_BATCH",
      `the records at offset ${request.offset} are malformed; continue at offset ${nextOffset}`,
      { details: { offset: request.offset, nextOffset } },
    );
  }
  const { nextOffset, abortedCount, bounds } = result;
  return { records, nextOffset, abortedCount, bounds };
}

/** The answer that ends with the last of `records`. */
function cutShort(result: FetchResult, records: readonly RecordView[]): FetchedRecords {
  const nextOffset = (records.at(-1)?.offset ?? 0) + 1;
  const { bounds } = result;
  return { records, nextOffset, abortedCount: abortedBelow(result, nextOffset), bounds };
}
