import type { RecordOrigin } from "../core/consumed-record.ts";
import { BatchReader, rewoundTo } from "./core/batch-reader.ts";
import { type BatchExtent, type RecordRun, releaseRuns } from "./core/record-run.ts";
import type { Feed } from "./feed.ts";

type Reader<Key, Value> = Pick<BatchReader<Key, Value>, "next">;

/** Records that a reader has taken from a feed. A `count` of 0 stands for offsets without records. */
export class FeedBatch<Key, Value> implements BatchExtent {
  readonly feed: Feed;
  readonly reader: Reader<Key, Value>;
  readonly from: number;
  readonly end: number;
  readonly count: number;
  readonly #origin: RecordOrigin<Key, Value>;
  readonly #runs: RecordRun;
  readonly #generation: number;
  #isInUse = false;

  constructor(feed: Feed, origin: RecordOrigin<Key, Value>, runs: RecordRun) {
    let { end, count } = runs;
    for (let run = runs.next; run !== undefined; run = run.next) {
      end = run.end;
      count += run.count;
    }
    this.feed = feed;
    this.reader = new BatchReader(origin, runs);
    this.from = runs.from;
    this.end = end;
    this.count = count;
    this.#origin = origin;
    this.#runs = runs;
    this.#generation = feed.generation;
  }

  /** A new reader that begins at an offset, for records that are read a second time. */
  readerFrom(offset: number): Reader<Key, Value> {
    return new BatchReader(this.#origin, rewoundTo(offset, this.#runs));
  }

  /** False after a seek, pause or removal of its feed. */
  isCurrent(): boolean {
    return this.#generation === this.feed.generation;
  }

  /** Notes that handlers have all of its records, so the partition may fetch more meanwhile. */
  markInUse(): void {
    this.#isInUse = true;
    for (let run: RecordRun | undefined = this.#runs; run; run = run.next) {
      run.share.use(run.sizeBytes);
    }
  }

  /** Frees its part of the fetch buffer, so that the broker may send more. Must be called once. */
  release(): void {
    releaseRuns(this.#runs, this.#isInUse);
  }
}
