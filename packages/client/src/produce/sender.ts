import { assert, CodedError, type Timer } from "@stratalog/base";
import { compressBatch } from "@stratalog/record-batch";
import { acksToWire } from "@stratalog/protocol";
import { isAccessError } from "../connection/core/access-errors.ts";
import { hasPartition, unknownPartition } from "../connection/core/metadata-cache.ts";
import type { Objections } from "./core/append-verdicts.ts";
import { RETRY_BACKOFF } from "../connection/core/backoff.ts";
import type { Cut, PartitionQueue } from "./core/partition-queue.ts";
import { givenUpError, isWaiting, type ProduceBatch, stampBatch } from "./core/produce-batch.ts";
import { travelsInRounds } from "./core/send-rounds.ts";
import type { Cluster } from "../connection/cluster.ts";
import type { Scope } from "../runtime/scope.ts";
import { type ScheduledSender, DispatchScheduler } from "./dispatch-scheduler.ts";
import { IdentitySource } from "./identity-source.ts";
import { LeaderSearch } from "./leader-search.ts";
import { oldestBatchFailure, overdueError, unansweredReason } from "./overdue.ts";
import {
  MESSAGE_BYTES,
  ProducerStream,
  type ProducerStreamListener,
  type SentBatch,
} from "./producer-stream.ts";
import type { ProducerSettings } from "./producer-options.ts";
import { QueueAlarms } from "./queue-alarms.ts";
import type { SenderListener } from "./sender-listener.ts";
import { StalledBatches } from "./stalled-batches.ts";

/** Interval of the check for old batches. */
const SWEEP_MS = 250;
/** Interval of the check while an answer is overdue. */
const STALLED_SWEEP_MS = 100;
/** Records for a deleted topic are given up after this time. */
const UNKNOWN_TOPIC_MS = 5_000;

/**
 * Sends the batches of the partition queues to their leaders, and retries failed ones. A queue has
 * one open batch, which still takes records, and a sequencer, which orders and numbers the closed
 * batches. An identity is a producer id with its epoch.
 */
export class Sender implements ScheduledSender {
  readonly identities: IdentitySource;
  readonly #cluster: Cluster;
  readonly #settings: ProducerSettings;
  readonly #scope: Scope;
  readonly #listener: SenderListener;
  /** Queues that may have something to send. */
  readonly #dirty: PartitionQueue[] = [];
  /** Queues with records, which `#sweep` checks for old batches. */
  readonly #busy = new Set<PartitionQueue>();
  readonly #scheduler: DispatchScheduler;
  readonly #alarms: QueueAlarms;
  readonly #search: LeaderSearch;
  readonly #stalled: StalledBatches;
  readonly #streams = new Map<number, ProducerStream>();
  readonly #streamListener: Omit<ProducerStreamListener, "onEnd">;
  /** Target size of messages; lowered when a broker reports a smaller limit. */
  #messageBytes = MESSAGE_BYTES;
  #isScheduled = false;
  #drainCount = 0;
  #sweepTimer: Timer | undefined;

  constructor(
    cluster: Cluster,
    options: {
      readonly settings: ProducerSettings;
      readonly scope: Scope;
      readonly listener: SenderListener;
    },
  ) {
    this.#cluster = cluster;
    this.#settings = options.settings;
    this.#scope = options.scope;
    this.#listener = options.listener;
    this.identities = new IdentitySource(cluster);
    this.#scheduler = DispatchScheduler.of(cluster);
    this.#alarms = new QueueAlarms(cluster.environment, (queue) => this.markDirty(queue));
    this.#search = new LeaderSearch(cluster, this.#alarms);
    this.#stalled = new StalledBatches(cluster, options.settings.deliveryTimeoutMs);
    this.#streamListener = {
      onStored: (sent, baseOffset) => this.#onStored(sent, baseOffset),
      onRefused: (sent, error, objections) => this.#onRefused(sent, error, objections),
      onUnanswered: (sent, error) => this.#onUnanswered(sent, error),
      onDrain: () => {
        for (const queue of this.#busy) this.markDirty(queue);
      },
    };
  }

  get obstacle(): CodedError | undefined {
    return oldestBatchFailure(this.#busy) ?? this.identities.failure ?? this.#cluster.outage;
  }

  /** Schedules a queue for dispatch at the end of this turn of the event loop. */
  markDirty(queue: PartitionQueue): void {
    if (queue.isDirty) return;
    queue.isDirty = true;
    this.#dirty.push(queue);
    this.#busy.add(queue);
    if (this.#isScheduled || this.#scope.isClosed) return;
    this.#isScheduled = true;
    this.#scheduler.schedule(this);
    this.#sweepTimer ??= this.#cluster.environment.timers.after(SWEEP_MS, () => this.#sweep());
  }

  /** Resolves when every current batch is stored or given up. Meanwhile batches do not linger. */
  async drain(): Promise<void> {
    const done = Promise.withResolvers<void>();
    let pendingCount = 0;
    const listener = (): void => {
      pendingCount--;
      if (pendingCount === 0) done.resolve();
    };
    for (const queue of this.#busy) pendingCount += queue.onSettled(listener);
    if (pendingCount === 0) return;
    this.#drainCount++;
    for (const queue of this.#busy) this.markDirty(queue);
    try {
      await done.promise;
    } finally {
      this.#drainCount--;
    }
  }

  /** Compresses a closed batch if configured; then it may be sent. */
  prepare(queue: PartitionQueue, batch: ProduceBatch): void {
    const { compression } = this.#settings;
    if (compression === "none") return;
    const { phase } = batch;
    batch.phase = "preparing";
    compressBatch(batch.bytes, compression).then(
      (bytes) => {
        if (bytes !== batch.bytes) this.#settings.buffers.giveBack(batch.bytes);
        batch.bytes = bytes;
        batch.phase = phase;
        this.markDirty(queue);
      },
      (error: unknown) => {
        batch.phase = "failed";
        this.#giveUp(queue, batch, CodedError.from(error));
      },
    );
  }

  /** Ends streams and timers until the next record, and gives up every batch with `error`. */
  stop(error: CodedError): void {
    this.#sweepTimer?.cancel();
    this.#sweepTimer = undefined;
    this.#search.stop();
    this.#alarms.stop();
    for (const stream of this.#streams.values()) stream.cancel();
    this.#streams.clear();
    for (const queue of this.#busy) {
      this.#scheduler.forget(queue);
      queue.closeAll();
      for (const batch of queue.sequencer.batches().slice()) {
        this.#listener.onGivenUp(queue, batch, givenUpError(batch, error));
      }
    }
    this.#busy.clear();
    // `markDirty` skips a dirty queue, so `drain` and the sweep would not see its next records.
    for (const queue of this.#dirty.splice(0)) queue.isDirty = false;
    this.#isScheduled = false;
  }

  #nowMs(): number {
    return this.#cluster.environment.clock.monotonicMs();
  }

  /** Sends what the dirty queues have. Only the scheduler calls this. */
  dispatch(): void {
    this.#isScheduled = false;
    this.#listener.onTurn();
    if (this.#scope.isClosed) return;
    const queues = this.#dirty.splice(0);
    for (const queue of queues) queue.isDirty = false;
    const nowMs = this.#nowMs();
    for (const { window } of this.#streams.values()) {
      for (const queue of window.next()) this.#dispatchQueue(queue, nowMs);
    }
    for (const queue of queues) this.#dispatchQueue(queue, nowMs);
    for (const stream of this.#streams.values()) stream.flush();
  }

  #dispatchQueue(queue: PartitionQueue, nowMs: number): void {
    const { sequencer } = queue;
    const { gate } = this.#settings;
    const known = this.#cluster.cache.topic(queue.topic);
    if (known !== undefined && !this.#listener.checkPlaces(known)) return;
    // The gate of a transaction must see whether the sequencer needs a new identity.
    sequencer.settle();
    if (gate !== undefined && !queue.isEmpty && !gate(queue, this)) return;
    if (this.#mayClose(queue, nowMs)) this.#closeOpen(queue);
    else if (queue.isHeldUp(nowMs)) this.#settings.moveOn(queue);
    if (queue.isEmpty) {
      if (!queue.isDirty) this.#busy.delete(queue);
      return;
    }
    // The broker itself refuses a number that an earlier transaction has used.
    if (known !== undefined && sequencer.follow(known.topicId) && gate === undefined) {
      this.identities.onTopic(queue, known.topicId);
    }
    if (sequencer.needsIdentity) {
      this.#requestIdentity(queue);
      return;
    }
    if (nowMs < sequencer.retryAtMs) return;
    const leader = this.#cluster.cache.leader(queue.topic, queue.partition);
    const stream = leader === undefined ? undefined : this.#stream(leader.brokerId);
    if (leader === undefined || stream === undefined) {
      this.#search.findLeader(queue, (error) => this.#onBlocked(queue, error));
      return;
    }
    queue.noteThrottle(stream.throttledUntilMs, nowMs);
    if (nowMs < stream.throttledUntilMs) {
      this.#cluster.waits.note("quota", "the user's quota is throttling this producer");
      this.#alarms.wakeAfter(queue, stream.throttledUntilMs - nowMs);
      return;
    }
    while (!stream.isCongested) {
      const batch = sequencer.nextToSend(nowMs);
      if (batch === undefined) return;
      const cut = known && queue.dropOutdated?.(batch, known.origin);
      if (cut !== undefined) return this.#onCut(queue, batch, cut);
      this.#send({ queue, batch, brokerId: leader.brokerId }, stream);
    }
    // The stream's `onDrain` schedules every queue with records.
  }

  /**
   * Whether the open batch may leave before it is full. The sequencer must allow that. So must the
   * round, `lingerMs` and the window, unless `drain` waits.
   */
  #mayClose(queue: PartitionQueue, nowMs: number): boolean {
    const { open } = queue;
    if (open === undefined) return false;
    const leader = this.#cluster.cache.leader(queue.topic, queue.partition);
    const stream = leader && this.#streams.get(leader.brokerId);
    const roundTripMs = stream?.roundTrip.ms ?? 0;
    const dueMs = queue.partialDueMs(stream?.window.isQuiet === true ? roundTripMs : 0);
    if (dueMs === undefined) return false;
    if (this.#drainCount > 0) return true;
    const isInRounds = travelsInRounds(open.sizeBytes, roundTripMs);
    if (isInRounds && this.#scheduler.hold(queue, this)) return false;
    if (queue.isOverdue) return true;
    const remainingMs = Math.max(dueMs, open.createdMs + this.#settings.lingerMs) - nowMs;
    if (remainingMs > 0) this.#alarms.wakeAfter(queue, remainingMs);
    return remainingMs <= 0 && stream?.window.admit(queue, open.sizeBytes) !== false;
  }

  #closeOpen(queue: PartitionQueue): void {
    const batch = queue.closeOpen();
    if (batch === undefined) return;
    this.prepare(queue, batch);
    this.#settings.moveOn(queue);
  }

  #send(sent: SentBatch, stream: ProducerStream): void {
    const { queue, batch } = sent;
    const { identity } = queue.sequencer;
    if (identity !== undefined) stampBatch(batch, identity);
    const known = this.#cluster.cache.topic(queue.topic);
    batch.origin = known?.origin;
    if (travelsInRounds(batch.bufferedBytes, stream.roundTrip.ms)) this.#scheduler.onSent(queue);
    stream.push(sent, {
      topic: queue.topic,
      partition: queue.partition,
      acks: acksToWire(this.#settings.acks),
      timeoutMs: this.#stalled.timeoutMsOf(sent),
      topicId: known?.topicId,
    });
  }

  #stream(brokerId: number): ProducerStream | undefined {
    const known = this.#streams.get(brokerId);
    if (known !== undefined) return known;
    const connection = this.#cluster.broker(brokerId);
    if (connection === undefined) return undefined;
    const onEnd = (error: CodedError): void => {
      if (this.#streams.get(brokerId) === stream) this.#streams.delete(brokerId);
      this.#cluster.suspect(brokerId);
      // Queues may be waiting behind the window of this stream.
      this.#streamListener.onDrain();
      const { limitBytes } = error.details;
      // A quarter leaves room for the topics and partitions of the batches.
      if (typeof limitBytes === "number") {
        this.#messageBytes = Math.min(this.#messageBytes, limitBytes / 4);
      }
    };
    const stream = new ProducerStream(connection, {
      clock: this.#cluster.environment.clock,
      messageBytes: this.#messageBytes,
      listener: { ...this.#streamListener, onEnd },
    });
    this.#streams.set(brokerId, stream);
    return stream;
  }

  #onStored({ queue, batch, brokerId }: SentBatch, baseOffset: number): void {
    this.#scheduler.onAnswer(queue);
    this.#cluster.trust(brokerId);
    this.#cluster.telemetry.stored(queue, batch, { baseOffset, nowMs: this.#nowMs() });
    queue.sequencer.onStored(batch);
    this.#search.end(queue);
    this.#listener.onStored(queue, batch, baseOffset);
    this.markDirty(queue);
  }

  #onRefused(sent: SentBatch, error: CodedError, objections: Objections | undefined): void {
    const { queue, batch } = sent;
    this.#scheduler.onAnswer(queue);
    const cut = objections && queue.dropRefused(batch, objections);
    if (cut !== undefined) return this.#onCut(queue, batch, cut);
    switch (queue.sequencer.onRefused(batch, error)) {
      case "give-up":
        this.#reportGivenUp(queue, batch, batch.lastError ?? error);
        // Appends differ in the permissions that they need.
        if (isAccessError(error) && batch.appends === undefined) this.#onBlocked(queue, error);
        break;
      case "split":
        this.#replace(queue, batch, queue.split(batch));
        break;
      // Refused only because an earlier batch failed: it is sent again after that one.
      case "follow":
        this.markDirty(queue);
        break;
      case "retry": {
        const isGone = error.code === "UNKNOWN_TOPIC_OR_PARTITION";
        const isOld = queue.ageMs(batch, this.#nowMs()) > UNKNOWN_TOPIC_MS;
        if (isGone && isOld) this.#giveUp(queue, batch, error);
        else this.#search.handleFailure(sent, error);
      }
    }
  }

  #onCut(queue: PartitionQueue, batch: ProduceBatch, cut: Cut): void {
    this.#replace(queue, batch, cut.rest);
    this.#listener.onCut(queue, batch, cut);
  }

  #replace(queue: PartitionQueue, batch: ProduceBatch, parts: readonly ProduceBatch[]): void {
    this.#listener.onSplit(batch, parts);
    for (const part of parts) this.prepare(queue, part);
    this.markDirty(queue);
  }

  #onUnanswered(sent: SentBatch, failure: CodedError): void {
    this.#scheduler.onAnswer(sent.queue);
    const { deliveryTimeoutMs } = this.#settings;
    const error = unansweredReason(sent, failure, { nowMs: this.#nowMs(), deliveryTimeoutMs });
    sent.queue.sequencer.onUnanswered(sent.batch, error);
    if (isAccessError(error)) {
      // Each batch knows whether it may be stored; the stream's doubt is not that of unsent ones.
      this.#onBlocked(
        sent.queue,
        new CodedError(error.code, error.message, { details: error.details }),
      );
      return;
    }
    this.#cluster.suspect(sent.brokerId, error);
    this.#search.handleFailure(sent, error);
  }

  #requestIdentity(queue: PartitionQueue): void {
    this.identities.provide(queue, (failure) => {
      if (failure === undefined) return this.markDirty(queue);
      this.#onBlocked(queue, failure);
      this.#alarms.wakeAfter(queue, RETRY_BACKOFF.firstMs);
    });
  }

  /** Gives up old batches, and refreshes leaders that do not answer. */
  #sweep(): void {
    this.#sweepTimer = undefined;
    if (this.#scope.isClosed) return;
    const nowMs = this.#nowMs();
    const { deliveryTimeoutMs } = this.#settings;
    const stalledTopics = this.#stalled.check(this.#streams, nowMs);
    for (const { window } of this.#streams.values()) window.reopen();
    for (const topic of stalledTopics) this.#search.refresh(topic);
    for (const queue of this.#busy) {
      if (queue.open !== undefined && queue.sequencer.needsIdentity) this.#closeOpen(queue);
      const isGone = this.#checkGone(queue);
      const limitMs = isGone ? Math.min(UNKNOWN_TOPIC_MS, deliveryTimeoutMs) : deliveryTimeoutMs;
      while (queue.open?.appends && queue.ageMs(queue.open, nowMs) >= limitMs) queue.closeOpen();
      for (const batch of queue.sequencer.batches().slice()) {
        if (isWaiting(batch) && queue.ageMs(batch, nowMs) >= limitMs) {
          if (queue.sequencer.needsIdentity) batch.lastError ??= this.identities.failure;
          this.#giveUp(queue, batch, overdueError(queue, batch, limitMs));
        }
      }
      this.markDirty(queue);
    }
    if (this.#busy.size > 0) {
      const pauseMs = stalledTopics.size > 0 ? STALLED_SWEEP_MS : SWEEP_MS;
      this.#sweepTimer ??= this.#cluster.environment.timers.after(pauseMs, () => this.#sweep());
    }
  }

  /** Whether a queue's topic was deleted, or created again without the queue's partition. */
  #checkGone(queue: PartitionQueue): boolean {
    const { cache } = this.#cluster;
    if (cache.topicError(queue.topic)?.code === "UNKNOWN_TOPIC_OR_PARTITION") return true;
    const known = cache.topic(queue.topic);
    if (known === undefined || hasPartition(known, queue.partition)) return false;
    this.#onBlocked(queue, unknownPartition(known, queue.partition));
    return true;
  }

  /** Notes why a queue cannot send. If access is refused, its waiting batches fail at once. */
  #onBlocked(queue: PartitionQueue, thrown: unknown): void {
    const error = CodedError.from(thrown);
    for (const batch of queue.sequencer.batches()) batch.lastError = error;
    if (!isAccessError(error) || this.#scope.isClosed) return;
    queue.closeAll();
    for (const batch of queue.sequencer.batches().filter(isWaiting))
      this.#giveUp(queue, batch, error);
  }

  #giveUp(queue: PartitionQueue, batch: ProduceBatch, error: CodedError): void {
    assert(batch.phase !== "sent", "a batch on its way is not given up");
    queue.sequencer.giveUp(batch);
    this.#reportGivenUp(queue, batch, error);
  }

  /** Reports a batch that its sequencer has given up. */
  #reportGivenUp(queue: PartitionQueue, batch: ProduceBatch, reason: CodedError): void {
    const error = givenUpError(batch, reason);
    this.#cluster.telemetry.givenUp(queue, batch, error);
    this.#listener.onGivenUp(queue, batch, error);
    this.markDirty(queue);
  }
}
