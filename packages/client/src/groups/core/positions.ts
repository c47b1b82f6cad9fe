import { assert } from "@stratalog/base";
import { partitionName, type TopicPartition } from "../../core/topic-partition.ts";

/**
 * How far a consumer is in one partition; every number is the offset of a next record. Invariant:
 * passed ≤ delivered. The committed offset follows `passed`, but is ahead of it after a seek back
 * and in the commit mode "before".
 */
export class PartitionPosition implements TopicPartition {
  readonly topic: string;
  readonly partition: number;
  /** Where reading began when the consumer got the partition. */
  readonly start: number;
  lastSeek: Seek = { offset: Infinity };
  /** Set when reading has skipped records or gone back, other than to repeat uncommitted ones. */
  wasSought: boolean;
  /** Set when such a move went back. */
  wasSoughtBack: boolean;
  /** Set while the committed offset needs other metadata, and so a commit even without a move. */
  hasOldMetadata = false;
  #delivered: number;
  #recordsEnd: number;
  #passed: number;
  #committed: number;

  constructor({ topic, partition }: TopicPartition, offset: number, committed: number) {
    this.topic = topic;
    this.partition = partition;
    this.start = offset;
    this.wasSought = committed >= 0 && offset !== committed;
    this.wasSoughtBack = offset < committed;
    this.#recordsEnd = offset;
    this.#delivered = offset;
    this.#passed = offset;
    this.#committed = committed;
  }

  /** Every record before it was delivered to the application. */
  get delivered(): number {
    return this.#delivered;
  }

  /** Like `delivered`, but it does not pass the holes behind the last record. */
  get recordsEnd(): number {
    return this.#recordsEnd;
  }

  /** Whether only offsets without records lie between a committed offset and `passed`. */
  get isBehindHole(): boolean {
    const from = this.#committed;
    return from >= 0 && this.#recordsEnd <= from && from < this.#passed;
  }

  /** Whether the application has got records that are not committed. */
  get hasUncommittedRecords(): boolean {
    return this.#recordsEnd > Math.max(this.start, this.#committed);
  }

  /** Every record before it is done, so that it may be committed. */
  get passed(): number {
    return this.#passed;
  }

  /** The group's committed offset; −1 while it is unknown. */
  get committed(): number {
    return this.#committed;
  }

  /** Notes that the record at `offset` was delivered. */
  deliver(offset: number): void {
    assert(offset >= this.#delivered, "an offset was delivered already");
    this.#delivered = offset + 1;
    this.#recordsEnd = offset + 1;
  }

  /** Notes that the records before `end` are done, and no others. */
  pass(end: number): void {
    assert(end <= this.#delivered, "records are done that were not delivered");
    this.#passed = end;
  }

  /** Notes that at least the offsets before `end` are done, or have no record any more. */
  passAtLeast(end: number): void {
    this.#passed = Math.max(this.#passed, end);
    this.#delivered = Math.max(this.#delivered, end);
  }

  /** Counts the records from `offset` on as neither delivered nor done. */
  takeBack(offset: number): void {
    this.#delivered = offset;
    this.#recordsEnd = Math.min(this.#recordsEnd, offset);
    this.#passed = Math.min(this.#passed, offset);
  }

  /** Continues at another offset. */
  moveTo(offset: number): void {
    if (offset !== this.#delivered) this.#recordsEnd = offset;
    this.#delivered = offset;
    this.#passed = offset;
  }

  markCommitted(offset: number): void {
    this.hasOldMetadata = false;
    this.#committed = offset;
  }
}

/** The positions of the partitions that a consumer has. */
export class Positions {
  readonly #positions = new Map<string, PartitionPosition>();

  /** Starts at `offset`; `committed` is the group's committed offset, −1 for none. */
  add(partition: TopicPartition, offset: number, committed: number): PartitionPosition {
    const position = new PartitionPosition(partition, offset, committed);
    this.#positions.set(partitionName(partition), position);
    return position;
  }

  get(partition: TopicPartition): PartitionPosition | undefined {
    return this.#positions.get(partitionName(partition));
  }

  remove(partition: TopicPartition): void {
    this.#positions.delete(partitionName(partition));
  }

  all(): readonly PartitionPosition[] {
    return [...this.#positions.values()];
  }

  /** The partitions whose passed offset, or its metadata, differs from the committed one. */
  uncommitted(): readonly PartitionPosition[] {
    return this.all().filter(
      ({ passed, committed, hasOldMetadata }) =>
        (passed !== committed || hasOldMetadata) && passed >= 0,
    );
  }
}

/** A seek of the application. It links to the next one, so a batch can find all that followed it. */
interface Seek {
  readonly offset: number;
  next?: Seek;
}
