import { CodedError, deferred, type Deferred } from "@stratalog/base";
import {
  compressionTypeOf,
  endOffsetOf,
  isCodecLoaded,
  isControl,
  loadCodec,
  openBatch,
} from "@stratalog/record-batch";
import { type BatchExtent, batchExtent } from "./core/batch-extent.ts";
import { BatchReader } from "./core/batch-reader.ts";
import type { ConsumerSerdes } from "../core/consumed-record.ts";
import type { Cluster } from "../connection/cluster.ts";
import type { Scope } from "../runtime/scope.ts";
import { checkFetched, type Feed, type FetchedBatch, isCurrent } from "./feed.ts";
import { Fetcher } from "./fetcher.ts";

/** A fetched batch that is open for reading. */
export interface OpenedFeedBatch<Key, Value> extends BatchExtent {
  /** The fetcher's state of the batch's partition. */
  readonly feed: Feed;
  readonly reader: Pick<BatchReader<Key, Value>, "next">;
  /** A new reader that begins at an offset, for records that are read a second time. */
  readerFrom(offset: number): Pick<BatchReader<Key, Value>, "next">;
  /** False after a seek, pause or removal of its feed. */
  isCurrent(): boolean;
  /** Frees its share of the fetch buffer, so that the broker may send more. Must be called once. */
  release(): void;
}

/** How batches are read. */
export interface BatchQueueOptions<Key, Value> {
  readonly cluster: Cluster;
  readonly scope: Scope;
  /** Ends the streams to the brokers when it closes. Default: `scope`. */
  readonly fetching?: Scope;
  readonly bufferBytes: number;
  readonly serdes: ConsumerSerdes<Key, Value>;
  readonly isUncommitted: boolean;
  /** Offset at which a partition's reading ends. */
  readonly endOf: (feed: Feed) => number;
  readonly onOutOfRange: (feed: Feed, error: CodedError) => void;
  /** Called after each push from a broker. */
  readonly onData: () => void;
}

const NO_RECORDS = { next: () => undefined };

/** The fetched batches of all partitions, checked and decompressed, one after the other. */
export class BatchQueue<Key, Value> {
  readonly fetcher: Fetcher;
  readonly #options: BatchQueueOptions<Key, Value>;
  #wake: Deferred<void> | undefined;
  #failure: CodedError | undefined;
  readonly #stopped = new Map<Feed, CodedError>();

  constructor(options: BatchQueueOptions<Key, Value>) {
    this.#options = options;
    const { cluster, scope, bufferBytes, isUncommitted, endOf } = options;
    this.fetcher = new Fetcher({
      cluster,
      scope: options.fetching ?? scope,
      bufferBytes,
      isUncommitted,
      endOf,
      listener: {
        onData: () => {
          options.onData();
          this.wake();
        },
        onOutOfRange: (feed, error) => options.onOutOfRange(feed, error),
        onFailed: (_feed, error) => this.fail(error),
      },
    });
  }

  /** Resolves the promise of `changed`. */
  wake(): void {
    this.#wake?.resolve();
    this.#wake = undefined;
  }

  /** Makes `take` throw from now on. */
  fail(error: CodedError): void {
    this.#failure ??= error;
    this.wake();
  }

  /** Makes `take` throw for as long as the feed is stopped at an offset that cannot be read. */
  failAt(feed: Feed, error: CodedError): void {
    this.#stopped.set(feed, error);
    this.wake();
  }

  /** The next fetched batch; undefined for none. Throws a failure of the fetcher. */
  async take(): Promise<OpenedFeedBatch<Key, Value> | undefined> {
    for (;;) {
      this.#options.scope.check();
      if (this.#failure !== undefined) throw this.#failure;
      for (const [feed, error] of this.#stopped) {
        if (feed.state === "stopped") throw error;
        this.#stopped.delete(feed);
      }
      const fetched = this.fetcher.take();
      if (fetched === undefined) return undefined;
      const opened = await this.#open(fetched);
      if (opened !== undefined) return opened;
      this.fetcher.release(fetched);
    }
  }

  /** Resolves when there may be a new batch. */
  changed(): Promise<void> {
    this.#wake ??= deferred<void>();
    return this.#wake.promise;
  }

  /** Undefined when the batch has nothing to read, or became outdated while its codec loaded. */
  async #open(fetched: FetchedBatch): Promise<OpenedFeedBatch<Key, Value> | undefined> {
    const { feed, bytes, from, holeEnd } = fetched;
    if (holeEnd !== undefined) {
      // Offsets without records come as a batch with a `count` of 0, so that positions pass them.
      const hole = {
        feed,
        reader: NO_RECORDS,
        readerFrom: () => NO_RECORDS,
        from,
        end: holeEnd,
        count: 0,
      };
      return { ...hole, isCurrent: () => isCurrent(fetched), release: () => {} };
    }
    const validation = fetched.isChecked === true ? undefined : checkFetched(bytes);
    if (validation?.ok === false) throw damaged(feed, from, validation);
    const compression = compressionTypeOf(bytes, 0);
    if (compression !== undefined && !isCodecLoaded(compression)) {
      await loadCodec(compression);
      if (!isCurrent(fetched)) return undefined;
    }
    const to = this.#options.endOf(feed);
    const end = Math.min(to, endOffsetOf(bytes, 0));
    // Control batches have no records for applications; a batch may also end before the range.
    if (isControl(bytes, 0) || end <= from) return undefined;
    const opened = openBatch(bytes);
    if (!opened.ok) throw damaged(feed, from, opened);
    const extent = batchExtent(bytes, opened.cursor, { from, end });
    if (extent.count === 0) return undefined;
    this.#options.cluster.telemetry.fetched(feed, bytes.length, extent);
    const { topic, partition } = feed;
    const origin = { topic, partition, serdes: this.#options.serdes };
    return {
      feed,
      reader: new BatchReader(origin, opened.cursor, { from, to }),
      readerFrom: (offset) => {
        const again = openBatch(bytes);
        if (!again.ok) throw damaged(feed, offset, again);
        return new BatchReader(origin, again.cursor, { from: offset, to });
      },
      from: extent.from,
      end: extent.end,
      count: extent.count,
      isCurrent: () => isCurrent(fetched),
      release: () => this.fetcher.release(fetched),
    };
  }
}

function damaged(
  feed: Feed,
  offset: number,
  failure: { readonly code: CodedError["code"]; readonly message: string },
): CodedError {
  const { topic, partition } = feed;
  return new CodedError(
    failure.code,
    `a batch of ${topic}/${partition} after offset ${offset} cannot be read: ${failure.message}`,
    { details: { topic, partition, offset } },
  );
}
