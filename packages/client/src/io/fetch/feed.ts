import type { ConsumePush } from "@stratalog/protocol";
import type { FetchStream } from "./fetch-stream.ts";

/**
 * One partition that is being read. `Fetcher` subscribes to it on a stream to its leader, which
 * then sends batches in messages called pushes. Only `Fetcher` changes a feed.
 */
export interface Feed {
  readonly topic: string;
  readonly partition: number;
  /** Id of the topic at the last subscription; a recreated topic has another one. */
  topicId: string | undefined;
  /** Whether a broker has answered for that id, so that the position belongs to that topic. */
  isConfirmed: boolean;
  /** Offset at which the next push begins. */
  position: number;
  /** End of the committed records at the last push; −1 before the first. */
  highWatermark: number;
  logStartOffset: number;
  leaderEpoch: number;
  /** Compaction may have removed tombstones below this offset before the feed reached them. */
  missedTombstonesBelow: number;
  /** Grows with every seek, pause and removal: batches of an earlier generation are dropped. */
  generation: number;
  /**
   * "unrouted": waits to be subscribed at its leader. "stopped": waits for a seek, because the
   * position is out of range or the topic was recreated.
   */
  state: "unrouted" | "subscribed" | "paused" | "stopped" | "removed";
  /** Number of the latest subscription, which went to the broker `brokerId`. */
  subscription: number;
  brokerId: number;
  stream: FetchStream | undefined;
  /** Failures since the last push or seek; the backoff grows with them. */
  attempts: number;
  /** Earliest time of the next subscription, monotonic. */
  wakeAtMs: number;
  /** Time of the last push for it, monotonic. */
  lastPushMs: number;
}

/** A feed that is not subscribed yet. */
export function newFeed(topic: string, partition: number, offset: number): Feed {
  return {
    topic,
    partition,
    topicId: undefined,
    isConfirmed: false,
    position: offset,
    highWatermark: -1,
    logStartOffset: 0,
    leaderEpoch: 0,
    missedTombstonesBelow: 0,
    generation: 0,
    state: "unrouted",
    subscription: 0,
    brokerId: 0,
    stream: undefined,
    attempts: 0,
    wakeAtMs: 0,
    lastPushMs: 0,
  };
}

/** Takes the partition's facts from a push, before the feed's position passes its batches. */
export function notePush(feed: Feed, push: ConsumePush): void {
  feed.highWatermark = push.highWatermark;
  feed.logStartOffset = push.logStartOffset;
  feed.leaderEpoch = push.leaderEpoch;
  if (push.tombstonesRemovedBelow > Math.max(feed.position, feed.missedTombstonesBelow)) {
    feed.missedTombstonesBelow = push.tombstonesRemovedBelow;
  }
}

/** A fetched batch, with the feed's generation at that time. */
export interface FetchedBatch {
  readonly feed: Feed;
  readonly generation: number;
  readonly bytes: Uint8Array;
  /** First offset to read. */
  readonly from: number;
  readonly stream: FetchStream;
  /** What the batch uses of the stream's credit: the bytes that the broker may send ahead. */
  readonly creditBytes: number;
}

/** False when the feed had a seek, pause or removal after the batch was fetched. */
export function isCurrent(batch: FetchedBatch): boolean {
  return batch.generation === batch.feed.generation;
}
