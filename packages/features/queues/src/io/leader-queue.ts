import { DeadlineHeap, isRepairableDamage, type Random, sleep, type Timers } from "@stratalog/base";
import type { PartContext } from "@stratalog/partition";
import { Dispatcher, type NewLock } from "../core/dispatcher.ts";
import { admitDue, reachedScanLimit, skipDeleted } from "../core/intake.ts";
import type { JobRange, LockedRange, QueueStatus, RefusedRange, Settlement } from "../core/job.ts";
import { type Backlog, type LeaderJobInfo, queueStatus } from "../core/inspection.ts";
import { ascending, countOf, endOf } from "../core/job-run.ts";
import type { QueueDraft } from "../core/queue-draft.ts";
import { TAKE_JOBS_MAX } from "../core/queue-limits.ts";
import { checkStorableLimits, checkStorable } from "../core/request-check.ts";
import { Throttle } from "../core/throttle/throttle.ts";
import type { TakenJobs, TakeRequest } from "../ports/partition-queues.ts";
import { ArchivedJobs } from "./archived-jobs.ts";
import { DeadJobExpiry } from "./dead-job-expiry.ts";
import { ExpiryLog } from "./expiry-log.ts";
import { BusyKeys } from "./fair/busy-keys.ts";
import { UnscannedAborts } from "./unscanned-aborts.ts";
import type { JobRecords, ReadRecords } from "./job-records.ts";
import type { CommandStream } from "./command-stream.ts";
import { Scanner } from "./scanner.ts";
import { UniqueKeys } from "./unique/unique-keys.ts";

/**
 * A queue that has just been opened scans its backlog before it hands out jobs, so that priorities
 * apply. It waits at most this long.
 */
const FIRST_SCAN_MS_MAX = 2_000;
/** An early lock is withdrawn after this time, which is well below the default election timeout. */
const EARLY_LOCK_MS_MAX = 250;
const DAMAGE_PAUSE_MS = 500;

/** What the queues of a leader share. */
export interface LeaderTools {
  readonly context: PartContext;
  readonly timers: Timers;
  readonly random: Random;
  readonly commands: CommandStream;
  readonly records: JobRecords;
  /** Reads the partition's steady clock, which rates and holds run on. */
  readonly steadyMs: () => number;
  /** Schedules every queue's `step` for the end of the event-loop iteration. */
  wake(): void;
}

/**
 * One queue on its partition's leader. It connects the dispatcher to timers, the log and callers.
 */
export class LeaderQueue {
  readonly draft: QueueDraft;
  readonly dispatcher: Dispatcher;
  readonly scanner: Scanner;
  readonly throttle: Throttle;
  /** Undefined unless the queue is unique by key. */
  readonly keys: UniqueKeys | undefined;
  /** Undefined unless the queue is fair by key. */
  readonly busyKeys: BusyKeys | undefined;
  readonly expiry: DeadJobExpiry;
  readonly unscannedAborts: UnscannedAborts;
  readonly #leader: LeaderTools;
  readonly #archived: ArchivedJobs;
  /** The expiry of each lock, by token, on the monotonic clock. */
  readonly #locks: DeadlineHeap<number>;
  /** The tokens of locks whose jobs have not been sent to the worker yet. */
  readonly #undelivered = new Set<number>();
  #firstScan: { readonly endOffset: number; readonly untilMs: number } | undefined;
  /** The early locks below this offset are withdrawn. No job goes out until it is stable. */
  #withdrawnTo = 0;
  #isClosed = false;

  constructor(leader: LeaderTools, draft: QueueDraft) {
    const { context, timers, random, records } = leader;
    const { clock, state } = context;
    this.#leader = leader;
    this.draft = draft;
    const expiries = new ExpiryLog(context, draft);
    const onDue = (token: number): void => {
      const lock = draft.state.locks.get(token);
      // A slow commit or read must not cost an attempt, because the worker has not seen the jobs
      // yet.
      if (this.#undelivered.has(token)) this.dispatcher.renew(token);
      else if (lock) expiries.note(lock, this.dispatcher.expire(token, clock.wallMs()));
    };
    this.#locks = new DeadlineHeap({ clock, timers, onDue });
    this.dispatcher = new Dispatcher(draft, random, {
      start: (token, lockMs) => this.#locks.set(token, lockMs),
      stop: (token) => this.#locks.delete(token),
    });
    const { fairPicker } = this.dispatcher;
    this.busyKeys = fairPicker && new BusyKeys(leader, fairPicker);
    this.expiry = new DeadJobExpiry(context, draft);
    this.throttle = new Throttle(draft, leader.steadyMs);
    const archived = new ArchivedJobs(leader, draft, this.dispatcher);
    this.#archived = archived;
    const keys = draft.definition.isUniqueByKey ? new UniqueKeys(leader, draft) : undefined;
    this.keys = keys;
    this.scanner = new Scanner(context, draft, { records, archived, keys }, () => leader.wake());
    this.unscannedAborts = new UnscannedAborts(state, draft.state, records);
    const untilMs = clock.monotonicMs() + FIRST_SCAN_MS_MAX;
    this.#firstScan = { endOffset: state.stableOffset, untilMs };
  }

  /** Leadership has ended, or the queue was deleted or reset. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  get hasWork(): boolean {
    if (this.keys?.isStalled === true) return false;
    if (this.#leader.context.state.stableOffset < this.#withdrawnTo) return false;
    return this.#firstScan === undefined && this.dispatcher.hasWork && this.throttle.allowance > 0;
  }

  get backlog(): Backlog {
    const { stableOffset } = this.#leader.context.state;
    return { endOffset: stableOffset, aborted: this.unscannedAborts.ranges };
  }

  get status(): QueueStatus {
    const nowMs = this.#leader.context.clock.wallMs();
    const status = queueStatus(this.draft, this.backlog, nowMs);
    const throttle = this.throttle.describe(status.counts.waiting, nowMs);
    return throttle === undefined ? status : { ...status, throttle };
  }

  /** Neither a renewal nor a change of leader restarts the age of a lock. */
  get oldestLockMs(): number {
    const nowMs = this.#leader.context.clock.wallMs();
    let sinceMs = nowMs;
    for (const { takenMs } of this.draft.state.locks.values()) sinceMs = Math.min(sinceMs, takenMs);
    return nowMs - sinceMs;
  }

  /** The status without the age of jobs that wait on purpose, for their key's limit. */
  get alertStatus(): QueueStatus {
    const limited = this.dispatcher.fairPicker?.limitedKeys;
    if (limited === undefined || limited.size === 0) return this.status;
    const sinceMs = this.draft.state.jobs.oldestWaitingMsExcept(limited);
    return { ...this.status, oldestMs: Math.max(0, this.#leader.context.clock.wallMs() - sinceMs) };
  }

  get jobInfo(): LeaderJobInfo {
    const { keyOrder, progress } = this.dispatcher;
    return {
      lockLeftMs: (token) => Math.round(this.#locks.leftMs(token) ?? 0),
      firstOfKey: (keyHash) => keyOrder?.firstOf(keyHash),
      progressOf: (offset) => progress.of(offset),
    };
  }

  /**
   * Scans new records and admits due jobs. Returns the wall-clock time when the next job may go.
   */
  step(): number {
    const { context, commands } = this.#leader;
    const { clock } = context;
    this.#skipDeleted();
    if (commands.isBackedUp) return Infinity;
    this.throttle.recordTime();
    this.scanner.step();
    this.keys?.step();
    if (this.dispatcher.fairPicker?.isIndexed === false) {
      this.dispatcher.fairPicker.indexMore();
      this.#leader.wake();
    }
    if (reachedScanLimit(this.draft) !== undefined) this.#searchUnscannedAborts();
    const nowMs = clock.wallMs();
    const { jobs } = this.draft.state;
    if (jobs.earliestDueMs <= nowMs && admitDue(this.draft, nowMs)) this.#leader.wake();
    const first = this.#firstScan;
    if (
      first &&
      (this.scanner.hasReached(first.endOffset) || clock.monotonicMs() > first.untilMs)
    ) {
      this.#firstScan = undefined;
    }
    // Folded jobs stay due while they wait for a read or for room, so a timer would fire in a loop.
    const dueMs = jobs.earliestDueMs;
    return Math.min(dueMs > nowMs ? dueMs : Infinity, nowMs + this.throttle.waitMs);
  }

  take(request: TakeRequest): Promise<TakenJobs | undefined> | undefined {
    if (!this.hasWork) return undefined;
    const { context, records } = this.#leader;
    const { worker, workerId, maxBytes, start, lockMs = this.draft.definition.lockMs } = request;
    checkStorable({ lockMs, workerId }, 1);
    checkStorableLimits({ maxJobs: request.maxJobs });
    const fitting = Math.max(1, Math.floor(maxBytes / records.jobBytes));
    const share = Math.ceil(this.throttle.allowance / (request.waitingWorkerCount ?? 1));
    const maxJobs = Math.min(request.maxJobs, fitting, share, TAKE_JOBS_MAX);
    const wanted = { worker, workerId, maxJobs, lockMs, start };
    const lock = this.dispatcher.take(wanted, context.clock.wallMs());
    return lock && this.#deliver(lock, maxBytes);
  }

  /** An undelivered lock may never commit, and the next leader would use its token again. */
  lockedFor(workerId: number): readonly LockedRange[] {
    return this.dispatcher.lockedFor(workerId).filter(({ token }) => !this.#undelivered.has(token));
  }

  settle(settlements: readonly Settlement[]): readonly RefusedRange[] {
    // A hold is decided first, so that no release commits without its hold.
    const undelayed = settlements.map((settlement) => {
      if (settlement.holdsQueue !== true) return settlement;
      const isHeld = this.dispatcher.heldOf(settlement).length > 0;
      if (isHeld) this.throttle.hold(settlement.delayMs ?? 0);
      // The jobs wait with the others, so they too go on when an operator ends the hold.
      return { ...settlement, delayMs: 0 };
    });
    return this.dispatcher.settle(undelayed, this.#leader.context.clock.wallMs());
  }

  close(): void {
    this.#isClosed = true;
    this.scanner.close();
    this.keys?.close();
    this.expiry.close();
    this.#archived.close();
    this.#locks.clear();
  }

  async #deliver(
    { token, lockMs, jobs: locked }: NewLock,
    maxBytes: number,
  ): Promise<TakenJobs | undefined> {
    const { context } = this.#leader;
    let jobs = locked;
    let ranges = ascending(locked);
    this.#undelivered.add(token);
    const reservedCount = this.throttle.reserve(countOf(ranges));
    let deliveredCount = 0;
    try {
      if (this.keys?.isUpToDate === false) {
        const { current, withheld } = await this.keys.screen(locked);
        this.#release(token, withheld, 0);
        if (current.length === 0 || this.isClosed) return undefined;
        [jobs, ranges] = [current, ascending(current)];
      }
      const read = await this.#commitAndRead(ranges, maxBytes);
      if (this.#isClosed) return undefined;
      if (read === undefined || this.throttle.isHeld || this.draft.definition.isPaused) {
        this.#release(token, ranges, 0);
        return undefined;
      }
      const { batches, bytes, stopOffset = Infinity } = read;
      if (stopOffset < Infinity) this.dispatcher.fairPicker?.noteCrowdedOut(ranges, stopOffset);
      this.#release(token, ranges, stopOffset);
      // Records that were deleted meanwhile may be missing, so the worker gets none of this take.
      const isWhole = context.state.startOffset <= (ranges[0]?.offset ?? 0);
      if (!isWhole) this.#release(token, ranges, 0);
      if (!isWhole || !this.dispatcher.renew(token)) return undefined;
      const delivered = jobs
        .filter(({ offset }) => offset < stopOffset)
        .map((run) => (endOf(run) > stopOffset ? { ...run, count: stopOffset - run.offset } : run));
      deliveredCount = countOf(delivered);
      return { token, lockMs, jobs: delivered, batches, bytes };
    } catch (error) {
      this.#release(token, ranges, 0);
      // The jobs are ready again, so the same call would lock and release them without a pause.
      if (isRepairableDamage(error)) await sleep(this.#leader.timers, DAMAGE_PAUSE_MS);
      throw error;
    } finally {
      this.#undelivered.delete(token);
      if (!this.#isClosed) this.throttle.noteDelivered(reservedCount, deliveredCount);
    }
  }

  /** Resolves with the records of a new lock, once it has committed. Undefined: release it. */
  async #commitAndRead(
    ranges: readonly JobRange[],
    maxBytes: number,
  ): Promise<ReadRecords | undefined> {
    const { commands, records, context } = this.#leader;
    const isFair = this.dispatcher.fairPicker !== undefined;
    const readRecords = () =>
      this.#archived.read(ranges, () => records.read(ranges, maxBytes, isFair));
    // Records that were locked before their commit cannot be read yet.
    const isReadable = ranges.every((range) => endOf(range) <= context.state.stableOffset);
    if (!isReadable) return (await this.#commitEarlyLock()) ? await readRecords() : undefined;
    const [, read] = await Promise.all([commands.confirmed(), readRecords()]);
    return read;
  }

  /**
   * Resolves with false if a lock on uncommitted records must be withdrawn. A leader whose disk
   * hangs, or that hears no follower, can replicate a lock but not deliver it. Without a release
   * behind it in the log, the lock would expire under the next leader and cost an attempt.
   */
  async #commitEarlyLock(): Promise<boolean> {
    const { commands, context } = this.#leader;
    const withdrawnTo = this.#withdrawnTo;
    const overdue = Promise.withResolvers<void>();
    const deadline = context.deadlines.add(EARLY_LOCK_MS_MAX, () => {
      this.#withdrawnTo = this.draft.state.scannedTo;
      overdue.resolve();
    });
    try {
      await Promise.race([commands.confirmed(), overdue.promise]);
    } finally {
      context.deadlines.remove(deadline);
    }
    // Later locks are withdrawn too, so that their jobs do not overtake the released ones.
    if (this.#withdrawnTo === withdrawnTo) return true;
    // The release is proposed at once only if a call waits for it.
    commands.confirmed().catch(() => {});
    return false;
  }

  /** Releases a lock's jobs from offset `from` on, because they will not be sent to the worker. */
  #release(token: number, ranges: readonly JobRange[], from: number): void {
    if (this.#isClosed || from === Infinity) return;
    const settlements = ranges
      .filter((range) => endOf(range) > from)
      .map((range): Settlement => {
        const offset = Math.max(range.offset, from);
        return { offset, count: endOf(range) - offset, holder: { token }, action: "release" };
      });
    this.dispatcher.settle(settlements, this.#leader.context.clock.wallMs());
  }

  /** Looks for aborted records in the background, because metrics cannot wait for a read. */
  #searchUnscannedAborts(): void {
    if (this.unscannedAborts.isReading) return;
    void this.unscannedAborts.search()?.then((isFurther) => isFurther && this.#leader.wake());
  }

  #skipDeleted(): void {
    const { state, logger } = this.#leader.context;
    const logStartOffset = state.startOffset;
    const jobCount = skipDeleted(this.draft, logStartOffset);
    if (jobCount === 0) return;
    this.dispatcher.forgetEndedLocks();
    const fields = { partition: state.name, queue: this.draft.definition.name, jobCount };
    logger.warn({ ...fields, logStartOffset }, "records were deleted before their jobs were done");
  }
}
