import type { Frame } from "@stratalog/raft-host";
import { baseTimestampOf } from "@stratalog/record-batch/testing";
import { must } from "../raft/violation.ts";

/**
 * Names a batch by its producer and its number among that producer's batches. The name is stored in
 * the batch's timestamp, which no component changes.
 */
export interface BatchName {
  readonly producer: number;
  readonly number: number;
}

/** A stored batch with its position. */
export interface StoredBatch {
  readonly timestampMs: number;
  readonly baseOffset: number;
  readonly recordCount: number;
}

const BATCHES_MAX = 1_000_000;

/** The timestamp that encodes a batch's name. */
export function timestampOf({ producer, number }: BatchName): number {
  return producer * BATCHES_MAX + number;
}

/**
 * Compares the acknowledgements of producers with the partition: each batch is stored once, in the
 * order of sending, and at the acknowledged offset.
 */
export class RecordLedger {
  /** For each offset, the batch that contains its record. */
  readonly #byOffset: StoredBatch[] = [];
  readonly #byTimestamp = new Map<number, StoredBatch>();
  /** The acknowledged base offset of each batch, by timestamp. */
  readonly #acknowledged = new Map<number, number>();
  /** The timestamp of each producer's last stored batch. */
  readonly #newest = new Map<number, number>();

  /** Number of stored batches. */
  get batchCount(): number {
    return this.#byTimestamp.size;
  }

  get acknowledgedCount(): number {
    return this.#acknowledged.size;
  }

  /**
   * Records a frame (a log entry) when the first replica applies it. `CommitLedger` checks that the
   * other replicas apply the same frames.
   */
  commit({ kind, payload, baseOffset, span }: Frame): void {
    if (kind !== "data" || baseOffset < this.#byOffset.length) return;
    const timestampMs = baseTimestampOf(payload, 0);
    const before = this.#byTimestamp.get(timestampMs)?.baseOffset;
    const what = `batch ${timestampMs} at offset ${baseOffset}`;
    must(before === undefined, `a batch is stored once: ${what} and at ${before}`);
    const producer = Math.floor(timestampMs / BATCHES_MAX);
    const newest = this.#newest.get(producer) ?? -1;
    must(newest < timestampMs, `batches keep the order of sending: ${what} after ${newest}`);
    this.#newest.set(producer, timestampMs);
    const batch = { timestampMs, baseOffset, recordCount: span };
    this.#byTimestamp.set(timestampMs, batch);
    for (let record = 0; record < span; record++) this.#byOffset.push(batch);
  }

  /** A producer got the offset of its batch. */
  acknowledge(timestampMs: number, baseOffset: number): void {
    this.#acknowledged.set(timestampMs, baseOffset);
  }

  /** The batch with the record at an offset, once any replica has applied it. */
  at(offset: number): StoredBatch | undefined {
    return this.#byOffset[offset];
  }

  /**
   * Checks every acknowledgement against the stored batches, once all committed entries are
   * applied.
   */
  checkAcknowledged(): void {
    for (const [timestampMs, baseOffset] of this.#acknowledged) {
      const found = this.#byTimestamp.get(timestampMs)?.baseOffset;
      const what = `batch ${timestampMs} at offset ${baseOffset}`;
      must(found === baseOffset, `acknowledged records are kept: ${what}, found at ${found}`);
    }
  }
}
