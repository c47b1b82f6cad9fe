import type { FeedInbox } from "./feed-inbox.ts";

/** What a merge needs to know of a partition. */
export interface MergedFeed {
  readonly inbox: Pick<FeedInbox, "nextTimeMs" | "nextOffset">;
  /** The offset after everything that has arrived. */
  readonly position: number;
  readonly highWatermark: number;
}

interface Source<Feed> {
  readonly feed: Feed;
  /** Where reading ends. */
  readonly to: number;
  /** The time of the next batch. Infinity makes the merge look at the inbox again. */
  timeMs: number;
  /** The end that the leader confirmed in the last round, or else `to`. */
  end: number;
  /** The batches before this offset existed when that round began. */
  existedTo: number;
  /** The offset up to which the feed had arrived before it went back. */
  refetchedTo: number;
}

/**
 * Chooses the partition whose next stored batch has the lowest largest timestamp, or among equals
 * the one that was added first. Everything in or before a batch was stamped before the batch was
 * acknowledged, so it precedes every write that began in a later millisecond.
 *
 * A partition without a waiting batch may yet bring an earlier one. So a batch passes it only once
 * it has been read up to an end that its leader confirmed after that batch existed.
 */
export class FeedMerge<Feed extends MergedFeed> {
  /** What kept `next` from choosing: a feed's records, or a round. Undefined if no batch waits. */
  awaited: Feed | "ends" | undefined;
  readonly #sources: Source<Feed>[] = [];

  get feeds(): readonly Feed[] {
    return this.#sources.map(({ feed }) => feed);
  }

  get feedCount(): number {
    return this.#sources.length;
  }

  /** Either all feeds have a finite `to`, or none has. */
  add(feed: Feed, to: number): void {
    for (const source of this.#sources) source.existedTo = 0;
    const end = to < Infinity ? to : 0;
    this.#sources.push({ feed, to, timeMs: Infinity, end, existedTo: 0, refetchedTo: 0 });
  }

  /** Call it before a feed drops its inbox to fetch it again. No batch passes it until then. */
  awaitAgain(feed: Feed): void {
    for (const source of this.#sources) {
      if (source.feed !== feed) continue;
      source.timeMs = Infinity;
      source.refetchedTo = Math.max(source.refetchedTo, feed.position);
    }
  }

  /** The feed whose next batch may be taken. No other inbox may be taken from, or cleared. */
  next(): Feed | undefined {
    let first: Source<Feed> | undefined;
    let behind: Feed | undefined;
    let firstMs = Infinity;
    let isAnyQuiet = false;
    for (const source of this.#sources) {
      const { feed } = source;
      if (source.timeMs === Infinity) source.timeMs = feed.inbox.nextTimeMs;
      if (source.timeMs < firstMs) {
        first = source;
        firstMs = source.timeMs;
      } else if (source.timeMs === Infinity && feed.position < source.to) {
        isAnyQuiet = true;
        if (feed.position < Math.max(source.end, source.refetchedTo)) behind = feed;
      }
    }
    this.awaited = undefined;
    if (first === undefined) return undefined;
    if (isAnyQuiet && firstMs > -Infinity) {
      this.awaited = behind ?? (first.feed.inbox.nextOffset < first.existedTo ? undefined : "ends");
      if (this.awaited !== undefined) return undefined;
    }
    first.timeMs = Infinity;
    return first.feed;
  }

  /** Call it before you ask for the ends of `feeds`, and its result with the leaders' answers. */
  beginRound(): (ends: readonly number[]) => void {
    const existedTo = this.feeds.map((feed) => Math.max(feed.position, feed.highWatermark));
    return (ends) => {
      // The round says nothing about a feed that was added meanwhile.
      if (ends.length < this.#sources.length) return;
      for (const [at, source] of this.#sources.entries()) {
        source.end = ends[at] ?? 0;
        source.existedTo = existedTo[at] ?? 0;
      }
    };
  }
}
