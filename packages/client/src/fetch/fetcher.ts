import type { CodedError, TimeRange } from "@stratalog/base";
import { type ConsumePush, fromWireError } from "@stratalog/protocol";
import { JoinedBatches } from "@stratalog/record-batch";
import { asBuffer } from "../runtime/as-buffer.ts";
import { backoffMs, LEADER_BACKOFF, waitAfter } from "../connection/core/backoff.ts";
import type { Cluster } from "../connection/cluster.ts";
import type { Scope } from "../runtime/scope.ts";
import { BacklogWatch } from "./backlog-watch.ts";
import { batchesInBlocks } from "./batches-in-blocks.ts";
import type { Share, Sharing } from "./core/fetch-buffer.ts";
import { missedTombstones, missesTombstones } from "./core/missed-tombstones.ts";
import { FetchStream } from "./fetch-stream.ts";
import {
  abortedBefore,
  becomesSuspect,
  type Feed,
  newFeed,
  noteCompaction,
  noteHolder,
  notePush,
  subscriptionOf,
  takePush,
} from "./feed.ts";
import { topicRecreated, interrupted, permanentFailure, unaskedBlocks } from "./fetch-errors.ts";
import { FollowerRoutes } from "./follower-routes.ts";
import { withHold } from "./held-up-feeds.ts";
import { SilenceWatch } from "./silence-watch.ts";
import { paceYoungCollections } from "./young-collections.ts";

/** Receives the fetcher's events. */
interface FetcherListener {
  /** A feed has got a push. Without one, a broker holds batches back for a quota. */
  onData(feed?: Feed): void;
  /**
   * The position is outside the partition, or compaction has removed tombstones after it. The feed
   * is idle until `seek` or `skip`.
   */
  onOutOfRange(feed: Feed, error: CodedError): void;
  /** The feed cannot continue. */
  onFailed(feed: Feed, error: CodedError): void;
}

/** How a fetcher reads. */
export interface FetcherOptions {
  readonly cluster: Cluster;
  readonly scope: Scope;
  /** Bytes buffered or in flight per broker. */
  readonly bufferBytes: number;
  readonly sharing: Sharing;
  readonly isUncommitted: boolean;
  /** Offset at which a partition's reading ends. */
  readonly endOf: (feed: Feed) => number;
  /** Lets brokers pass batches that have no record of these times. */
  readonly times?: TimeRange | undefined;
  readonly listener: FetcherListener;
}

/**
 * Reads partitions from their leaders into the inboxes of their feeds. A feed is the reading state
 * of one partition; it is "unrouted" until it is subscribed at the leader. A broker pushes only as
 * many bytes as it has credit for. A leader may pass a feed on to a follower in the client's rack.
 */
export class Fetcher {
  readonly #options: FetcherOptions;
  readonly #cluster: Cluster;
  readonly #scope: Scope;
  readonly #feeds = new Set<Feed>();
  readonly #bySubscription = new Map<number, Feed>();
  readonly #streams = new Map<number, FetchStream>();
  #sharing: Sharing;
  #lastSubscription = 0;
  #isScheduled = false;
  readonly #silence: SilenceWatch;
  readonly #backlogs: BacklogWatch | undefined;
  readonly #followers: FollowerRoutes | undefined;

  constructor(options: FetcherOptions) {
    this.#options = options;
    this.#cluster = options.cluster;
    this.#scope = options.scope;
    this.#sharing = options.sharing;
    const onRefreshed = (feeds: readonly Feed[]): void => this.#rerouteIfLeaderMoved(feeds);
    this.#silence = new SilenceWatch({ ...options, feeds: this.#feeds, onRefreshed });
    if (options.sharing === "paced") {
      this.#backlogs = new BacklogWatch({ ...options, feeds: this.#feeds, streams: this.#streams });
    }
    const { rack } = this.#cluster.options;
    if (rack !== undefined) {
      const reroute = (feed: Feed): void => this.#reroute(feed);
      this.#followers = new FollowerRoutes({ ...options, rack, feeds: this.#feeds, reroute });
    }
    const stopListening = this.#cluster.cache.onNewLeader((topic, partition) => {
      for (const feed of this.#feeds) {
        if (feed.state !== "unrouted" || feed.topic !== topic) continue;
        if (feed.partition !== partition) continue;
        feed.wakeAtMs = 0;
        this.#scheduleRoute();
      }
    });
    options.scope.onClose(() => {
      stopListening();
      this.#stop();
    });
  }

  get feedCount(): number {
    return this.#feeds.size;
  }

  /** Begins to read a partition at an offset. */
  add(topic: string, partition: number, offset: number): Feed {
    const feed = newFeed(topic, partition, offset, this.#cluster.telemetry);
    this.#start(feed);
    return feed;
  }

  remove(feed: Feed): void {
    this.#detach(feed);
    feed.state = "removed";
    this.#feeds.delete(feed);
  }

  /** Stops fetching a partition; batches that were fetched stay readable. */
  finish(feed: Feed): void {
    this.#unsubscribe(feed);
    feed.state = "removed";
    this.#feeds.delete(feed);
  }

  /** Continues at another offset and drops batches that were not read. */
  seek(feed: Feed, offset: number): void {
    // The caller has chosen the offset for the current topic, even if that was recreated.
    if (feed.state === "stopped") feed.isConfirmed = false;
    this.rewind(feed, offset);
  }

  /** Goes back to an earlier offset of the same topic. */
  rewind(feed: Feed, offset: number): void {
    const isPaused = feed.state === "paused";
    this.#detach(feed);
    feed.position = offset;
    feed.attempts = 0;
    feed.wakeAtMs = 0;
    if (isPaused) feed.state = "paused";
    else this.#scheduleRoute();
  }

  /** Drops a feed's inbox and fetches again from an offset, even if fetching had finished. */
  refetch(feed: Feed, offset: number): void {
    feed.inbox.clear();
    feed.position = offset;
    if (feed.state === "paused") return;
    this.#unsubscribe(feed);
    this.#start(feed);
  }

  /** Continues at a later offset; batches that were fetched before stay readable. */
  skip(feed: Feed, offset: number): void {
    feed.position = offset;
    feed.state = "unrouted";
    this.#scheduleRoute();
  }

  /** Stops fetching until `resume`, which continues at `offset`. */
  pause(feed: Feed, offset: number): void {
    this.#detach(feed);
    feed.position = offset;
    feed.state = "paused";
  }

  resume(feed: Feed): void {
    if (feed.state !== "paused") return;
    feed.state = "unrouted";
    this.#scheduleRoute();
  }

  /** From now on, no partition's unread batches keep another one from being fetched. */
  shareEvenly(): void {
    if (this.#sharing === "even") return;
    this.#sharing = "even";
    for (const [brokerId, stream] of this.#streams) this.#replaceStream(brokerId, stream);
  }

  /** The error of an aborted wait, with the open transaction that it waited for. */
  withHold(error: unknown): unknown {
    return withHold(error, this.#feeds);
  }

  #start(feed: Feed): void {
    this.#feeds.add(feed);
    this.#scheduleRoute();
    this.#silence.start();
    this.#backlogs?.start();
  }

  /** Ends a feed's subscription and makes its fetched batches outdated. */
  #detach(feed: Feed): void {
    feed.generation++;
    this.#unsubscribe(feed);
    feed.inbox.clear();
  }

  #unsubscribe(feed: Feed): void {
    if (feed.state === "subscribed") {
      this.#bySubscription.delete(feed.subscription);
      feed.stream?.unsubscribe(feed.subscription);
    }
    feed.state = "unrouted";
    feed.stream = feed.follower = undefined;
  }

  #reroute(feed: Feed, follower?: number): void {
    this.#unsubscribe(feed);
    feed.follower = follower;
    this.#scheduleRoute();
  }

  #scheduleRoute(): void {
    if (this.#isScheduled || this.#scope.isClosed) return;
    this.#isScheduled = true;
    this.#cluster.environment.timers.endOfTurn(() => this.#route());
  }

  /** Subscribes every unrouted feed at its leader or follower, one message per broker. */
  #route(): void {
    this.#isScheduled = false;
    if (this.#scope.isClosed) return;
    const nowMs = this.#nowMs();
    const groups = new Map<FetchStream, Feed[]>();
    const leaderless = new Set<string>();
    for (const feed of this.#feeds) {
      if (feed.state !== "unrouted" || feed.wakeAtMs > nowMs) continue;
      const { cache } = this.#cluster;
      const topicId = cache.topic(feed.topic)?.topicId;
      // A topic that is missing may be restored, and must not be taken for one with another id.
      const follower = topicId === undefined ? undefined : feed.follower;
      const brokerId = follower ?? cache.leader(feed.topic, feed.partition)?.brokerId;
      const stream = brokerId === undefined ? undefined : this.#stream(brokerId);
      if (brokerId === undefined || stream === undefined) {
        if (feed.follower !== undefined) this.#followers?.leave(feed);
        leaderless.add(feed.topic);
        continue;
      }
      if (feed.isConfirmed && feed.topicId !== topicId) {
        feed.state = "stopped";
        this.#options.listener.onOutOfRange(feed, topicRecreated(feed));
        continue;
      }
      feed.topicId = topicId;
      feed.partitionCount = undefined;
      feed.state = "subscribed";
      feed.lastPushMs = nowMs;
      feed.brokerId = brokerId;
      feed.stream = stream;
      feed.subscription = ++this.#lastSubscription;
      this.#bySubscription.set(feed.subscription, feed);
      groups.getOrInsert(stream, []).push(feed);
    }
    for (const [stream, feeds] of groups) {
      const { times } = this.#options;
      const wanted = feeds.map((feed) =>
        subscriptionOf(feed, this.#followers?.rackFor(feed), times),
      );
      stream.subscribe(wanted);
    }
    if (leaderless.size > 0) this.#findLeaders([...leaderless]);
  }

  #findLeaders(topics: readonly string[]): void {
    const refreshed = this.#cluster
      .refresh(topics, this.#scope.signal)
      .then(() => undefined, permanentFailure);
    void refreshed.then((failure) => {
      for (const feed of this.#feeds) {
        const error = failure ?? this.#cluster.cache.topicError(feed.topic);
        if (feed.state === "unrouted" && error !== undefined && !error.retriable) {
          this.#fail(feed, error);
        }
      }
      this.#wakeAfter(LEADER_BACKOFF.maxMs / 5);
    });
  }

  #wakeAfter(delayMs: number): void {
    if (this.#scope.isClosed) return;
    this.#cluster.environment.timers.after(delayMs, () => this.#scheduleRoute());
  }

  #stream(brokerId: number): FetchStream | undefined {
    const known = this.#streams.get(brokerId);
    if (known !== undefined) return known;
    const connection = this.#cluster.broker(brokerId);
    if (connection === undefined) return undefined;
    const { clientId } = this.#cluster.options;
    const options = { ...this.#options, sharing: this.#sharing, clientId };
    const stream: FetchStream = new FetchStream(connection, options, {
      onPush: (push) => this.#onPush(stream, push),
      onThrottled: () => this.#options.listener.onData(),
      onBetterRoute: () => this.#replaceStream(brokerId, stream),
      onEnd: (error) => this.#onStreamEnd(brokerId, stream, error),
    });
    this.#streams.set(brokerId, stream);
    return stream;
  }

  #onPush(stream: FetchStream, push: ConsumePush): void {
    const sizeBytes = push.batches.reduce((sum, { length }) => sum + length, push.plainBytes);
    paceYoungCollections(sizeBytes, stream.buffer, this.#nowMs());
    const share = stream.buffer.receive(push.subscription, sizeBytes);
    const subscribed = this.#bySubscription.get(push.subscription);
    const fetched = subscribed ? this.#batchesOf(subscribed, push, share) : [];
    if (subscribed !== undefined && becomesSuspect(subscribed, fetched)) this.#reroute(subscribed);
    const feed = this.#bySubscription.get(push.subscription);
    // The feed was moved or removed, or reads these batches again: only the credit is returned.
    if (feed === undefined) return share.release(sizeBytes);
    if (push.error !== null) {
      this.#bySubscription.delete(push.subscription);
      this.#onPushError(feed, fromWireError(push.error));
      return;
    }
    feed.isConfirmed = true;
    if (this.#stopsAtMissedTombstones(feed, push)) return share.release(sizeBytes);
    if (feed.attempts > 0) this.#cluster.trust(feed.brokerId);
    feed.attempts = 0;
    feed.lastError = undefined;
    feed.lastPushMs = this.#nowMs();
    notePush(feed, push);
    if (!this.#options.isUncommitted) noteHolder(feed, push);
    if (push.abortedCount > 0) {
      feed.abortedCount += abortedBefore(this.#options.endOf(feed), push, fetched);
    }
    takePush(feed, fetched, { nextOffset: push.nextOffset, share });
    if (push.readReplica > 0) {
      // The leader has ended the subscription, so it needs no message about that.
      this.#bySubscription.delete(push.subscription);
      feed.state = "unrouted";
      this.#reroute(feed, push.readReplica);
    }
    this.#options.listener.onData(feed);
  }

  /** Treats tombstones that were removed before the feed got them like deleted records. */
  #stopsAtMissedTombstones(feed: Feed, push: ConsumePush): boolean {
    noteCompaction(feed, push);
    const { position, compactedTo } = feed;
    const { tombstonesRemovedBelow } = push;
    if (tombstonesRemovedBelow <= position) return false;
    const unread = { position, end: this.#options.endOf(feed), compactedTo };
    if (!missesTombstones(unread, tombstonesRemovedBelow)) return false;
    this.#bySubscription.delete(feed.subscription);
    feed.stream?.unsubscribe(feed.subscription);
    this.#onPushError(feed, missedTombstones(feed, position, tombstonesRemovedBelow));
    return true;
  }

  /** If the blocks of a push cannot be opened, this ends the feed's subscription. */
  #batchesOf(feed: Feed, push: ConsumePush, share: Share): readonly JoinedBatches[] {
    const { batches, blocks } = push;
    if (blocks.length === 0) return batches.map((bytes) => new JoinedBatches(asBuffer(bytes)));
    if (!share.readsBlocks) {
      // Another subscription would meet the same blocks, and so on for ever.
      this.#fail(feed, unaskedBlocks(feed));
      return [];
    }
    const opened = batchesInBlocks(push);
    if (opened !== undefined) return opened;
    feed.isSuspect = true;
    this.#reroute(feed);
    return [];
  }

  #onPushError(feed: Feed, error: CodedError): void {
    feed.state = "unrouted";
    feed.stream = undefined;
    if (feed.follower !== undefined) {
      // Only the leader's errors count, because a follower's log or metadata may be behind.
      this.#cluster.cache.applyHint(feed.topic, feed.partition, error.details);
      return this.#followers?.leave(feed);
    }
    if (error.code === "OFFSET_OUT_OF_RANGE") {
      feed.state = "stopped";
      this.#options.listener.onOutOfRange(feed, error);
      return;
    }
    if (!error.retriable) {
      this.#fail(feed, error);
      return;
    }
    // An election ends by itself. A missing object of the archive waits for an operator.
    if (error.code === "STORAGE_DAMAGED") {
      this.#cluster.waits.note(`records of ${feed.topic}/${feed.partition}`, error.message);
    }
    this.#retry(feed, error);
  }

  #retry(feed: Feed, error: CodedError): void {
    const { cache, environment } = this.#cluster;
    const isNewLeader = cache.applyHint(feed.topic, feed.partition, error.details);
    if (!isNewLeader) {
      cache.forgetLeader(feed.topic, feed.partition, feed.brokerId);
      this.#cluster.refresh([feed.topic], this.#scope.signal).catch(() => {
        // The next attempt finds no leader and refreshes again.
      });
    }
    feed.attempts++;
    feed.lastError = error;
    const isFirstHint = isNewLeader && feed.attempts === 1;
    const ownMs = isFirstHint ? 0 : backoffMs(LEADER_BACKOFF, feed.attempts, environment.random);
    const waitMs = waitAfter(error, ownMs);
    feed.wakeAtMs = this.#nowMs() + waitMs;
    this.#wakeAfter(waitMs);
  }

  #fail(feed: Feed, error: CodedError): void {
    this.remove(feed);
    this.#options.listener.onFailed(feed, error);
  }

  /** The feeds keep what they have fetched, and continue on a new stream to the same broker. */
  #replaceStream(brokerId: number, stream: FetchStream): void {
    if (this.#streams.get(brokerId) !== stream) return;
    this.#streams.delete(brokerId);
    for (const feed of this.#bySubscription.values()) {
      if (feed.stream === stream) this.#reroute(feed, feed.follower);
    }
    stream.cancel();
  }

  #onStreamEnd(brokerId: number, stream: FetchStream, error: CodedError): void {
    if (this.#streams.get(brokerId) !== stream) return;
    this.#streams.delete(brokerId);
    if (this.#scope.isClosed) return;
    if (interrupted(error).retriable) this.#cluster.suspect(brokerId, error);
    for (const [subscription, feed] of this.#bySubscription) {
      if (feed.stream !== stream) continue;
      this.#bySubscription.delete(subscription);
      this.#onPushError(feed, interrupted(error));
    }
  }

  #rerouteIfLeaderMoved(feeds: readonly Feed[]): void {
    for (const feed of feeds) {
      if (feed.state !== "subscribed" || feed.follower !== undefined) continue;
      const leader = this.#cluster.cache.leader(feed.topic, feed.partition);
      if (leader?.brokerId === feed.brokerId && feed.stream?.hasAnswered === false) {
        this.#cluster.suspect(feed.brokerId, "silence");
      }
      if (leader !== undefined && leader.brokerId !== feed.brokerId) this.#reroute(feed);
    }
  }

  #nowMs(): number {
    return this.#cluster.environment.clock.monotonicMs();
  }

  #stop(): void {
    for (const stream of this.#streams.values()) stream.cancel();
    this.#streams.clear();
    this.#bySubscription.clear();
  }
}
