import { CodedError } from "@stratalog/base";
import type { Acks } from "@stratalog/base";
import type { Compression } from "@stratalog/record-batch";
import { BatchBuffers } from "../../core/batch-buffers.ts";
import {
  aName,
  checkedLater,
  flag,
  numberFrom,
  objectWith,
  oneOf,
  wholeNumberFrom,
} from "../../core/options/option-kind.ts";
import type { OptionSetOf } from "../../core/options/option-check.ts";
import type { PartitionQueue } from "../../core/partition-queue.ts";
import type { Serializer } from "../../core/serde.ts";

/** How a producer sends. */
export interface ProducerOptions<Key = unknown, Value = unknown> {
  /** Codec of batches: "lz4" is the fastest, "zstd" makes the fewest bytes. Default "none". */
  readonly compression?: Compression;
  /** Whether retries never store a record twice. Default true; false when acks is not "all". */
  readonly idempotent?: boolean;
  /** When a record counts as stored. Default "all": synced on a majority of its replicas. */
  readonly acks?: Acks;
  /**
   * Milliseconds that a batch waits for more records. Default 0: a batch has the records that
   * arrive while the previous one is sent.
   */
  readonly lingerMs?: number;
  /**
   * Largest batch before compression, bytes; a larger record gets its own batch. Default 256 KiB,
   * and up to 1,000,000 while a partition has a backlog.
   */
  readonly maxBatchBytes?: number;
  /** Memory for records that are not stored yet, bytes. Default 32 MiB; then sending waits. */
  readonly maxBufferBytes?: number;
  /**
   * Milliseconds until an unstored record is given up. They begin again after each pause for a
   * quota. Default 120,000.
   */
  readonly deliveryTimeoutMs?: number;
  /**
   * Milliseconds that sending waits for memory before it rejects with BUFFER_FULL. Default 60,000.
   */
  readonly maxBlockMs?: number;
  /** Batches of one partition in flight at once, 1 to 5. Default 5. */
  readonly maxInFlight?: number;
  /**
   * Name of this producer's transactions: its first one aborts what a predecessor of that name has
   * open, and fences it. Default: a random name, which needs no right.
   */
  readonly transactionalId?: string;
  /** Milliseconds until a transaction that has not asked to commit is aborted. Default 10,000. */
  readonly transactionTimeoutMs?: number;
  /** Turns keys into bytes. Default: bytes and text as they are, all else JSON. */
  readonly key?: Serializer<Key>;
  /** Turns values into bytes. Default as for keys. */
  readonly value?: Serializer<Value>;
}

const WRITTEN_COMPRESSIONS: readonly Compression[] = ["none", "gzip", "lz4", "zstd"];
const MIB = 1024 * 1024;
/** Largest batch: a gRPC message is at most 16 MiB. */
export const BATCH_BYTES_MAX = 15 * MIB;
/** Below the 1 MiB that topics, and Kafka's consumers, take by default. */
const GROWN_BATCH_BYTES = 1_000_000;
/** The broker remembers this many batches of a producer. */
const IN_FLIGHT_MAX = 5;

/** The rules of the options, with the names that other clients use for them. */
export const PRODUCER_OPTIONS: OptionSetOf<ProducerOptions> = {
  owner: "producer",
  code: "INVALID_CONFIG",
  refusesDryRun: true,
  rules: {
    // `sendSettings` checks the codec, because its error has another code.
    compression: {
      kind: checkedLater('"none" or "gzip" or "lz4" or "zstd"'),
      otherWords: ["compressionType"],
    },
    idempotent: { kind: flag, otherWords: ["enableIdempotence"] },
    acks: { kind: oneOf("all", "leader", "none"), otherWords: ["requiredAcks"] },
    lingerMs: { kind: numberFrom(0, 60_000) },
    maxBatchBytes: { kind: numberFrom(256, BATCH_BYTES_MAX), otherWords: ["batchSize"] },
    maxBufferBytes: { kind: numberFrom(1_024, 16_384 * MIB), otherWords: ["bufferMemory"] },
    deliveryTimeoutMs: { kind: numberFrom(1, 86_400_000) },
    maxBlockMs: { kind: numberFrom(0, 86_400_000) },
    maxInFlight: {
      kind: numberFrom(1, IN_FLIGHT_MAX),
      otherWords: ["maxInFlightRequests", "maxInFlightRequestsPerConnection"],
    },
    transactionalId: { kind: aName },
    transactionTimeoutMs: { kind: wholeNumberFrom(1, 2 ** 31 - 1) },
    key: { kind: objectWith("a serde", "serialize"), otherWords: ["keySerializer"] },
    value: { kind: objectWith("a serde", "serialize"), otherWords: ["valueSerializer"] },
  },
  harmless: {
    enableIdempotence: true,
    clientId: "any",
    // Earlier releases ignored these, so they are not refused as misspelt.
    transactionTimeout: "any",
    "transaction.timeout.ms": "any",
    "transactional.id": "any",
  },
};

/** Whether a queue may send now. If not, the gate marks it dirty once it may. */
export type SendGate = (
  queue: PartitionQueue,
  sender: { markDirty(queue: PartitionQueue): void },
) => boolean;

/** The options that decide how records are sent, with defaults filled in. */
export interface SendSettings {
  readonly compression: Compression;
  readonly isIdempotent: boolean;
  readonly acks: Acks;
  readonly lingerMs: number;
  readonly maxBatchBytes: number;
  /** The size to which a batch grows behind a backlog, if its topic allows. */
  readonly grownBatchBytes: number;
  readonly maxBufferBytes: number;
  readonly deliveryTimeoutMs: number;
  readonly maxBlockMs: number;
  readonly maxInFlight: number;
}

/** The settings of one pipeline, with its hooks and its buffers. */
export interface ProducerSettings extends SendSettings {
  /** Milliseconds until an append without an answer counts as failed. */
  readonly sendTimeoutMs: number;
  readonly onBatchClosed: (queue: PartitionQueue) => void;
  /** Only the producer that sends the records of transactions has one. */
  readonly gate: SendGate | undefined;
  readonly buffers: BatchBuffers;
}

/** Fills in the defaults of checked options. Throws INVALID_CONFIG for options that contradict. */
export function sendSettings(options: Omit<ProducerOptions, "key" | "value">): SendSettings {
  const acks = options.acks ?? "all";
  const isIdempotent = options.idempotent ?? acks === "all";
  if (isIdempotent && acks !== "all") {
    throw new CodedError(
      "INVALID_CONFIG",
      `an idempotent producer needs acks "all", not "${acks}": leave one of the two out`,
    );
  }
  const compression = options.compression ?? "none";
  if (!WRITTEN_COMPRESSIONS.includes(compression)) {
    throw new CodedError("UNSUPPORTED_COMPRESSION", `${compression}: use none, gzip, lz4 or zstd`);
  }
  return {
    compression,
    isIdempotent,
    acks,
    lingerMs: options.lingerMs ?? 0,
    maxBatchBytes: options.maxBatchBytes ?? 256 * 1024,
    grownBatchBytes: options.maxBatchBytes ?? GROWN_BATCH_BYTES,
    maxBufferBytes: options.maxBufferBytes ?? 32 * MIB,
    deliveryTimeoutMs: options.deliveryTimeoutMs ?? 120_000,
    maxBlockMs: options.maxBlockMs ?? 60_000,
    maxInFlight: options.maxInFlight ?? IN_FLIGHT_MAX,
  };
}

/** Completes the settings for one pipeline. */
export function producerSettings(
  settings: SendSettings,
  hooks: Pick<ProducerSettings, "onBatchClosed" | "sendTimeoutMs" | "gate">,
): ProducerSettings {
  const buffers = new BatchBuffers({
    bufferBytes: settings.grownBatchBytes,
    keptBytesMax: settings.maxBufferBytes,
  });
  return { ...settings, ...hooks, buffers };
}
