import { present, type Random, type Timers } from "@stratalog/base";
import type { Deadline, PartContext } from "@stratalog/partition";
import { checkEarlierJobs, type EarlierJobs } from "../core/earlier-jobs.ts";
import type { JobEvent } from "../core/job.ts";
import { BACKOFF_STATES } from "../core/job-run.ts";
import type { QueueChange } from "../core/queue-change.ts";
import type { QueueDefinition, TopicQueues } from "../core/queue-definition.ts";
import { QUEUE_LIMITS, type QueueLimits } from "../core/queue-limits.ts";
import type { QueueSet } from "../core/queue-set.ts";
import type { BackoffClock } from "./backoff-clock.ts";
import { type Inflate, JobRecords } from "./job-records.ts";
import { JobWaits } from "./job-waits.ts";
import { type LeaderTools, LeaderQueue } from "./leader-queue.ts";
import { CommandStream } from "./command-stream.ts";

/** What queues need besides their partition. */
export interface QueueOptions {
  readonly timers: Timers;
  readonly random: Random;
  readonly inflate: Inflate;
  /**
   * Counts job events for metrics. It is called before they commit, so some may never take effect.
   */
  readonly onJobs?: (
    queue: Pick<QueueDefinition, "name" | "queueId">,
    event: JobEvent,
    jobCount: number,
  ) => void;
  readonly limits?: Partial<QueueLimits>;
}

/** With fewer entries than this, sharing memory with the committed state is not worth the work. */
const SHARED_ENTRIES_MIN = 10_000;
/** A job that is due later than this needs no timer yet, because `maintain` runs before then. */
const TIMER_MS_MAX = 2_000;

/**
 * The queues of a partition during one term of leadership. It decides on a draft: the committed
 * state, and its own changes on top. The draft is dropped with the term.
 */
export class QueueLeaderState implements LeaderTools {
  readonly term: number;
  readonly context: PartContext;
  readonly timers: Timers;
  readonly random: Random;
  readonly commands: CommandStream;
  readonly records: JobRecords;
  readonly waits: JobWaits;
  readonly draft: QueueSet;
  readonly steadyMs: () => number;
  readonly #options: QueueOptions;
  readonly #limits: QueueLimits;
  readonly #backoffClock: BackoffClock;
  readonly #onWork: () => void;
  readonly #queues = new Map<number, LeaderQueue>();
  #definitions = new Map<number, QueueDefinition>();
  #dueTimer: { readonly dueMs: number; readonly deadline: Deadline } | undefined;
  /** The batches that the partition has proposed in this step of the event loop. */
  readonly #proposed: Uint8Array[] = [];
  #isAwake = false;
  #isClosed = false;
  #isMemoryShared = true;

  constructor(
    context: PartContext,
    options: QueueOptions,
    inherited: {
      readonly draft: QueueSet;
      readonly backoffClock: BackoffClock;
      /** When this replica applied the last reading of the steady clock, on its monotonic clock. */
      readonly steadyReadAtMs: number;
    },
    onWork: () => void,
  ) {
    this.term = context.state.replication.term;
    this.context = context;
    this.timers = options.timers;
    this.random = options.random;
    this.commands = new CommandStream(context, () => this.wake());
    this.records = new JobRecords(context.state, options.inflate);
    this.waits = new JobWaits(context);
    this.#options = options;
    this.#limits = { ...QUEUE_LIMITS, ...options.limits };
    this.draft = inherited.draft;
    const readMs = this.draft.throttles.timeMs;
    this.steadyMs = () =>
      readMs + Math.floor(context.clock.monotonicMs() - inherited.steadyReadAtMs);
    this.#backoffClock = inherited.backoffClock;
    this.#onWork = onWork;
  }

  /** Whether this replica still leads in the same term. */
  get isCurrent(): boolean {
    const { state } = this.context;
    return !this.#isClosed && state.isLeader && state.replication.term === this.term;
  }

  get queues(): ReadonlyMap<number, LeaderQueue> {
    return this.#queues;
  }

  /** Opens new queues and drops deleted ones. */
  update(topic: TopicQueues): void {
    const { startOffset, stableOffset } = this.context.state;
    const { draft } = this;
    const sorted = topic.queues.toSorted((a, b) => a.number - b.number);
    this.#definitions = new Map(sorted.map((definition) => [definition.number, definition]));
    for (const queue of draft.queues.keys()) {
      // A higher number is a queue that this broker's metadata does not have yet.
      if (this.#definitions.has(queue) || queue >= topic.nextNumber) continue;
      this.#close(queue);
      this.#decide({ type: "drop", queue });
    }
    for (const { number, from } of sorted) {
      if (number > draft.lastNumber) {
        // The jobs of an open transaction only appear when it commits, so they count as new.
        this.open(number, from === "latest" ? stableOffset : startOffset);
      } else if (draft.queues.has(number) && !this.#queues.has(number)) {
        this.#lead(number);
      }
    }
    // Replicate a new queue's start at once, without waiting for its first worker.
    this.commands.flush("all");
    this.wake();
  }

  /** Opens or resets a queue, so that it has only `jobs` and starts reading at `offset`. */
  open(queue: number, offset: number, jobs?: EarlierJobs): void {
    if (jobs !== undefined) {
      const ownCount = this.draft.queues.get(queue)?.jobs.weight ?? 0;
      const entriesMax = Math.max(0, this.#limits.entriesMax - this.draft.entryCount + ownCount);
      const { startOffset } = this.context.state;
      checkEarlierJobs(jobs, { startOffset, scannedTo: offset, entriesMax });
    }
    this.#close(queue);
    const { isOrderedByKey } = this.#definitionOf(queue);
    this.#decide({ type: "open", queue, offset, isOrderedByKey, ...(jobs && { jobs }) });
    this.#lead(queue);
  }

  wake(): void {
    if (this.#isAwake) return;
    this.#isAwake = true;
    this.timers.endOfTurn(() => {
      this.#isAwake = false;
      this.#stepQueues();
    });
  }

  /**
   * Offers a batch to the waiting workers before it commits. Raft replicates at the end of the
   * event-loop iteration, so a lock from the end of this step shares its record's message and fsync.
   */
  onProposed(batch: Uint8Array): void {
    if (this.#proposed.length === 0) this.timers.endOfStep(() => this.#scanProposed());
    this.#proposed.push(batch);
  }

  /** Called once a second. */
  maintain(committed: QueueSet | undefined, mayExpire: boolean): void {
    this.records.forget();
    const isLarge = this.draft.entryCount >= SHARED_ENTRIES_MIN;
    if (!this.#isMemoryShared && isLarge && this.commands.isEmpty && committed !== undefined) {
      this.draft.shareMemoryWith(committed);
      this.#isMemoryShared = true;
    }
    if (mayExpire && !this.commands.isBackedUp) {
      for (const queue of this.#queues.values()) queue.expiry.maintain();
    }
    this.commands.flush("all");
    this.wake();
  }

  close(): void {
    this.#isClosed = true;
    for (const queue of this.#queues.values()) queue.close();
    this.#setDueTimer(Infinity);
    this.commands.close();
    this.waits.close();
  }

  #scanProposed(): void {
    const batches = this.#proposed.splice(0);
    if (!this.isCurrent || this.commands.isBackedUp) return;
    const { transactions, replication } = this.context.state;
    // An open transaction may still abort, and holds back the records behind it too.
    if (transactions.size > 0) return;
    // A lock that commits only in a later term reaches no worker, and blocks its jobs until it expires.
    if (!replication.reachesMajority) return;
    let hasNewWork = false;
    for (const queue of this.#queues.values()) {
      if (queue.dispatcher.hasWork) continue;
      queue.scanner.scanProposed(batches);
      hasNewWork ||= queue.hasWork;
    }
    if (hasNewWork) this.#stepQueues();
  }

  /** Waiting workers take their jobs before the flush, so a new job and its lock share a command. */
  #stepQueues(): void {
    if (!this.isCurrent) return;
    if (this.draft.backoffCount > 0) this.#checkClock("running");
    let [dueMs, hasWork] = [Infinity, false];
    for (const queue of this.#queues.values()) {
      dueMs = Math.min(dueMs, queue.step());
      hasWork ||= queue.hasWork;
    }
    if (hasWork) this.#onWork();
    // No call waits for the commit of a replacement or an expiry, but either can end a wait.
    this.commands.flush(this.waits.isEmpty ? "awaited" : "all");
    this.#setDueTimer(dueMs);
  }

  #setDueTimer(dueMs: number): void {
    if (dueMs === this.#dueTimer?.dueMs) return;
    const { deadlines, clock } = this.context;
    if (this.#dueTimer !== undefined) deadlines.remove(this.#dueTimer.deadline);
    this.#dueTimer = undefined;
    const delayMs = dueMs - clock.wallMs();
    if (delayMs > TIMER_MS_MAX) return;
    const deadline = deadlines.add(Math.max(0, delayMs), () => {
      this.#dueTimer = undefined;
      this.wake();
    });
    this.#dueTimer = { dueMs, deadline };
  }

  #lead(queue: number): void {
    const definitionOf = (): QueueDefinition => this.#definitionOf(queue);
    const identity = definitionOf();
    const leaderQueue = new LeaderQueue(this, {
      get definition() {
        return definitionOf();
      },
      limits: this.#limits,
      state: present(this.draft.queues.get(queue), "the state of an opened queue"),
      set: this.draft,
      decide: (change) => this.#decide({ queue, ...change }),
      count: (event, jobCount) => this.#options.onJobs?.(identity, event, jobCount),
    });
    this.#queues.set(queue, leaderQueue);
  }

  #close(queue: number): void {
    this.#queues.get(queue)?.close();
    this.#queues.delete(queue);
  }

  #checkClock(backoff: "beginning" | "running"): void {
    const change = this.#backoffClock.check(backoff);
    if (change !== undefined) this.#decide(change);
  }

  #decide(change: QueueChange): void {
    // Stored state may lack outcome tables. A change starts them, so that all replicas agree.
    if (!this.draft.keepsOutcomes && change.type !== "outcomes") {
      this.#decide({ type: "outcomes", queue: 0 });
    }
    if (change.type === "back" && BACKOFF_STATES.includes(change.state)) {
      this.#checkClock("beginning");
    }
    this.draft.apply(change);
    this.#isMemoryShared = false;
    this.commands.add(change);
  }

  #definitionOf(queue: number): QueueDefinition {
    return present(this.#definitions.get(queue), "the definition of a queue");
  }
}
