import { assert, CodedError } from "@stratalog/base";
import {
  checkLeader,
  type Chunks,
  type ErasureHold,
  type KeyedPart,
  offsetOutOfRange,
  type PartContext,
  type PartOwner,
  type RetentionPolicy,
} from "@stratalog/partition";
import type { Frame } from "@stratalog/raft-host";
import { abortedJobs } from "../core/aborted-jobs.ts";
import { QUEUES_PART } from "../core/initial-queues.ts";
import { isQueueCommand, readChanges } from "../core/command-codec.ts";
import type { EarlierJobs } from "../core/earlier-jobs.ts";
import { finishingJobs } from "../core/finishing-jobs.ts";
import { hasKnownHolder, holdOf, holdReason } from "../core/hold.ts";
import { RUN_STATES } from "../core/job-run.ts";
import type {
  AbortedJob,
  CancelOptions,
  CancelOutcome,
  JobSelector,
  LockedRange,
  QueueStatus,
  RefusedRange,
  Settlement,
} from "../core/job.ts";
import type { TopicQueues } from "../core/queue-definition.ts";
import { QueueSet } from "../core/queue-set.ts";
import { restoreQueues, saveQueues } from "../core/queue-snapshot.ts";
import type { QueueState } from "../core/queue-state.ts";
import { checkStorable } from "../core/request-check.ts";
import type {
  ErasedJobs,
  JobSelection,
  LookedUpJob,
  PartitionQueues,
  PeekedJobs,
  PeekRequest,
  TakenJobs,
  TakeRequest,
  WaitAnswer,
  WaitRequest,
} from "../ports/partition-queues.ts";
import { BackoffClock, type ClockReading } from "./backoff-clock.ts";
import { findErased, lockedOffsets } from "./erased-jobs.ts";
import type { LeaderQueue } from "./leader-queue.ts";
import { Operations } from "./operations.ts";
import { QueueBackup } from "./queue-backup.ts";
import { QueueLeaderState, type QueueOptions } from "./queue-leader-state.ts";
import { queueFull } from "./queue-full.ts";

type Replica = Pick<PartOwner, "onAvailable" | "proposeLogStart">;

/** What the queues of a replica need to know of their topic. */
export interface QueuePartSettings {
  readonly topic: TopicQueues;
  readonly retention: RetentionPolicy;
  /** Whether the records of done jobs stay until `backup` releases them. */
  readonly awaitsBackup?: () => boolean;
}

const NO_QUEUES: TopicQueues = { queues: [], nextNumber: 1, removesDone: false, holdMaxBytes: -1 };
const KEEPS_ALL: RetentionPolicy = { retentionMs: -1, retentionBytes: -1 };

/**
 * The queues of one replica. Every replica applies their commands; the leader also serves them. A
 * partition that never had a queue has no state, no timer and no listener here.
 */
export class QueuePart implements KeyedPart, PartitionQueues {
  readonly name = QUEUES_PART;
  readonly backup: QueueBackup;
  refusal: CodedError | undefined;
  readonly #context: PartContext;
  readonly #options: QueueOptions;
  #replica: Replica | undefined;
  #topic = NO_QUEUES;
  #retention = KEEPS_ALL;
  #awaitsBackup: QueuePartSettings["awaitsBackup"];
  #committed: QueueSet | undefined;
  #lastReading: ClockReading | undefined;
  #steadyReadAtMs: number;
  #leader: QueueLeaderState | undefined;
  #stopListening: (() => void) | undefined;
  #workCallbacks: Set<() => void> | undefined;
  #abortCallbacks: Set<() => void> | undefined;

  constructor(context: PartContext, options: QueueOptions) {
    this.#context = context;
    this.#options = options;
    this.#steadyReadAtMs = context.clock.monotonicMs();
    this.backup = new QueueBackup(
      context.clock,
      () => this.#committed,
      () => this.#topic,
    );
  }

  /**
   * The first record that a queue needs. The draft counts too, because a deletion that is proposed
   * now would be applied after an uncommitted reset.
   */
  get firstHeldOffset(): number | undefined {
    const sets = [this.#committed, this.#leader?.draft ?? this.#committed];
    const offsets = sets.flatMap((set) => holdOf(this.#topic, set)?.offset ?? []);
    if (offsets.length === 0) return undefined;
    const { isLeader, replication } = this.#context.state;
    // A new leader's log may contain a reset that it has not applied yet.
    return isLeader && !replication.isLeaderReady ? 0 : Math.min(...offsets);
  }

  /** Erasure leaves the records of unfinished jobs, and removes the errors of the others. */
  get erasureHold(): ErasureHold | undefined {
    const [set, offset] = [this.#committed, this.firstHeldOffset];
    if (set === undefined && offset === undefined) return undefined;
    return {
      offset: offset ?? Infinity,
      reason: holdReason(this.#topic, set, this.#context.state),
    };
  }

  /** For each queue, the offset below which all its jobs are done. */
  get doneOffsets(): readonly { readonly queue: number; readonly doneOffset: number }[] {
    const queues = [...(this.#committed?.queues ?? [])];
    return queues.map(([queue, { doneOffset }]) => ({ queue, doneOffset }));
  }

  /** A queue's jobs as the leader has decided them. Undefined unless it is open on the leader. */
  draftOf(queue: number): QueueState | undefined {
    return this.#lead()?.draft.queues.get(queue);
  }

  attach(replica: Replica): void {
    this.#replica = replica;
  }

  /** Applies the topic's queues and settings. */
  update({ topic, retention, awaitsBackup }: QueuePartSettings): void {
    this.#topic = topic;
    this.#retention = retention;
    this.#awaitsBackup = awaitsBackup;
    if (this.#leader?.isCurrent === true) this.#leader.update(topic);
    else this.#lead();
    this.#notify();
  }

  maintain(mayExpire: boolean = true): void {
    const leader = this.#lead();
    if (leader === undefined) return;
    leader.maintain(this.#committed, mayExpire);
    for (const { dispatcher } of leader.queues.values()) dispatcher.progress.sweep();
    const [topic, set] = [this.#topic, this.#committed];
    const hold = holdOf(topic, set);
    const { state, logger } = this.#context;
    const removesDone = mayExpire && topic.removesDone && hasKnownHolder(topic, set);
    const heldOffset = removesDone ? this.firstHeldOffset : undefined;
    if (heldOffset !== undefined) {
      const removable =
        this.#awaitsBackup?.() === true ? this.backup.removableOffset(topic) : Infinity;
      this.#replica?.proposeLogStart(Math.min(heldOffset, removable, state.stableOffset));
    }
    const wasFull = this.refusal !== undefined;
    this.refusal =
      hold && queueFull(this.#context, hold, { topic, retention: this.#retention, set });
    if (this.refusal !== undefined && !wasFull) {
      logger.warn({ partition: state.name, reason: this.refusal.message }, "producers are refused");
    }
  }

  ownsCommand(payload: Uint8Array): boolean {
    return isQueueCommand(payload);
  }

  applyCommand({ payload, index, term }: Frame): void {
    const set = (this.#committed ??= new QueueSet());
    const waits = this.#leader?.waits.isEmpty === false ? this.#leader.waits : undefined;
    let hasAborts = false;
    for (const change of readChanges(payload)) {
      hasAborts ||= change.type === "abort";
      if (change.type === "open") {
        this.backup.onOpening(change.queue, change.jobs === undefined ? change.offset : 0);
      }
      waits?.beforeChange(set, change);
      set.apply(change);
      if (change.type === "clock") this.#noteReading();
      if (change.type === "throttle") this.#steadyReadAtMs = this.#context.clock.monotonicMs();
    }
    waits?.afterCommand(set);
    if (hasAborts) for (const callback of this.#abortCallbacks ?? []) callback();
    if (term === this.#leader?.term) this.#leader.commands.onApplied(index, payload.length);
  }

  save(): Chunks | undefined {
    // The code of an erased job's error would otherwise stay until its queue is empty.
    if (this.#topic.hasErasure === true) {
      for (const { failures, jobs } of this.#committed?.queues.values() ?? []) {
        failures.forgetUnusedCodes(jobs.runs(RUN_STATES));
      }
    }
    return this.#committed && saveQueues(this.#committed);
  }

  restore(chunks: Chunks | undefined): void {
    this.dropProposed();
    this.backup.onSnapshot();
    this.#committed = chunks && restoreQueues(chunks);
    this.#steadyReadAtMs = this.#context.clock.monotonicMs();
    this.#noteReading();
  }

  dropProposed(): void {
    this.#leader?.close();
    this.backup.stopWaiting();
    this.#stopListening?.();
    this.#context.state.onProposed = undefined;
    this.#leader = this.#stopListening = this.refusal = undefined;
    if (this.#workCallbacks !== undefined) this.#options.timers.endOfTurn(() => this.#notify());
  }

  take(queue: number, request: TakeRequest): Promise<TakenJobs | undefined> | undefined {
    return this.#serve(queue).leaderQueue.take(request);
  }

  onWork(callback: () => void): () => void {
    const callbacks = (this.#workCallbacks ??= new Set()).add(callback);
    return () => void callbacks.delete(callback);
  }

  async settle(
    queue: number,
    settlements: readonly Settlement[],
  ): Promise<readonly RefusedRange[]> {
    for (const { offset, count } of settlements) checkStorable({ offset, count });
    const { leader, leaderQueue } = this.#serve(queue);
    const refused = leaderQueue.settle(settlements);
    await leader.commands.confirmed();
    return refused;
  }

  finishing(queue: number, settlements: readonly Settlement[]) {
    const { leader, leaderQueue } = this.#serve(queue);
    return {
      term: leader.term,
      jobs: finishingJobs(leaderQueue.draft.state, settlements, leaderQueue.dispatcher),
    };
  }

  async renew(queue: number, tokens: readonly number[]): Promise<readonly number[]> {
    const { leader, leaderQueue } = this.#serve(queue);
    const ended = tokens.filter((token) => !leaderQueue.dispatcher.renew(token));
    await leader.commands.confirmed();
    return ended;
  }

  async giveBack(queue: number, worker: string, action: "retry" | "release"): Promise<void> {
    const { leader, leaderQueue } = this.#serve(queue);
    leaderQueue.dispatcher.giveBack(worker, action, this.#context.clock.wallMs());
    await leader.commands.confirmed();
  }

  termOf(queue: number): number | undefined {
    const leader = this.#lead();
    return leader?.queues.has(queue) === true ? leader.term : undefined;
  }

  lockedFor(queue: number, workerId: number): readonly LockedRange[] {
    return this.#lead()?.queues.get(queue)?.lockedFor(workerId) ?? [];
  }

  async describe(queue: number): Promise<QueueStatus> {
    return this.#withHold(queue, await this.#operations(queue).describe());
  }

  status(queue: number, purpose?: "alerts"): QueueStatus | undefined {
    const leaderQueue = this.#lead()?.queues.get(queue);
    if (leaderQueue === undefined) return undefined;
    if (purpose !== "alerts") return this.#withHold(queue, leaderQueue.status);
    return {
      ...this.#withHold(queue, leaderQueue.alertStatus),
      oldestLockMs: leaderQueue.oldestLockMs,
    };
  }

  async peek(queue: number, request: PeekRequest): Promise<PeekedJobs> {
    return await this.#operations(queue).peek(request);
  }

  async revive(queue: number, selection: JobSelection): Promise<number> {
    return await this.#operations(queue).revive(selection);
  }

  async purge(queue: number, selection: JobSelection): Promise<number> {
    return await this.#operations(queue).purge(selection);
  }

  async cancel(queue: number, offset: number): Promise<"cancelled" | "locked" | "not-found"> {
    const outcome = await this.cancelJobs(queue, offset, {});
    assert(outcome !== "aborted", "a job is only aborted on request");
    return outcome;
  }

  async cancelJobs(
    queue: number,
    job: JobSelector,
    options: CancelOptions,
  ): Promise<CancelOutcome> {
    return await this.#operations(queue).cancel(job, options);
  }

  async get(queue: number, job: JobSelector, { hasRecord = false }): Promise<LookedUpJob> {
    return await this.#operations(queue).get(job, hasRecord);
  }

  async wait(queue: number, request: WaitRequest): Promise<WaitAnswer> {
    // A deposed leader would not know of a new job, or that a dead one was revived.
    await this.#serve(queue).leader.commands.confirmed();
    return await this.#serve(queue).leader.waits.wait(this.#committed, queue, request);
  }

  async findErased(queue: number, offsets: readonly number[] | "locked"): Promise<ErasedJobs> {
    // A deposed leader would not know of a new lock.
    await this.#serve(queue).leader.commands.confirmed();
    const { jobs } = this.#serve(queue).leaderQueue.draft.state;
    const { log } = this.#context.state;
    const asked = offsets === "locked" ? lockedOffsets(jobs, log.erasedOffset ?? 0) : offsets;
    return await findErased(log, this.#options.inflate, asked);
  }

  abortedJobs(queue: number): readonly AbortedJob[] {
    const state = this.#committed?.queues.get(queue);
    return state === undefined || state.aborted.size === 0 ? [] : abortedJobs(state);
  }

  onAbort(callback: () => void): () => void {
    const callbacks = (this.#abortCallbacks ??= new Set()).add(callback);
    return () => void callbacks.delete(callback);
  }

  async endHold(queue: number): Promise<void> {
    const { leader, leaderQueue } = this.#serve(queue);
    leaderQueue.throttle.endHold();
    await leader.commands.confirmed();
  }

  async reset(queue: number, offset: number, jobs?: EarlierJobs): Promise<void> {
    const { leader } = this.#serve(queue);
    const { state } = this.#context;
    const isInside = offset >= state.startOffset && offset <= state.highWatermark;
    if (!isInside) throw offsetOutOfRange(state, offset);
    checkStorable({ offset });
    leader.open(queue, offset, jobs);
    await leader.commands.confirmed();
  }

  /** Returns the leader's state, which is created on first use in each term. */
  #lead(): QueueLeaderState | undefined {
    if (this.#leader?.isCurrent === true) return this.#leader;
    if (this.#leader !== undefined) this.dropProposed();
    const { state } = this.#context;
    const hasQueues = this.#topic.queues.length > 0 || (this.#committed?.queues.size ?? 0) > 0;
    if (!hasQueues || !state.isLeader || !state.replication.isLeaderReady) return undefined;
    const draft = this.#committed?.clone() ?? new QueueSet();
    const inherited = {
      draft,
      backoffClock: new BackoffClock(this.#context.clock, this.#lastReading),
      steadyReadAtMs: this.#steadyReadAtMs,
    };
    const leader = new QueueLeaderState(this.#context, this.#options, inherited, () =>
      this.#notify(),
    );
    this.#leader = leader;
    this.#stopListening = this.#replica?.onAvailable(() => {
      if (leader.queues.size > 0) leader.wake();
    });
    state.onProposed = (batch) => leader.onProposed(batch);
    leader.update(this.#topic);
    return leader;
  }

  #noteReading(): void {
    const [wallMs, monotonicMs] = [
      this.#committed?.clockMs ?? 0,
      this.#context.clock.monotonicMs(),
    ];
    this.#lastReading = wallMs === 0 ? undefined : { wallMs, monotonicMs };
  }

  #serve(queue: number): { readonly leader: QueueLeaderState; readonly leaderQueue: LeaderQueue } {
    const { state } = this.#context;
    checkLeader(state, undefined);
    const leader = this.#lead();
    const leaderQueue = leader?.queues.get(queue);
    if (leader !== undefined && leaderQueue !== undefined) return { leader, leaderQueue };
    if (queue < this.#topic.nextNumber && state.replication.isLeaderReady) {
      throw new CodedError("QUEUE_NOT_FOUND", `the queue on ${state.topic} was deleted`);
    }
    throw new CodedError(
      "LEADER_NOT_AVAILABLE",
      `the queue is being opened on ${state.name}; retry`,
    );
  }

  #operations(queue: number): Operations {
    const { leader, leaderQueue } = this.#serve(queue);
    return new Operations(leader, leaderQueue);
  }

  #withHold(queue: number, status: QueueStatus): QueueStatus {
    const isFull = this.refusal && holdOf(this.#topic, this.#committed)?.queue === queue;
    return isFull === true ? { ...status, bounds: [...status.bounds, "hold"] } : status;
  }

  #notify(): void {
    for (const callback of this.#workCallbacks ?? []) callback();
  }
}
