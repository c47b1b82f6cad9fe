import { CodedError } from "@stratalog/base";
import type { Acks } from "@stratalog/base";
import type { Compression } from "@stratalog/record-batch";
import { BatchBuffers } from "./core/batch-buffers.ts";
import type { Mistakes } from "../core/options/mistakes.ts";
import {
  aName,
  checkedLater,
  flag,
  numberFrom,
  objectWith,
  oneOf,
  wholeNumberFrom,
} from "../core/options/option-kind.ts";
import type { OptionSetOf } from "../core/options/option-check.ts";
import type { PartitionQueue } from "./core/partition-queue.ts";
import type { Serializer } from "../core/serdes/serde.ts";

/** The options of {@link Stratalog.producer}. */
export interface ProducerOptions<Key = unknown, Value = unknown> {
  /**
   * How batches are compressed. "lz4" is the fastest codec, and "zstd" produces the smallest
   * batches. Default: "none".
   */
  readonly compression?: Compression;
  /**
   * Prevents retries from storing a record twice. Requires `acks: "all"`. Default: true if `acks`
   * is "all".
   */
  readonly idempotent?: boolean;
  /**
   * When a record counts as stored. "all" waits for fsync on a majority of the replicas, "leader"
   * for fsync on the leader, and "none" only until the leader has received it. Default: "all".
   */
  readonly acks?: Acks;
  /**
   * How long a batch waits for more records, in milliseconds. With 0, a batch collects the records
   * that arrive while the previous one is being sent. Default: 0.
   */
  readonly lingerMs?: number;
  /**
   * The maximum size of a batch before compression, in bytes. A larger record gets a batch of its
   * own. Default: 256 KiB, growing to 1,000,000 while a partition has a backlog.
   */
  readonly maxBatchBytes?: number;
  /**
   * The memory for records that have not been acknowledged yet, in bytes. When it is full, sending
   * waits. Default: 32 MiB.
   */
  readonly maxBufferBytes?: number;
  /**
   * How long the producer tries to store a record before the send fails, in milliseconds. The time
   * starts again after each pause that a quota causes. Default: 120,000.
   */
  readonly deliveryTimeoutMs?: number;
  /**
   * How long sending waits for room in the buffer before it rejects with BUFFER_FULL, in
   * milliseconds. Default: 60,000.
   */
  readonly maxBlockMs?: number;
  /** How many batches of one partition may be unacknowledged at a time, from 1 to 5. Default: 5. */
  readonly maxInFlight?: number;
  /**
   * A stable name for this producer's transactions. The producer fences any earlier producer with
   * the same name, and aborts that producer's open transaction. Default: a random name, which needs
   * no permission.
   */
  readonly transactionalId?: string;
  /**
   * How long a transaction may run before it starts to commit, in milliseconds. After that, it is
   * aborted. Default: 10,000.
   */
  readonly transactionTimeoutMs?: number;
  /**
   * The serializer for keys. Default: strings and bytes are sent as they are, and everything else
   * as JSON.
   */
  readonly key?: Serializer<Key>;
  /** The serializer for values. Default: the same as for keys. */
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

/** The rules of the options. */
export const PRODUCER_OPTIONS: OptionSetOf<ProducerOptions> = {
  owner: "producer",
  code: "INVALID_CONFIG",
  rules: {
    // `sendSettings` checks the codec, because its error has another code.
    compression: { kind: checkedLater('"none" or "gzip" or "lz4" or "zstd"') },
    idempotent: { kind: flag },
    acks: { kind: oneOf("all", "leader", "none") },
    lingerMs: { kind: numberFrom(0, 60_000) },
    maxBatchBytes: { kind: numberFrom(256, BATCH_BYTES_MAX) },
    maxBufferBytes: { kind: numberFrom(1_024, 16_384 * MIB) },
    deliveryTimeoutMs: { kind: numberFrom(1, 86_400_000) },
    maxBlockMs: { kind: numberFrom(0, 86_400_000) },
    maxInFlight: { kind: numberFrom(1, IN_FLIGHT_MAX) },
    transactionalId: { kind: aName },
    transactionTimeoutMs: { kind: wholeNumberFrom(1, 2 ** 31 - 1) },
    key: { kind: objectWith("a serde", "serialize") },
    value: { kind: objectWith("a serde", "serialize") },
  },
  mistakes: { clientId: "pass it to connect" },
};

/** For a call that takes a producer's options inside `producer`: advice for passing one outside. */
export function outsideProducer(except: readonly string[] = []): Mistakes {
  const names = Object.keys(PRODUCER_OPTIONS.rules).filter((name) => !except.includes(name));
  return Object.fromEntries(names.map((name) => [name, `write producer: { ${name} }`]));
}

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
  /** Lets records without a key leave the partition of this queue. */
  readonly moveOn: (queue: PartitionQueue) => void;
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
      `an idempotent producer needs acks "all", not "${acks}": remove one of the two options`,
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
  hooks: Pick<ProducerSettings, "moveOn" | "gate">,
): ProducerSettings {
  const buffers = new BatchBuffers({
    bufferBytes: settings.grownBatchBytes,
    keptBytesMax: settings.maxBufferBytes,
  });
  return { ...settings, ...hooks, buffers };
}
