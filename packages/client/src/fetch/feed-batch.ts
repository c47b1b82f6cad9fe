import type { RecordOrigin } from "../core/consumed-record.ts";
import { bytesTransferred } from "../core/transferred-bytes.ts";
import { BatchReader, rewoundTo } from "./core/batch-reader.ts";
import { type BatchExtent, type RecordRun, releaseRuns } from "./core/record-run.ts";
import type { Feed } from "./feed.ts";
import type { TransferRecovery } from "./transfer-recovery.ts";

type Reader<Key, Value> = Pick<BatchReader<Key, Value>, "next">;

/** Records that a reader has taken from a feed. A `count` of 0 stands for offsets without records. */
export class FeedBatch<Key, Value> implements BatchExtent {
  readonly feed: Feed;
  readonly reader: Reader<Key, Value>;
  readonly from: number;
  /** Both shrink to the records that were read if a transfer takes the bytes of the others. */
  end: number;
  count: number;
  /** The memory of its decompressed records. */
  readonly unpackedBytes: number;
  readonly #reader: BatchReader<Key, Value>;
  readonly #origin: RecordOrigin<Key, Value>;
  readonly #runs: RecordRun;
  readonly #generation: number;
  readonly #recovery: TransferRecovery;
  /** Reused, so that lending a record by its offset allocates nothing. */
  #named: { offset: number } | undefined;
  #state: "taken" | "in use" | "released" = "taken";

  constructor(
    feed: Feed,
    origin: RecordOrigin<Key, Value>,
    runs: RecordRun,
    recovery: TransferRecovery,
  ) {
    let { end, count, unpackedBytes } = runs;
    for (let run = runs.next; run !== undefined; run = run.next) {
      end = run.end;
      count += run.count;
      unpackedBytes += run.unpackedBytes;
    }
    this.feed = feed;
    this.reader = this.#reader = new BatchReader(origin, runs, this.#onDetached);
    this.from = runs.from;
    this.end = end;
    this.count = count;
    this.unpackedBytes = unpackedBytes;
    this.#origin = origin;
    this.#runs = runs;
    this.#generation = feed.generation;
    this.#recovery = recovery;
  }

  /** Whether a transfer has taken the bytes of its first records. */
  get isDetached(): boolean {
    return this.#runs.cursor?.isDetached === true;
  }

  /**
   * Lets the record at `offset`, or by default the one that was read last, give views instead of
   * copies. The caller must hand out one record at a time, and allow the batch to end early.
   */
  lend(offset?: number): void {
    if (!this.#recovery.mayLend) return;
    if (offset === undefined) this.#origin.lent = this.#reader;
    else (this.#origin.lent = this.#named ??= { offset }).offset = offset;
  }

  /** Fetches the partition again from an offset, and so outdates this batch and all later ones. */
  refetchFrom(offset: number): void {
    this.feed.generation++;
    this.#recovery.refetch(this.feed, offset);
  }

  /** A new reader that begins at an offset, for records that are read a second time. */
  readerFrom(offset: number): Reader<Key, Value> {
    return new BatchReader(this.#origin, rewoundTo(offset, this.#runs), this.#onDetached);
  }

  /** A reader for a look at the records, which changes nothing. It ends early after a transfer. */
  preview(): Reader<Key, Value> {
    return new BatchReader(this.#origin, rewoundTo(this.from, this.#runs), () => {});
  }

  /** False after a seek, pause or removal of its feed. */
  isCurrent(): boolean {
    return this.#generation === this.feed.generation;
  }

  /** Notes that handlers have all of its records, so the partition may fetch more meanwhile. */
  markInUse(): void {
    this.#state = "in use";
    for (let run: RecordRun | undefined = this.#runs; run; run = run.next) {
      run.share.use(run.sizeBytes);
    }
  }

  /** Frees its part of the fetch buffer, so that the broker may send more. Must be called once. */
  release(): void {
    releaseRuns(this.#runs, this.#state === "in use");
    this.#state = "released";
    if (this.#origin.lent === this.#reader) this.#origin.lent = undefined;
  }

  readonly #onDetached = (readTo: number, readCount: number): void => {
    // The reader's position has passed such a batch, so the batch can no longer end early.
    if (this.#state === "released" || !this.isCurrent()) {
      throw bytesTransferred({ ...this.#origin, position: readTo });
    }
    this.end = readTo;
    this.count = readCount;
    this.refetchFrom(readTo);
  };
}
