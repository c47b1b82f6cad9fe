import { channel, type Channel } from "node:diagnostics_channel";
import type { CodedError } from "@stratalog/base";
import type { TopicPartition } from "../core/topic-partition.ts";

/** The counters of a client, counted since it was created. */
export interface ClientMetrics {
  /** The number of records that the brokers have acknowledged. */
  readonly recordsStored: number;
  /** The number of batches that the brokers have acknowledged. */
  readonly batchesStored: number;
  /** The size of the acknowledged batches, in bytes after compression. */
  readonly bytesStored: number;
  /** The number of records whose send failed permanently. */
  readonly recordsGivenUp: number;
  /**
   * How many times a batch was sent again, for example after a lost response or a leader change.
   */
  readonly batchesRetried: number;
  /** The number of records that consumers and replays have received. */
  readonly recordsFetched: number;
  /** The number of batches that consumers and replays have received. */
  readonly batchesFetched: number;
  /** The size of the received batches, in bytes before decompression. */
  readonly bytesFetched: number;
  /** The number of successful offset commits. */
  readonly commits: number;
  /** How many times a partition was assigned to one of this client's consumers. */
  readonly partitionsAssigned: number;
  /** How many times one of this client's consumers gave up or lost a partition. */
  readonly partitionsRevoked: number;
}

/** Published on the diagnostics channel `stratalog:client:stored` when a batch is acknowledged. */
export interface StoredEvent extends TopicPartition {
  /** The offset of the batch's first record. */
  readonly baseOffset: number;
  /** The number of records in the batch. */
  readonly recordCount: number;
  /** The size of the batch, in bytes after compression. */
  readonly sizeBytes: number;
  /** How many times the batch was sent. */
  readonly attempts: number;
  /** The time from the batch's first record to its acknowledgement, in milliseconds. */
  readonly durationMs: number;
}

/**
 * Published on the diagnostics channel `stratalog:client:given-up` when a batch fails permanently.
 */
export interface GivenUpEvent extends TopicPartition {
  /** The number of records in the batch. */
  readonly recordCount: number;
  /** Why the batch failed. */
  readonly error: CodedError;
}

/** Published on the diagnostics channel `stratalog:client:fetched` before a batch is read. */
export interface FetchedEvent extends TopicPartition {
  /** The number of records to read. */
  readonly recordCount: number;
  /** The size of the batch, in bytes before decompression. */
  readonly sizeBytes: number;
  /** The offset of the first record to read. */
  readonly offset: number;
}

/** Published on the diagnostics channel `stratalog:client:committed` when offsets are committed. */
export interface CommittedEvent {
  /** The name of the consumer group. */
  readonly group: string;
  /** The committed offset of each partition. */
  readonly offsets: readonly (TopicPartition & { readonly offset: number })[];
}

/**
 * Published on the diagnostics channels `stratalog:client:assigned` and `stratalog:client:revoked`.
 */
export interface RebalanceEvent {
  /** The name of the consumer group. */
  readonly group: string;
  /** The partitions that were assigned or revoked. */
  readonly partitions: readonly TopicPartition[];
  /**
   * "moved" for an orderly handover, or "lost" if another member may already own the partitions.
   */
  readonly reason: "moved" | "lost";
}

const CHANNELS = {
  stored: channel("stratalog:client:stored"),
  "given-up": channel("stratalog:client:given-up"),
  fetched: channel("stratalog:client:fetched"),
  committed: channel("stratalog:client:committed"),
  assigned: channel("stratalog:client:assigned"),
  revoked: channel("stratalog:client:revoked"),
} as const;

/** The fields of a sent batch that telemetry uses. */
interface SentBatch {
  readonly recordCount: number;
  readonly attempts: number;
  readonly createdMs: number;
  readonly bytes: Uint8Array;
}

/**
 * Counts a client's work and publishes events on Node's diagnostics channels. Runs per batch, never
 * per record; a message is built only for channels with subscribers.
 */
export class Telemetry {
  readonly #counts = {
    recordsStored: 0,
    batchesStored: 0,
    bytesStored: 0,
    recordsGivenUp: 0,
    batchesRetried: 0,
    recordsFetched: 0,
    batchesFetched: 0,
    bytesFetched: 0,
    commits: 0,
    partitionsAssigned: 0,
    partitionsRevoked: 0,
  };

  /** A copy of the counters. */
  metrics(): ClientMetrics {
    return { ...this.#counts };
  }

  stored(
    at: TopicPartition,
    batch: SentBatch,
    answer: { readonly baseOffset: number; readonly nowMs: number },
  ): void {
    const { recordCount, attempts, createdMs } = batch;
    const sizeBytes = batch.bytes.length;
    this.#counts.recordsStored += recordCount;
    this.#counts.batchesStored += 1;
    this.#counts.bytesStored += sizeBytes;
    this.#counts.batchesRetried += Math.max(0, attempts - 1);
    publish(CHANNELS.stored, (): StoredEvent => {
      const { topic, partition } = at;
      const { baseOffset, nowMs } = answer;
      const durationMs = nowMs - createdMs;
      return { topic, partition, baseOffset, recordCount, sizeBytes, attempts, durationMs };
    });
  }

  givenUp(at: TopicPartition, batch: SentBatch, error: CodedError): void {
    const { recordCount, attempts } = batch;
    this.#counts.recordsGivenUp += recordCount;
    this.#counts.batchesRetried += Math.max(0, attempts - 1);
    publish(CHANNELS["given-up"], (): GivenUpEvent => {
      return { topic: at.topic, partition: at.partition, recordCount, error };
    });
  }

  /** Whether a listener wants an event for each fetched batch. */
  get watchesFetches(): boolean {
    return CHANNELS.fetched.hasSubscribers;
  }

  fetched(
    at: TopicPartition,
    sizeBytes: number,
    range: { from: number; count: number },
    batchCount: number,
  ): void {
    const recordCount = range.count;
    this.#counts.recordsFetched += recordCount;
    this.#counts.batchesFetched += batchCount;
    this.#counts.bytesFetched += sizeBytes;
    if (!this.watchesFetches) return;
    const { topic, partition } = at;
    const event: FetchedEvent = { topic, partition, recordCount, sizeBytes, offset: range.from };
    CHANNELS.fetched.publish(event);
  }

  committed(group: string, offsets: CommittedEvent["offsets"]): void {
    this.#counts.commits += 1;
    publish(CHANNELS.committed, (): CommittedEvent => ({ group, offsets }));
  }

  rebalanced(event: "assigned" | "revoked", change: RebalanceEvent): void {
    const count = change.partitions.length;
    if (event === "assigned") this.#counts.partitionsAssigned += count;
    else this.#counts.partitionsRevoked += count;
    publish(CHANNELS[event], () => change);
  }
}

function publish<T>(to: Channel, message: () => T): void {
  if (to.hasSubscribers) to.publish(message());
}
