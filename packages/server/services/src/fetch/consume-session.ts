import { CodedError, type Timers } from "@stratalog/base";
import type { FetchResult, PartitionReadRequest, PartitionService } from "@stratalog/partition";
import { countBatches } from "@stratalog/record-batch";
import type { Access } from "../access/access.ts";
import type { Principal } from "../access/principal.ts";
import type { QuotaPause } from "../access/quota-pause.ts";
import type { Quotas } from "../access/quotas.ts";
import type { ServiceMetrics } from "../ports/service-metrics.ts";
import { deletedDuringRead, type PartitionFinder } from "../topics/partition-finder.ts";
import { TransactionRights } from "../transactions/transaction-rights.ts";
import { CONSUME_SESSION_LIMITS, type ConsumeSessionLimits } from "./consume-limits.ts";
import {
  type ConsumePush,
  hasOtherHolder,
  isHeldBack,
  newSubscription,
  type PartitionSubscription,
  type SubscribeRequest,
} from "./subscription.ts";

/** Output of a session: one gRPC stream. */
export interface ConsumeTransport {
  /**
   * Whether a message may be sent now. `ConsumeSession.onWritable` is called when it becomes true.
   */
  readonly isWritable: boolean;
  /** Whether an element of a push's `batches` may hold several batches. */
  readonly mayJoin?: boolean;
  send(pushes: readonly ConsumePush[]): void;
}

/** Reads a partition, as `PartitionService.read` does. */
export type ReadPartition = (
  replica: PartitionService,
  request: PartitionReadRequest,
) => FetchResult | Promise<FetchResult>;

/**
 * Pushes the records of a client's subscribed partitions over one stream. Subscriptions that may
 * have records take turns in a queue, so that a busy partition does not starve the others. The
 * client grants credit, the bytes that it is ready to receive, to the stream and optionally to each
 * subscription. Batches are read only while both have credit and the stream is writable. A push is
 * the batches or the error of one subscription; a message carries several pushes.
 *
 * Invariants: each subscription has at most one read at a time, so its pushes are in order of
 * offset. The bytes read but not sent are at most `readCount` reads and one message.
 */
export class ConsumeSession {
  readonly #finder: PartitionFinder;
  readonly #quotas: Quotas;
  readonly #stopListening: () => void;
  readonly #stopWatchingGrowth: () => void;
  readonly #stopWatchingDeletions: () => void;
  readonly #principal: Principal;
  readonly #stream: ConsumeTransport;
  readonly #timers: Timers;
  readonly #metrics: ServiceMetrics;
  readonly #limits: ConsumeSessionLimits;
  readonly #readPartition: ReadPartition;
  readonly #mayRecode: boolean;
  readonly #isUncommitted: boolean;
  readonly #transactionRights: TransactionRights;
  readonly #subscriptions = new Map<number, PartitionSubscription>();
  /** Queued subscriptions in the order of reading, including some that were removed. */
  #queue: PartitionSubscription[] = [];
  /** Content of the next message; `#pushedBytes` is the size of its batches. */
  #pushes: ConsumePush[] = [];
  #pushedBytes = 0;
  /** Pushes in `#pushes` that have ended their subscriptions. */
  #waitingEnds = 0;
  #creditBytes = 0;
  #readCount = 0;
  readonly #quotaPause: QuotaPause;
  #isPumpDue = false;
  #isClosed = false;

  constructor(options: {
    readonly finder: PartitionFinder;
    readonly access: Access;
    readonly quotas: Quotas;
    readonly principal: Principal;
    readonly stream: ConsumeTransport;
    readonly timers: Timers;
    readonly metrics: ServiceMetrics;
    readonly limits?: Partial<ConsumeSessionLimits>;
    /** Default: batches are sent as they are stored. */
    readonly readPartition?: ReadPartition;
    /** Default: only committed records are sent. */
    readonly isUncommitted?: boolean;
  }) {
    this.#finder = options.finder;
    this.#quotas = options.quotas;
    this.#stopListening = options.access.onChange(() => this.#endForbidden(options.access));
    this.#stopWatchingGrowth = options.finder.onGrowth((topic) => this.#announceAgain(topic));
    this.#stopWatchingDeletions = options.finder.onDeletion((topic) => this.#endDeleted(topic));
    this.#principal = options.principal;
    this.#stream = options.stream;
    this.#timers = options.timers;
    this.#metrics = options.metrics;
    this.#limits = { ...CONSUME_SESSION_LIMITS, ...options.limits };
    this.#readPartition = options.readPartition ?? ((replica, request) => replica.read(request));
    this.#mayRecode = options.readPartition !== undefined;
    this.#isUncommitted = options.isUncommitted ?? false;
    this.#transactionRights = new TransactionRights(options.access);
    this.#quotaPause = options.quotas.pauseOf(options.principal, "fetch", () => {
      // An empty message keeps the client from taking a long pause for a dead broker.
      if (this.#quotaPause.isOn && this.#stream.isWritable) this.#stream.send([]);
      this.#pump();
    });
  }

  /** Subscriptions that count towards the limit, including ended ones whose last push is unsent. */
  get heldCount(): number {
    return this.#subscriptions.size + this.#waitingEnds;
  }

  /** Whether a follower serves one of the subscriptions. */
  get readsFollower(): boolean {
    for (const { rack, replica } of this.#subscriptions.values()) {
      if (rack !== undefined && !replica.isLeader) return true;
    }
    return false;
  }

  get creditBytes(): number {
    return this.#creditBytes;
  }

  /**
   * Starts to read a partition. A partition that cannot be read is reported by a push. Throws
   * INVALID_REQUEST for an id in use.
   */
  subscribe(request: SubscribeRequest): void {
    if (this.#isClosed) return;
    const { id } = request;
    if (this.#subscriptions.has(id)) {
      throw new CodedError("INVALID_REQUEST", `subscription ${id} is in use on this stream`);
    }
    if (this.heldCount >= this.#limits.subscriptionCount) {
      const { subscriptionCount } = this.#limits;
      throw new CodedError("INVALID_REQUEST", `a stream has ${subscriptionCount} subscriptions`);
    }
    try {
      const replica = this.#finder.find(request, "fetch", this.#principal);
      this.#finder.checkRestored(request.topic);
      const rules = { mayRecode: this.#mayRecode, creditBytesMax: this.#limits.creditBytes };
      const subscription = newSubscription(request, replica, rules);
      this.#subscriptions.set(id, subscription);
      subscription.stopListening = replica.onAvailable(() => this.#enqueue(subscription));
      this.#enqueue(subscription);
    } catch (error) {
      this.#pushError({ id, generation: 0 }, error);
    }
  }

  /**
   * Moves a subscription. `generation` is the number of this seek: the client drops pushes with an
   * older one. Ignores unknown ids, whose subscription may just have failed.
   */
  seek(id: number, offset: number, generation: number): void {
    const subscription = this.#subscriptions.get(id);
    if (subscription === undefined) return;
    subscription.offset = offset;
    subscription.generation = generation;
    subscription.announced = undefined;
    this.#enqueue(subscription);
  }

  pause(ids: readonly number[]): void {
    for (const id of ids) {
      const subscription = this.#subscriptions.get(id);
      if (subscription !== undefined) subscription.isPaused = true;
    }
  }

  resume(ids: readonly number[]): void {
    for (const id of ids) {
      const subscription = this.#subscriptions.get(id);
      if (subscription === undefined) continue;
      subscription.isPaused = false;
      this.#enqueue(subscription);
    }
  }

  unsubscribe(ids: readonly number[]): void {
    for (const id of ids) this.#remove(id);
  }

  /** Adds credit; credit above the limit is discarded. */
  grant(bytes: number): void {
    this.#creditBytes = Math.min(this.#creditBytes + bytes, this.#limits.creditBytes);
    this.#pumpSoon();
  }

  /** Changes the credit of a subscription that has its own. `bytes` may be negative. */
  grantTo(id: number, bytes: number): void {
    const subscription = this.#subscriptions.get(id);
    if (subscription === undefined || subscription.creditBytes === Infinity) return;
    const hadCredit = subscription.creditBytes > 0;
    subscription.creditBytes = Math.min(subscription.creditBytes + bytes, this.#limits.creditBytes);
    if (!hadCredit) this.#enqueue(subscription);
  }

  /** Called when the stream can take a message. */
  onWritable(): void {
    this.#pump();
  }

  /** Releases every partition after the stream has closed. */
  close(): void {
    this.#isClosed = true;
    this.#stopListening();
    this.#stopWatchingGrowth();
    this.#stopWatchingDeletions();
    this.#quotaPause.cancel();
    for (const id of this.#subscriptions.keys()) this.#remove(id);
    this.#queue = [];
    this.#pushes = [];
  }

  /** Ends the subscriptions whose right was taken away. */
  #endForbidden(access: Access): void {
    for (const subscription of this.#subscriptions.values()) {
      const error = access.refusal(this.#principal, "fetch", subscription.topic);
      if (error !== undefined) this.#fail(subscription, subscription.generation, error);
    }
  }

  #endDeleted(topic: string): void {
    for (const subscription of this.#subscriptions.values()) {
      if (subscription.topic !== topic) continue;
      this.#fail(subscription, subscription.generation, deletedDuringRead(topic));
    }
  }

  /** Tells the client of added partitions, so that it need not poll the metadata for them. */
  #announceAgain(topic: string): void {
    for (const subscription of this.#subscriptions.values()) {
      if (subscription.topic !== topic) continue;
      subscription.announced = undefined;
      this.#enqueue(subscription);
    }
  }

  #remove(id: number): void {
    const subscription = this.#subscriptions.get(id);
    if (subscription === undefined) return;
    this.#subscriptions.delete(id);
    subscription.stopListening();
  }

  #isLive(subscription: PartitionSubscription): boolean {
    return this.#subscriptions.get(subscription.id) === subscription;
  }

  /** Queues a subscription for a read, after a subscribe, seek or resume, or for new records. */
  #enqueue(subscription: PartitionSubscription): void {
    if (subscription.isQueued || isHeldBack(subscription) || !this.#isLive(subscription)) return;
    if (subscription.isReading) {
      // The running read may miss the new records or offset, so `#endRead` queues another one.
      subscription.hasChanged = true;
      return;
    }
    subscription.isQueued = true;
    this.#queue.push(subscription);
    this.#pumpSoon();
  }

  /** Schedules one `#pump`, so that changes made together leave in one message. */
  #pumpSoon(): void {
    if (this.#isPumpDue || this.#isClosed) return;
    this.#isPumpDue = true;
    this.#timers.endOfStep(() => {
      this.#isPumpDue = false;
      this.#pump();
    });
  }

  /** Reads and sends while there are records, credit and room in the stream. */
  #pump(): void {
    while (!this.#isClosed && this.#stream.isWritable) {
      this.#fillMessage();
      if (this.#pushes.length === 0) return;
      const pushes = this.#pushes;
      this.#pushes = [];
      this.#pushedBytes = 0;
      this.#waitingEnds = 0;
      this.#stream.send(pushes);
    }
  }

  /** Fills one message. Each queued subscription is read at most once. */
  #fillMessage(): void {
    const queued = this.#queue;
    this.#queue = [];
    let index = 0;
    for (; index < queued.length && this.#mayRead(); index++) {
      const subscription = queued[index] as PartitionSubscription;
      subscription.isQueued = false;
      if (isHeldBack(subscription) || !this.#isLive(subscription)) continue;
      this.#read(subscription);
    }
    // Subscriptions that were not read stay ahead of those that were read and queued again.
    if (index < queued.length) this.#queue = [...queued.slice(index), ...this.#queue];
  }

  #mayRead(): boolean {
    return (
      !this.#quotaPause.isOn &&
      this.#creditBytes > 0 &&
      this.#pushedBytes < this.#limits.messageBytes &&
      this.#readCount < this.#limits.readCount
    );
  }

  #read(subscription: PartitionSubscription): void {
    const { offset, generation, leaderEpoch, replica, readerChecks, rack } = subscription;
    const roomBytes = this.#limits.messageBytes - this.#pushedBytes;
    const creditBytes = Math.min(this.#creditBytes, subscription.creditBytes);
    const maxBytes = Math.min(this.#limits.partitionBytes, roomBytes, creditBytes);
    const epoch = leaderEpoch === undefined ? {} : { leaderEpoch };
    const { readsBlocks, times } = subscription;
    const form = { isUncommitted: this.#isUncommitted, mayJoin: this.#stream.mayJoin, readsBlocks };
    try {
      const request = { offset, maxBytes, readerChecks, rack, times, ...form, ...epoch };
      const answer = this.#readPartition(replica, request);
      if (!(answer instanceof Promise)) {
        this.#take(subscription, generation, answer);
        return;
      }
      subscription.isReading = true;
      this.#readCount++;
      answer.then(
        (result) => this.#endRead(subscription, () => this.#take(subscription, generation, result)),
        (error: unknown) =>
          this.#endRead(subscription, () => this.#fail(subscription, generation, error)),
      );
    } catch (error) {
      this.#fail(subscription, generation, error);
    }
  }

  #endRead(subscription: PartitionSubscription, finish: () => void): void {
    this.#readCount--;
    subscription.isReading = false;
    if (this.#isClosed) return;
    finish();
    if (subscription.hasChanged) {
      subscription.hasChanged = false;
      this.#enqueue(subscription);
    }
    this.#pumpSoon();
  }

  /** Adds the result of a read to the next message, and charges its bytes to both credits. */
  #take(subscription: PartitionSubscription, generation: number, result: FetchResult): void {
    if (!this.#isLive(subscription)) return;
    // The client moved the subscription during the read, so the result is for an old offset.
    if (subscription.generation !== generation) {
      this.#enqueue(subscription);
      return;
    }
    const { batches, bytes, nextOffset, abortedCount, hasMore, release, readReplica } = result;
    // A read can pass compacted or aborted offsets without finding a batch.
    const hasAdvanced = nextOffset > subscription.offset;
    subscription.offset = nextOffset;
    if (hasAdvanced && hasMore) this.#enqueue(subscription);
    // The first push after a subscribe or seek is sent even when empty: it announces the
    // partition's start and end. So is one that tells which transaction the client waits for.
    const { id, announced } = subscription;
    if (!hasAdvanced && announced !== undefined && readReplica === undefined) {
      if (this.#isUncommitted || !hasOtherHolder(announced, result.bounds)) return;
    }
    subscription.announced = result.bounds;
    const bounds = this.#transactionRights.boundsFor(this.#principal, result.bounds);
    if (readReplica !== undefined) {
      this.#remove(id);
      this.#waitingEnds++;
      this.#pushes.push({ id, generation, batches, nextOffset, abortedCount, bounds, readReplica });
      return;
    }
    this.#creditBytes -= bytes;
    subscription.creditBytes -= bytes;
    this.#pushedBytes += bytes;
    this.#quotas.charge(this.#principal, "fetch", bytes);
    if (bytes > 0) this.#quotaPause.beginIfDue();
    const { compressed } = result;
    this.#metrics.fetched(compressed?.batchCount ?? countBatches(batches), bytes);
    if (subscription.rack !== undefined && !subscription.replica.isLeader) {
      this.#metrics.fetchedFromFollower(bytes);
    }
    const plain = { id, generation, batches, nextOffset, abortedCount, bounds, release };
    const push =
      compressed === undefined ? plain : { ...plain, blocks: compressed.blocks, plainBytes: bytes };
    this.#pushes.push(
      announced === undefined
        ? { ...push, partitionCount: this.#finder.partitionCountOf(subscription.topic) }
        : push,
    );
  }

  #fail(subscription: PartitionSubscription, generation: number, error: unknown): void {
    // After a seek the error is about an offset that the client has left.
    if (!this.#isLive(subscription) || subscription.generation !== generation) return;
    this.#remove(subscription.id);
    this.#pushError(subscription, error);
  }

  #pushError(at: { readonly id: number; readonly generation: number }, error: unknown): void {
    this.#metrics.fetchFailed(CodedError.from(error).code);
    this.#pushes.push({ id: at.id, generation: at.generation, error });
    this.#waitingEnds++;
    this.#pumpSoon();
  }
}
