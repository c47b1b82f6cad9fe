import { CodedError } from "@stratalog/base";
import {
  baseSequenceOf,
  BatchFilter,
  type BatchHeader,
  decodeBatch,
  patchBaseOffset,
  recordCountOf,
  validateBatch,
} from "@stratalog/record-batch";
import { readBatchHeader } from "@stratalog/record-batch/testing";

/** The result of an append. */
export interface FakeAppend {
  readonly baseOffset: number;
  readonly duplicate: boolean;
}

interface Remembered {
  readonly sequence: number;
  readonly count: number;
  readonly baseOffset: number;
}

const REMEMBERED_MAX = 5;

/** A partition's log with the broker's rules for idempotent producers, in memory. */
export class FakePartition {
  readonly batches: Uint8Array[] = [];
  readonly #producers = new Map<number, Remembered[]>();
  /** As the topic's `max.message.bytes`. */
  maxMessageBytes = 1 << 20;
  end = 0;
  start = 0;
  cleanOffset = 0;
  tombstonesRemovedBelow = 0;
  leader: number;
  leaderEpoch = 1;

  constructor(leader: number) {
    this.leader = leader;
  }

  /** Appends a batch as a leader does. Throws CodedError. */
  append(bytes: Uint8Array, expectedOffset: number | undefined): FakeAppend {
    const validation = validateBatch(bytes, { maxBytes: this.maxMessageBytes });
    if (!validation.ok) throw new CodedError(validation.code, validation.message);
    const { header } = validation;
    const duplicate = this.#checkSequence(header);
    if (duplicate !== undefined) return { baseOffset: duplicate, duplicate: true };
    if (expectedOffset !== undefined && expectedOffset !== this.end) {
      throw new CodedError("WRONG_EXPECTED_OFFSET", `the partition ends at ${this.end}`, {
        details: { actualOffset: this.end },
      });
    }
    const baseOffset = this.end;
    const stored = bytes.slice();
    patchBaseOffset(stored, 0, baseOffset);
    this.batches.push(stored);
    this.end += header.recordCount;
    if (header.producerId >= 0) this.#remember(header, baseOffset);
    return { baseOffset, duplicate: false };
  }

  /** Keeps the last record of each key, and tombstones only if asked to. */
  compact(tombstones: "keep" | "remove"): void {
    const seen = new Set<string>();
    for (const batch of this.batches.splice(0).toReversed()) {
      const left = new BatchFilter().filter(batch, (record, bytes) => {
        const key = bytes.subarray(record.keyStart, record.keyStart + record.keyLength).join();
        if (seen.has(key)) return false;
        seen.add(key);
        if (record.hasValue || tombstones === "keep") return true;
        this.tombstonesRemovedBelow = Math.max(this.tombstonesRemovedBelow, record.offset + 1);
        return false;
      });
      if (typeof left === "object") this.batches.unshift(left);
    }
    this.cleanOffset = this.end;
  }

  /** Whole batches that hold offsets from `offset` on. */
  read(offset: number): readonly Uint8Array[] {
    return this.batches.filter((batch) => {
      const { baseOffset, lastOffsetDelta } = readBatchHeader(batch, 0);
      return baseOffset + lastOffsetDelta >= offset;
    });
  }

  /** Offset of the first record at or after a time; the end when there is none. */
  offsetAt(timestampMs: number): number {
    for (const batch of this.batches) {
      for (const record of decodeBatch(batch)) {
        if (record.timestampMs >= timestampMs) return record.offset;
      }
    }
    return this.end;
  }

  #checkSequence(header: BatchHeader): number | undefined {
    const { producerId, baseSequence, recordCount } = header;
    if (producerId < 0) return undefined;
    const known = this.#producers.get(producerId) ?? [];
    const same = known.find((b) => b.sequence === baseSequence && b.count === recordCount);
    if (same !== undefined) return same.baseOffset;
    const last = known.at(-1);
    if (last !== undefined && last.sequence + last.count !== baseSequence) {
      const expected = last.sequence + last.count;
      const message = `sequence ${baseSequence}, and ${expected} is next`;
      throw new CodedError("OUT_OF_ORDER_SEQUENCE", message, { details: { expected } });
    }
    return undefined;
  }

  #remember(header: BatchHeader, baseOffset: number): void {
    const { producerId, baseSequence: sequence, recordCount: count } = header;
    const known = this.#producers.get(producerId) ?? [];
    known.push({ sequence, count, baseOffset });
    this.#producers.set(producerId, known.slice(-REMEMBERED_MAX));
  }
}

/** Sequence numbers and record counts of the stored batches. */
export function storedSequences(partition: FakePartition): readonly (readonly number[])[] {
  return partition.batches.map((batch) => [baseSequenceOf(batch, 0), recordCountOf(batch, 0)]);
}
