import type { CodedError, TimeRange } from "@stratalog/base";
import type { ConsumePush } from "@stratalog/protocol";
import { baseOffsetOf, endOffsetOf, JoinedBatches, totalBytesOf } from "@stratalog/record-batch";
import { type BatchCounter, FeedInbox } from "./core/feed-inbox.ts";
import type { BufferShare } from "./core/record-run.ts";
import type { FetchStream, FeedSubscription } from "./fetch-stream.ts";

/**
 * One partition that is being read. `Fetcher` subscribes to it on a stream to its leader, which
 * then sends batches in messages called pushes. Only `Fetcher` and its helpers change a feed,
 * except for `compactedTo`.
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
  /** End of the committed records, as last reported; −1 before that. */
  highWatermark: number;
  /** End of what a reader of committed records may read; −1 before the first push, and for others. */
  stableOffset: number;
  /** Since when the stable offset has been the same, with a transaction open there; monotonic. */
  stableSinceMs: number;
  /** The transaction that begins at the stable offset. */
  openTransaction: ConsumePush["openTransaction"];
  /** How many of the offsets that it has passed were aborted, at least. */
  abortedCount: number;
  readonly inbox: FeedInbox;
  /** Of the topic, as the latest subscription reports it. */
  partitionCount: number | undefined;
  logStartOffset: number;
  leaderEpoch: number;
  /** How far compaction has come at least, as last reported. */
  cleanOffset: number;
  /**
   * How far compaction had come when the reader began. A reader that resumes sets it to what it has
   * stored. Without that it begins now, and the first push at feature level 12 sets it.
   */
  compactedTo: number | undefined;
  /** Grows with every seek, pause and removal: batches of an earlier generation are dropped. */
  generation: number;
  /**
   * "unrouted": waits to be subscribed at its leader. "stopped": waits for a seek, because the
   * position is out of range, tombstones after it are gone, or the topic was recreated.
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
  /** The last failure since the last push. */
  lastError: CodedError | undefined;
  /** Earliest time of the next subscription, monotonic. */
  wakeAtMs: number;
  /** Time of the last push for it, monotonic. */
  lastPushMs: number;
}

const NO_BATCHES = new JoinedBatches(new Uint8Array());

/** A feed that is not subscribed yet. */
export function newFeed(
  topic: string,
  partition: number,
  offset: number,
  counter: BatchCounter,
): Feed {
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
    inbox: new FeedInbox({ topic, partition }, counter),
    partitionCount: undefined,
    logStartOffset: 0,
    leaderEpoch: 0,
    cleanOffset: 0,
    compactedTo: undefined,
    generation: 0,
    state: "unrouted",
    subscription: 0,
    brokerId: 0,
    stream: undefined,
    follower: undefined,
    followerFailures: 0,
    attempts: 0,
    lastError: undefined,
    wakeAtMs: 0,
    lastPushMs: 0,
  };
}

/** The request for a feed's current subscription. */
export function subscriptionOf(
  feed: Feed,
  rack: string | undefined,
  times?: TimeRange,
): FeedSubscription {
  const { subscription, topic, partition, position: offset, topicId } = feed;
  const readerChecks = !feed.isSuspect;
  return { subscription, topic, partition, offset, topicId, readerChecks, rack, times };
}

/** Takes the partition's state from a push, before the feed's position passes its batches. */
export function notePush(feed: Feed, push: ConsumePush): void {
  const isFromFollower = feed.follower !== undefined;
  if (isFromFollower && push.nextOffset > feed.position) feed.followerFailures = 0;
  // A follower may not have reached the end that the leader has reported.
  feed.highWatermark = Math.max(push.highWatermark, isFromFollower ? feed.highWatermark : 0);
  feed.logStartOffset = push.logStartOffset;
  feed.leaderEpoch = push.leaderEpoch;
  if (push.partitionCount > 0) feed.partitionCount = push.partitionCount;
}

/** Takes from a push how far compaction has come. A feed that has read nothing begins there. */
export function noteCompaction(feed: Feed, push: ConsumePush): void {
  feed.cleanOffset = push.agreedCleanOffset ?? push.tombstonesRemovedBelow;
  if (feed.compactedTo === undefined) feed.compactedTo = push.agreedCleanOffset;
  else if (feed.position === 0) feed.compactedTo = Math.max(feed.compactedTo, feed.cleanOffset);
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
export function abortedBefore(
  end: number,
  push: Pick<ConsumePush, "nextOffset" | "abortedCount">,
  fetched: readonly JoinedBatches[],
): number {
  let holesBeyond = Math.max(0, push.nextOffset - end);
  for (const { bytes, intactBytes } of holesBeyond > 0 ? fetched : []) {
    for (let at = 0; at < intactBytes; at += totalBytesOf(bytes, at)) {
      holesBeyond -= Math.max(0, endOffsetOf(bytes, at) - Math.max(end, baseOffsetOf(bytes, at)));
    }
  }
  return Math.max(0, push.abortedCount - holesBeyond);
}

/** True at a feed's first damaged push, which must be fetched again. */
export function becomesSuspect(feed: Feed, fetched: readonly JoinedBatches[]): boolean {
  if (feed.isSuspect) return false;
  feed.isSuspect = fetched.some(({ isDamaged }) => isDamaged);
  return feed.isSuspect;
}

/** Moves a feed past a push, and adds its batches to the inbox, then the hole after them. */
export function takePush(
  feed: Feed,
  fetched: readonly JoinedBatches[],
  { nextOffset, share }: { readonly nextOffset: number; readonly share: BufferShare },
): void {
  const add = (batches: JoinedBatches, endOffset: number): void => {
    const { position: from, lastPushMs: arrivedMs } = feed;
    feed.position = Math.max(from, endOffset);
    feed.inbox.add({ batches, from, end: feed.position, share, arrivedMs, next: undefined });
  };
  for (const batches of fetched) add(batches, batches.endOffset);
  if (nextOffset > feed.position) add(NO_BATCHES, nextOffset);
}

/** Whether the broker sends nothing more for a feed until its reader frees some of the buffer. */
export function lacksRoom({ state, stream, subscription }: Feed): boolean {
  return state === "subscribed" && stream?.buffer.isFull(subscription) === true;
}
