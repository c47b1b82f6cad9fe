import type { ConsumePartition, ConsumePush, Input } from "@stratalog/protocol";
import { baseOffsetOf, endOffsetOf, validateBatch } from "@stratalog/record-batch";
import type { FetchStream } from "./fetch-stream.ts";

/**
 * One partition that is being read. `Fetcher` subscribes to it on a stream to its leader, which
 * then sends batches in messages called pushes. Only `Fetcher` and its parts change a feed.
 */
export interface Feed {
  readonly topic: string;
  readonly partition: number;
  /** Id of the topic at the last subscription; a recreated topic has another one. */
  topicId: string | undefined;
  /** Whether a broker has answered for that id, so that the position belongs to that topic. */
  isConfirmed: boolean;
  /**
   * Whether a batch of it has arrived damaged. Until then only the client verifies batches, as they
   * arrive. From then on the broker does too, and so learns of damage on its disk.
   */
  isSuspect: boolean;
  /** Offset at which the next push begins. */
  position: number;
  /** End of the committed records at the last push; −1 before the first. */
  highWatermark: number;
  /** End of what a reader of committed records may read; −1 before the first push, and for others. */
  stableOffset: number;
  /** Since when the stable offset has been the same, with a transaction open there; monotonic. */
  stableSinceMs: number;
  /** The transaction that begins at the stable offset. */
  openTransaction: ConsumePush["openTransaction"];
  /** How many of the offsets that it has passed were aborted, at least. */
  abortedCount: number;
  /** Its newest hole, until that is taken from the queue. */
  lastHole: FetchedBatch | undefined;
  /** Of the topic, as the latest subscription reports it. Brokers before 0.5.0 do not. */
  partitionCount: number | undefined;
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
  /** The follower that the leader has named, until the subscription there ends. */
  follower: number | undefined;
  /** How often the feed has left a follower since one last sent it records. */
  followerFailures: number;
  /** Failures since the last push or seek; the backoff grows with them. */
  attempts: number;
  /** Earliest time of the next subscription, monotonic. */
  wakeAtMs: number;
  /** Time of the last push for it, monotonic. */
  lastPushMs: number;
}

const NO_BYTES = new Uint8Array();

/** A feed that is not subscribed yet. */
export function newFeed(topic: string, partition: number, offset: number): Feed {
  return {
    topic,
    partition,
    topicId: undefined,
    isConfirmed: false,
    isSuspect: false,
    position: offset,
    highWatermark: -1,
    stableOffset: -1,
    stableSinceMs: 0,
    openTransaction: null,
    abortedCount: 0,
    lastHole: undefined,
    partitionCount: undefined,
    logStartOffset: 0,
    leaderEpoch: 0,
    missedTombstonesBelow: 0,
    generation: 0,
    state: "unrouted",
    subscription: 0,
    brokerId: 0,
    stream: undefined,
    follower: undefined,
    followerFailures: 0,
    attempts: 0,
    wakeAtMs: 0,
    lastPushMs: 0,
  };
}

/** The request for a feed's current subscription. */
export function subscriptionOf(feed: Feed, rack: string | undefined): Input<ConsumePartition> {
  const { subscription, topic, partition, position: offset, topicId } = feed;
  return { subscription, topic, partition, offset, topicId, readerChecks: !feed.isSuspect, rack };
}

/** Takes the partition's facts from a push, before the feed's position passes its batches. */
export function notePush(feed: Feed, push: ConsumePush): void {
  const isFromFollower = feed.follower !== undefined;
  if (isFromFollower && push.nextOffset > feed.position) feed.followerFailures = 0;
  // A follower may not have reached the end that the leader has reported.
  feed.highWatermark = Math.max(push.highWatermark, isFromFollower ? feed.highWatermark : 0);
  feed.logStartOffset = push.logStartOffset;
  feed.leaderEpoch = push.leaderEpoch;
  if (push.partitionCount > 0) feed.partitionCount = push.partitionCount;
  if (push.tombstonesRemovedBelow > Math.max(feed.position, feed.missedTombstonesBelow)) {
    feed.missedTombstonesBelow = push.tombstonesRemovedBelow;
  }
}

/** Takes from a push how far a reader of committed records may read, and what holds it there. */
export function noteHolder(feed: Feed, push: ConsumePush): void {
  const stableOffset = push.stableOffset ?? push.highWatermark;
  const isSame = stableOffset === feed.stableOffset && feed.openTransaction !== null;
  // The leader's report is at least as new then, and only it has the transaction's name.
  if (feed.follower !== undefined && (isSame || stableOffset < feed.stableOffset)) return;
  if (!isSame) feed.stableSinceMs = feed.lastPushMs;
  feed.stableOffset = stableOffset;
  feed.openTransaction = push.openTransaction ?? null;
}

/**
 * How many aborted offsets of a push lie before `end`, at least: the broker does not say which of
 * its holes they are.
 */
export function abortedBefore(end: number, push: ConsumePush): number {
  let holesBeyond = Math.max(0, push.nextOffset - end);
  for (const bytes of holesBeyond > 0 ? push.batches : []) {
    holesBeyond -= Math.max(0, endOffsetOf(bytes, 0) - Math.max(end, baseOffsetOf(bytes, 0)));
  }
  return Math.max(0, push.abortedCount - holesBeyond);
}

/** A fetched batch, or a hole, with the feed's generation at that time. */
export interface FetchedBatch {
  readonly feed: Feed;
  readonly generation: number;
  readonly bytes: Uint8Array;
  /** False when `checkFetched` is still to be called. */
  readonly isChecked?: boolean;
  /** First offset to read. */
  readonly from: number;
  /** For offsets without records, at the end of a push: where they end. `bytes` is empty then. */
  holeEnd?: number;
  readonly stream: FetchStream;
  /** What the batch uses of the stream's credit: the bytes that the broker may send ahead. */
  readonly creditBytes: number;
}

const FETCHED_RULES = {
  maxBytes: Number.MAX_SAFE_INTEGER,
  controlBatches: "accept",
  sparseBatches: "accept",
} as const;

/** Verifies a batch's header and checksum. */
export function checkFetched(bytes: Uint8Array): ReturnType<typeof validateBatch> {
  return validateBatch(bytes, FETCHED_RULES);
}

/** Verifies a push. True for a feed's first damaged one, which must be fetched again. */
export function becomesSuspect(feed: Feed, { batches }: ConsumePush): boolean {
  if (feed.isSuspect) return false;
  feed.isSuspect = !batches.every((bytes) => checkFetched(bytes).ok);
  return feed.isSuspect;
}

/** Moves a feed past a push, and adds its batches to `queue`, then the hole after them. */
export function takePush(
  feed: Feed,
  push: ConsumePush,
  { stream, queue }: { readonly stream: FetchStream; readonly queue: FetchedBatch[] },
): void {
  const { generation } = feed;
  const isChecked = !feed.isSuspect;
  for (const bytes of push.batches) {
    const from = feed.position;
    queue.push({ feed, generation, bytes, isChecked, from, stream, creditBytes: bytes.length });
    if (bytes.length > 0) feed.position = Math.max(from, endOffsetOf(bytes, 0));
  }
  const { position: from } = feed;
  const { nextOffset: holeEnd } = push;
  if (holeEnd <= from) return;
  feed.position = holeEnd;
  // Holes take no credit, so a reader that stands still must not collect one for each push.
  const { lastHole } = feed;
  if (lastHole?.generation === generation && lastHole.holeEnd === from) {
    lastHole.holeEnd = holeEnd;
    return;
  }
  feed.lastHole = { feed, generation, bytes: NO_BYTES, from, holeEnd, stream, creditBytes: 0 };
  queue.push(feed.lastHole);
}

/** False when the feed had a seek, pause or removal after the batch was fetched. */
export function isCurrent(batch: FetchedBatch): boolean {
  return batch.generation === batch.feed.generation;
}
