import { encodeUtf8 } from "@stratalog/base";
import { BatchBuilder, type RecordHeader, type RecordInput } from "@stratalog/record-batch";
import type { TopicPartition } from "../../core/topic-partition.ts";
import { originalHeaders } from "../../groups/core/dead-letter.ts";

/** Keeps the timestamp that a new one replaces, in milliseconds since 1970. */
const TIMESTAMP_HEADER = "redrive.original.timestamp";
/** The console sends all batches of a transaction in one request of at most 100 calls. */
const BATCHES_MAX = 64;
const BYTES_MAX = 1024 * 1024;

/** A record of a dead-letter topic. */
export interface LetterRecord {
  readonly partition: number;
  readonly offset: number;
  readonly timestampMs: number;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly RecordHeader[];
}

/** What a redrive needs to know of a topic that it writes to. */
export interface OriginRules {
  readonly batchBytesMax: number;
  /** A topic with a key index refuses transactions. */
  readonly takesTransactions: boolean;
}

interface OpenBatch extends TopicPartition {
  readonly builder: BatchBuilder;
  readonly isTransactional: boolean;
  readonly baseSequence: number;
}

/** The record that goes back to the origin of a dead letter. */
export function copyOfLetter(record: LetterRecord, newTimestampMs?: number): RecordInput {
  const { key, value, timestampMs } = record;
  const headers = originalHeaders(record.headers);
  if (newTimestampMs === undefined) return { key, value, headers, timestampMs };
  // A record that has failed again has the header already, with the time of its first write.
  const first = headers.some((header) => header.key === TIMESTAMP_HEADER)
    ? []
    : [{ key: TIMESTAMP_HEADER, value: encodeUtf8(String(timestampMs)) }];
  return { key, value, headers: [...headers, ...first], timestampMs: newTimestampMs };
}

/** The batches that one transaction of a redrive sends, in the order in which they must be stored. */
export class CopyBatches {
  readonly #batches: OpenBatch[] = [];

  get isFull(): boolean {
    const sizeBytes = this.#batches.reduce((sum, { builder }) => sum + builder.sizeBytes, 0);
    return this.#batches.length >= BATCHES_MAX || sizeBytes >= BYTES_MAX;
  }

  /** The partitions that take part in the transaction. */
  get participants(): readonly TopicPartition[] {
    return this.#batches.filter((batch) => batch.isTransactional && batch.baseSequence === 0);
  }

  add({ topic, partition }: TopicPartition, copy: RecordInput, rules: OriginRules): void {
    const last = this.#batches.findLast(
      (one) => one.topic === topic && one.partition === partition,
    );
    if (last?.builder.tryAppend(copy, rules.batchBytesMax) === true) return;
    const isTransactional = rules.takesTransactions;
    const builder = new BatchBuilder({ isTransactional });
    builder.append(copy);
    const baseSequence = last === undefined ? 0 : last.baseSequence + last.builder.recordCount;
    this.#batches.push({ topic, partition, builder, isTransactional, baseSequence });
  }

  /** Completes the batches for a writer that has sent nothing in its epoch. */
  build(writer: {
    readonly producerId: number;
    readonly epoch: number;
  }): readonly (TopicPartition & { readonly batch: Uint8Array })[] {
    const { producerId, epoch: producerEpoch } = writer;
    return this.#batches.map(({ topic, partition, builder, isTransactional, baseSequence }) => {
      const batch = builder.build(
        isTransactional ? { producerId, producerEpoch, baseSequence } : {},
      );
      return { topic, partition, batch };
    });
  }
}
