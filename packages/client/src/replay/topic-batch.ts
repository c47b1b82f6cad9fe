import type { TimeRange } from "@stratalog/base";
import type { BatchSize } from "../fetch/core/batch-size.ts";
import type { BatchExtent } from "../fetch/core/record-run.ts";
import type { Feed } from "../fetch/feed.ts";
import type { FeedBatch } from "../fetch/feed-batch.ts";
import type { IndexedRecords } from "./indexed-replay.ts";

/** Records of one partition: fetched, or found by the key index. */
export interface TopicBatch<Key, Value>
  extends Pick<
    FeedBatch<Key, Value>,
    "reader" | "from" | "end" | "count" | "preview" | "lend" | "release"
  > {
  readonly feed: Pick<Feed, "topic" | "partition" | "highWatermark">;
}

export function hasTimeIn(
  { timestamp }: { readonly timestamp: number },
  times: TimeRange,
): boolean {
  return timestamp >= times.fromMs && timestamp < times.toMs;
}

/**
 * The extent of a batch's records in a range of time, or undefined if it has none. Counting them
 * costs a pass over the batch, so that happens on demand.
 */
export function extentWithin<Key, Value>(
  batch: TopicBatch<Key, Value>,
  times: TimeRange,
): BatchExtent | undefined {
  const reader = batch.preview();
  const nextOffset = (): number | undefined => {
    let record = reader.next();
    while (record !== undefined && !hasTimeIn(record, times)) record = reader.next();
    return record?.position;
  };
  const from = nextOffset();
  if (from === undefined) return undefined;
  const offsets = [from];
  return {
    from,
    get end() {
      return batch.end;
    },
    get count() {
      for (let offset; (offset = nextOffset()) !== undefined;) offsets.push(offset);
      // A transfer may have ended the batch early.
      return offsets.findLastIndex((offset) => offset < batch.end) + 1;
    },
  };
}

/** Cuts the pages that the key index finds into batches. */
export class IndexedBatches<Key, Value> {
  readonly #pages: AsyncIterator<IndexedRecords<Key, Value>, undefined>;
  #page: IndexedRecords<Key, Value> | undefined;
  #takenCount = 0;

  constructor(pages: AsyncIterator<IndexedRecords<Key, Value>, undefined>) {
    this.#pages = pages;
  }

  /** Undefined after the last page. */
  async next({ max, isExact }: BatchSize): Promise<TopicBatch<Key, Value> | undefined> {
    const page = this.#page ?? (await this.#pages.next()).value;
    if (page === undefined) return undefined;
    const start = this.#takenCount;
    const records = page.records.slice(start, isExact ? start + max : undefined);
    const hasMore = start + records.length < page.records.length;
    this.#page = hasMore ? page : undefined;
    this.#takenCount = hasMore ? start + records.length : 0;
    const end = hasMore ? (records.at(-1)?.position ?? 0) + 1 : page.end;
    const { topic, partition, end: highWatermark } = page.range;
    const readerOf = (rest = records.values()) => ({ next: () => rest.next().value });
    return {
      feed: { topic, partition, highWatermark },
      reader: readerOf(),
      preview: readerOf,
      from: records[0]?.position ?? end,
      end,
      count: records.length,
      // All records of a page exist at once, so each gives copies.
      lend: () => {},
      release: () => {},
    };
  }
}
