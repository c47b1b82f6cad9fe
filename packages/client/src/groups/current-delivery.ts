import type { Clock } from "@stratalog/base";
import { BatchReading, type ReadableBatch } from "./core/batch-reading.ts";
import type { PartitionPosition } from "./core/positions.ts";
import { partitionName } from "../core/topic-partition.ts";
import type { PartitionReader } from "./partition-reader.ts";

type Reading = BatchReading<{ readonly position: number }>;

/**
 * The delivery is the record or batch that the application's `for await` loop was given last. It is
 * done when the loop requests the next one. That advances `position.passed`, the offset that may be
 * committed. A `key` is the name of a partition.
 */
export class CurrentDelivery implements PartitionReader {
  readonly #clock: Clock;
  #position: PartitionPosition | undefined;
  /** The delivery has the records before this offset. */
  #end = 0;
  /** Undefined when the delivery is a single record. */
  #reading: Reading | undefined;
  /** The loop's batch until it requests the next one. Unlike the delivery, it outlasts a seek. */
  #held:
    | { readonly position: PartitionPosition | undefined; readonly reading: Reading }
    | undefined;
  #isSuspended = false;
  #isInBody = false;
  /** True from the end of a loop, or of `Consumer.run`, until a loop requests a record. */
  #isLeft = false;
  #completedCount = 0;
  /** `#completedCount` when `busyMs` last saw progress, which was at `#seenMs`. */
  #seenCount = -1;
  #seenMs = 0;
  /** Resolves when the delivery is over, for callers that wait for that. */
  #cleared: PromiseWithResolvers<void> | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Position of its partition, which may be revoked meanwhile. */
  get position(): PartitionPosition | undefined {
    return this.#position;
  }

  /** How far the current batch was read; undefined when the delivery is no batch. */
  get reading(): Reading | undefined {
    return this.#reading;
  }

  /** Whether the loop was left, by `break` or an exception, before the delivery was done. */
  get isSuspended(): boolean {
    return this.#isSuspended;
  }

  /** True from a delivery until the loop requests the next one or is left, also after a commit. */
  get isInBody(): boolean {
    return this.#isInBody;
  }

  /** The offset after the records that were read. A batch of which none was read counts whole. */
  get readTo(): number {
    const reading = this.#reading;
    const isPartly = reading !== undefined && reading.to > reading.from;
    return isPartly ? Math.min(reading.to, this.#end) : this.#end;
  }

  /** Starts a delivery of the records before `end`. */
  begin(position: PartitionPosition, end: number): void {
    if (this.#position !== undefined) {
      throw new TypeError(
        "two loops are reading one consumer: use a single loop, or create a second consumer",
      );
    }
    this.#position = position;
    this.#end = end;
    this.#isInBody = true;
  }

  /**
   * Starts the reading of the current batch. A seek or a revocation ends the batch early; then only
   * the records that were read count as done.
   */
  read<Read extends { readonly position: number }>(batch: ReadableBatch<Read>): BatchReading<Read> {
    const reading: BatchReading<Read> = new BatchReading(batch, () => {
      if (this.#reading === reading) this.#endAt(reading.to);
    });
    this.#reading = reading;
    this.#held = { position: this.#position, reading };
    return reading;
  }

  /** Whether committing `offset` would skip records because the loop's batch has ended early. */
  skipsRecords(position: PartitionPosition, offset: number): boolean {
    const held = this.#held;
    // A seek moves `passed`, and skips the records before it on purpose.
    return (
      held?.position === position && offset > position.passed && held.reading.skipsRecords(offset)
    );
  }

  /** Marks the whole delivery as done, because the loop requests the next one. */
  complete(): void {
    this.#completedCount++;
    this.#isLeft = false;
    this.#isInBody = false;
    this.#held = undefined;
    const position = this.#position;
    if (position === undefined) return this.#wakeWaiters();
    if (this.#reading !== undefined) keepUntilSeek(this.#reading, position, this.#end);
    position.pass(this.#end);
    this.clear();
  }

  /**
   * Marks the records read so far as done, for `Consumer.pass` and `Consumer.commit`. A partly read
   * batch remains the delivery, because the loop may go on to read the rest.
   */
  completeRead(): void {
    const position = this.#position;
    if (position === undefined) return;
    this.#completedCount++;
    const reading = this.#reading;
    const hasUnread = reading !== undefined && reading.to < this.#end;
    position.pass(this.readTo);
    if (!hasUnread) this.clear();
  }

  /** The loop was left: the delivery is not done, but a revocation need not wait for it. */
  suspend(): void {
    this.#isLeft = true;
    this.#isInBody = false;
    this.#isSuspended = this.#position !== undefined;
    this.#wakeWaiters();
  }

  /** Drops the delivery without marking it as done, after a seek. */
  drop(key: string): void {
    if (this.#position !== undefined && partitionName(this.#position) === key) this.clear();
  }

  /** Resolves when no loop is processing records of these partitions. */
  drain(keys: ReadonlySet<string>): Promise<void> {
    return this.waitWhile(() => keys.has(this.#busyKey() ?? ""));
  }

  /** Asks `isBusy` again whenever a delivery or the loop's body ends. */
  async waitWhile(isBusy: () => boolean): Promise<void> {
    while (isBusy()) {
      this.#cleared ??= Promise.withResolvers<void>();
      await this.#cleared.promise;
    }
  }

  // A loop cannot be interrupted. It finishes its record, and marking a record of a lost partition
  // as done has no effect.
  lose(): void {}
  resume(): void {}

  /**
   * Ends the current batch after the records that were read; the fetcher delivers the others after
   * `resume`.
   */
  pause(key: string): void {
    const position = this.#position;
    if (position === undefined || this.#reading === undefined) return;
    if (partitionName(position) === key) this.#endAt(this.#reading.deliveredTo);
  }

  /** Counts the batch's records from `offset` on as not delivered. */
  #endAt(offset: number): void {
    this.#end = Math.min(this.#end, offset);
    this.#position?.takeBack(this.#end);
  }

  /** Resolves at once: it is only called while the loop requests a record and so processes none. */
  idle(): Promise<void> {
    return Promise.resolve();
  }

  /**
   * Milliseconds since the current delivery began, or since the loop was left. Accurate to the
   * interval between two calls.
   */
  busyMs(): number {
    const nowMs = this.#clock.monotonicMs();
    const isRequesting = this.#position === undefined && !this.#isLeft;
    if (isRequesting || this.#completedCount !== this.#seenCount) {
      // Reading the clock for each record would be slow, so a completion only raises a counter.
      this.#seenCount = this.#completedCount;
      this.#seenMs = nowMs;
    }
    return nowMs - this.#seenMs;
  }

  isBusyWith(key: string): boolean {
    return key === this.#busyKey();
  }

  #busyKey(): string | undefined {
    const position = this.#position;
    return position === undefined || this.#isSuspended ? undefined : partitionName(position);
  }

  /** Ends the delivery without marking it as done. */
  clear(): void {
    this.#position = undefined;
    this.#reading = undefined;
    this.#isSuspended = false;
    this.#wakeWaiters();
  }

  #wakeWaiters(): void {
    this.#cleared?.resolve();
    this.#cleared = undefined;
  }
}

/** A batch that is done may still be unread, so it loses only what a seek repeats. */
function keepUntilSeek(reading: Reading, position: PartitionPosition, end: number): void {
  let [seek, keptTo] = [position.lastSeek, end];
  reading.keepWhile((offset) => {
    for (; seek.next !== undefined; seek = seek.next) keptTo = Math.min(keptTo, seek.next.offset);
    return offset < keptTo;
  });
}
