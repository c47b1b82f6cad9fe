import type { FeedInbox } from "./feed-inbox.ts";

/**
 * The longest time that a producer with default options holds a record: a minute for room in its
 * buffer, and two for lingering and retries. During a failover, a batch can collect records for
 * that long, or be stored behind another writer's later batch. Neither breaks time order, because
 * the delayed write was not acknowledged yet.
 */
export const WRITE_DELAY_MAX_MS = 180_000;
/** Clocks that differ by no more than this count as agreeing. */
const CLOCK_TOLERANCE_MS = 1_000;

/** What a watch needs to know of a partition. */
export interface WatchedFeed {
  readonly inbox: Pick<FeedInbox, "nextTimeMs" | "nextFirstTimeMs" | "nextOffset">;
}

/** A stored batch, by its base offset and its largest timestamp. */
export interface TimedBatch<Feed> {
  feed: Feed;
  offset: number;
  timeMs: number;
}

/** Timestamps that cannot be the times at which their records were written. */
export type Disorder<Feed> =
  /** `batch` is ahead of the reader's clock, and of the batch that follows it. */
  | { readonly kind: "ahead"; readonly batch: TimedBatch<Feed>; readonly next: TimedBatch<Feed> }
  /** `batch` is older than the batch before it, by more than a delayed write explains. */
  | { readonly kind: "back"; readonly batch: TimedBatch<Feed>; readonly previous: TimedBatch<Feed> }
  /** `batch` begins long before its largest timestamp, and before a batch that has passed it. */
  | {
      readonly kind: "span";
      readonly batch: TimedBatch<Feed>;
      readonly firstTimeMs: number;
      readonly passing: TimedBatch<Feed>;
    };

/**
 * Looks at the batches that a merge chooses, and finds at most one disorder for each partition.
 * It cannot find them all: a timestamp that is wrong by a minute looks like a delayed write.
 */
export class DisorderWatch<Feed extends WatchedFeed> {
  readonly #wallMs: () => number;
  /** The last batch of each partition. These objects are reused, so a batch allocates nothing. */
  readonly #lastBatches = new Map<Feed, TimedBatch<Feed>>();
  /** The one of them that was chosen last. */
  #previous: TimedBatch<Feed> | undefined;
  readonly #reported = new Set<Feed>();

  constructor(wallMs: () => number) {
    this.#wallMs = wallMs;
  }

  /** Call it with the chosen feed, before its batch is taken. */
  see(feed: Feed): Disorder<Feed> | undefined {
    const { nextOffset: offset, nextTimeMs: timeMs } = feed.inbox;
    let last = this.#lastBatches.get(feed);
    // A hole has no time. A batch can be chosen twice, or be fetched again.
    if (timeMs === -Infinity || (last !== undefined && offset <= last.offset)) return undefined;
    const disorder =
      this.#stepBack(last, feed, timeMs) ??
      this.#stepBack(this.#previous, feed, timeMs) ??
      this.#longSpan(feed, timeMs);
    if (last === undefined) this.#lastBatches.set(feed, (last = { feed, offset, timeMs }));
    last.offset = offset;
    last.timeMs = timeMs;
    this.#previous = last;
    if (disorder !== undefined) this.#reported.add(disorder.batch.feed);
    return disorder;
  }

  #stepBack(
    previous: TimedBatch<Feed> | undefined,
    feed: Feed,
    timeMs: number,
  ): Disorder<Feed> | undefined {
    if (previous === undefined || previous.timeMs - timeMs <= CLOCK_TOLERANCE_MS) return undefined;
    // No delay explains a timestamp in the future, so a small step is enough then.
    if (previous.timeMs > this.#wallMs() + CLOCK_TOLERANCE_MS) {
      if (this.#reported.has(previous.feed)) return undefined;
      return { kind: "ahead", batch: { ...previous }, next: nextBatchOf(feed) };
    }
    if (previous.timeMs - timeMs <= WRITE_DELAY_MAX_MS || this.#reported.has(feed))
      return undefined;
    return { kind: "back", batch: nextBatchOf(feed), previous: { ...previous } };
  }

  #longSpan(feed: Feed, timeMs: number): Disorder<Feed> | undefined {
    const firstTimeMs = feed.inbox.nextFirstTimeMs;
    if (timeMs - firstTimeMs <= WRITE_DELAY_MAX_MS || this.#reported.has(feed)) return undefined;
    for (const other of this.#lastBatches.values()) {
      if (other.feed === feed || other.timeMs <= firstTimeMs) continue;
      return { kind: "span", batch: nextBatchOf(feed), firstTimeMs, passing: { ...other } };
    }
    return undefined;
  }
}

function nextBatchOf<Feed extends WatchedFeed>(feed: Feed): TimedBatch<Feed> {
  return { feed, offset: feed.inbox.nextOffset, timeMs: feed.inbox.nextTimeMs };
}
