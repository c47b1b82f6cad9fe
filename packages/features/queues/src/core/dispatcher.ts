import type { Random } from "@stratalog/base";
import { DUE_MS_MAX } from "@stratalog/record-batch";
import { removeAborted } from "./aborted-jobs.ts";
import { isBlamed, isSuspect } from "./crash-blame.ts";
import { truncateFailure, truncateUtf8, LOCK_EXPIRED } from "./failures.ts";
import { FairPicker } from "./fair/fair-picker.ts";
import type {
  JobFailure,
  JobRange,
  JobStart,
  LockedRange,
  LockHolder,
  RefusedRange,
  Settlement,
  TakenRange,
} from "./job.ts";
import { backoffRange } from "./job-backoff.ts";
import { JobPicker, waitingJobs } from "./job-picker.ts";
import { JobProgressTable } from "./job-progress.ts";
import { attemptsOf, encodeRetry, retrySettings } from "./job-retry.ts";
import {
  ascending,
  countOf,
  endOf,
  type JobRun,
  lockTokenOf,
  sharesOf,
  sliceOf,
  SUSPICION,
} from "./job-run.ts";
import { KeyOrder } from "./key-order.ts";
import { countSuperseded, isFullOfFailures, type QueueDraft } from "./queue-draft.ts";
import { WORKER_BYTES_MAX } from "./queue-limits.ts";
import { YieldedJobs } from "./yielded-jobs.ts";

/**
 * Jobs that fail together get at most this many different retry times, since each costs an entry.
 */
const JITTER_TIMES_MAX = 16;
const EXPIRED_LOCKS_MAX = 1_000;
const NO_FAILURE: JobFailure = { code: "", message: "" };

/** Why jobs return from a worker to the queue. A `failure` uses up an attempt. */
interface ReturnReason {
  readonly failure?: JobFailure | undefined;
  readonly isCrash?: boolean | undefined;
  readonly yields?: boolean | undefined;
}

interface LockRequest {
  readonly worker: string;
  readonly maxJobs: number;
  readonly lockMs: number;
  readonly start?: JobStart | undefined;
  readonly workerId?: number | undefined;
}

/** A lock that the leader has granted in its draft. It is not committed yet. */
export interface NewLock {
  readonly token: number;
  readonly lockMs: number;
  readonly jobs: readonly TakenRange[];
}

/** Starts and stops the timer that expires a lock. */
export interface LockTimer {
  start(token: number, lockMs: number): void;
  stop(token: number): void;
}

/**
 * The leader's decisions for one queue: which jobs a worker gets, and what happens when they are
 * settled or their lock expires. All times are wall-clock times.
 */
export class Dispatcher {
  readonly keyOrder: KeyOrder | undefined;
  readonly fairPicker: FairPicker | undefined;
  readonly progress: JobProgressTable;
  readonly #draft: QueueDraft;
  readonly #random: Random;
  readonly #timer: LockTimer;
  readonly #picker = new JobPicker();
  readonly #yielded: YieldedJobs;
  /**
   * The ranges that each lock was granted for, by token. Some of the jobs may be settled by now.
   */
  readonly #lockRanges = new Map<number, readonly JobRange[]>();
  /** The unsettled jobs of the most recently expired locks, by token, oldest first. */
  readonly #expired = new Map<number, readonly JobRange[]>();
  #postponedBelow = 0;

  /**
   * Locks from earlier leaders restart with their full duration, because renewals are not logged.
   */
  constructor(draft: QueueDraft, random: Random, timer: LockTimer) {
    this.#draft = draft;
    this.#random = random;
    this.#timer = timer;
    this.#yielded = new YieldedJobs(draft);
    const { jobs, locks, isOrderedByKey } = draft.state;
    this.progress = new JobProgressTable(jobs);
    this.keyOrder = isOrderedByKey ? new KeyOrder(jobs, draft.limits.lookAheadMax) : undefined;
    this.fairPicker = draft.definition.isFairByKey === true ? new FairPicker(draft) : undefined;
    const ranges = new Map([...locks.keys()].map((token): [number, JobRun[]] => [token, []]));
    for (const run of jobs.runs(["locked"])) ranges.get(lockTokenOf(run))?.push(run);
    for (const [token, runs] of ranges) {
      this.#lockRanges.set(token, ascending(runs));
      this.renew(token);
    }
  }

  get hasWork(): boolean {
    const { definition, state, set, limits } = this.#draft;
    if (definition.isPaused || set.lockCount >= limits.locksMax) return false;
    if (this.fairPicker !== undefined) return this.fairPicker.hasReady;
    const { waiting, yielded } = state.jobs.counts;
    return yielded > 0 || (this.keyOrder?.hasReady ?? waiting > 0);
  }

  get postponedBelow(): number {
    return this.#postponedBelow;
  }

  /** Hands out no job below an offset until the next call. Such a job still blocks its key. */
  postponeBelow(offset: number): void {
    if (offset === this.#postponedBelow) return;
    this.#postponedBelow = offset;
    this.keyOrder?.postponeBelow(offset);
    this.fairPicker?.postponeBelow(offset);
  }

  take(request: LockRequest, nowMs: number): NewLock | undefined {
    if (!this.hasWork) return undefined;
    const draft = this.#draft;
    const { maxJobs } = request;
    const picked = this.fairPicker?.pick(maxJobs) ?? this.#pickWithYielded(maxJobs);
    if (picked.length === 0) return undefined;
    const token = draft.set.lastToken + 1;
    const ranges = ascending(picked);
    const { lockMs, workerId, start } = request;
    const worker = truncateUtf8(request.worker, WORKER_BYTES_MAX);
    draft.decide({ type: "take", ranges, token, worker, lockMs, timeMs: nowMs, start, workerId });
    draft.count("taken", countOf(ranges));
    this.#lockRanges.set(token, ranges);
    this.renew(token);
    // A worker must not start a prefetched job with one attempt, and may not know of a new setting.
    const toldAttempts = start === "ahead" && draft.definition.attempts === 1 ? 1 : undefined;
    const jobs = picked.map((run): TakenRange => {
      const { offset, count, priority, failedCount } = run;
      const attempts = run.retry?.attempts ?? toldAttempts;
      const plain = { offset, count, priority, attempt: failedCount + 1 };
      const range = attempts === undefined ? plain : { ...plain, attempts };
      const runsAlone =
        start !== undefined && isSuspect(run, attempts ?? draft.definition.attempts);
      return runsAlone ? { ...range, isSuspect: true } : range;
    });
    return { token, lockMs, jobs };
  }

  /** Restarts a lock's timer. Returns false if the lock has already ended. */
  renew(token: number): boolean {
    const lock = this.#draft.state.locks.get(token);
    if (lock !== undefined) this.#timer.start(token, lock.lockMs);
    return lock !== undefined;
  }

  /** The jobs of a settlement that its holder still has. */
  heldOf(settlement: Settlement): readonly JobRun[] {
    return this.#held(settlement, settlement.holder);
  }

  settle(settlements: readonly Settlement[], nowMs: number): readonly RefusedRange[] {
    const refused: RefusedRange[] = [];
    for (const [index, settlement] of settlements.entries()) {
      const held = this.#held(settlement, settlement.holder, (range, reason) => {
        const refusal = { offset: range.offset, count: range.count, index, reason };
        const isExpired = this.#hasExpired(settlement.holder, range);
        refused.push(isExpired ? { ...refusal, isExpired } : refusal);
      });
      this.#applySettlement(held, settlement, nowMs);
    }
    return refused;
  }

  /**
   * Ends a lock whose time is up. That counts as a failed attempt, because a job that crashes its
   * worker would otherwise be retried for ever. If the worker declared when it starts its jobs,
   * only the jobs that `isBlamed` picks fail. Returns the jobs that the lock held.
   */
  expire(token: number, nowMs: number): readonly JobRange[] {
    const lock = this.#draft.state.locks.get(token);
    const held = this.#heldUnder(token);
    if (lock === undefined) return [];
    const message = `${lock.worker} neither settled its jobs nor renewed its lock within ${lock.lockMs} ms`;
    this.#draft.count("expired", lock.jobCount);
    const { start } = lock;
    const { attempts } = this.#draft.definition;
    const isCrash = start !== undefined;
    const fails = (run: JobRun): boolean =>
      !isCrash || isBlamed(run, start, attemptsOf(run, attempts));
    const staying = removeAborted(this.#draft, held);
    const spared = staying.filter((run) => !fails(run));
    if (spared.length > 0) this.#requeue(ascending(spared), nowMs, 0, { isCrash });
    const how = { failure: truncateFailure({ code: LOCK_EXPIRED, message }), isCrash };
    for (const runs of byRetryState(staying.filter(fails))) this.#fail(runs, how, undefined, nowMs);
    this.#forget(token);
    this.#expired.set(token, ascending(held));
    const [oldest = token] = this.#expired.keys();
    if (this.#expired.size > EXPIRED_LOCKS_MAX) this.#expired.delete(oldest);
    return held;
  }

  giveBack(worker: string, action: "retry" | "release", nowMs: number): void {
    const name = truncateUtf8(worker, WORKER_BYTES_MAX);
    const failure = { code: "", message: `${name} left without settling its jobs` };
    const tokens = [...this.#draft.state.locks].filter(([, lock]) => lock.worker === name);
    for (const [token] of tokens)
      this.#applySettlement(this.#heldUnder(token), { action, failure }, nowMs);
  }

  lockedFor(workerId: number): readonly LockedRange[] {
    const ranges: LockedRange[] = [];
    for (const [token, lock] of this.#draft.state.locks) {
      if (lock.workerId !== workerId) continue;
      for (const { offset, count } of this.#heldUnder(token)) ranges.push({ token, offset, count });
    }
    return ranges;
  }

  /** Stops the timers of locks whose records were deleted. */
  forgetEndedLocks(): void {
    for (const token of this.#lockRanges.keys()) {
      if (!this.#draft.state.locks.has(token)) this.#forget(token);
    }
  }

  #pickWithYielded(maxJobs: number): readonly JobRun[] {
    this.#yielded.admitByCredit(maxJobs);
    let picked = this.#pick(maxJobs);
    if (picked.length === 0 && this.#yielded.admit(maxJobs)) picked = this.#pick(maxJobs);
    this.#yielded.noteTaken(countOf(picked));
    return picked;
  }

  #pick(maxJobs: number): readonly JobRun[] {
    const draft = this.#draft;
    // When entries are scarce, hand out only jobs that have their own entry, and so need no new
    // one.
    const maySplit = !isFullOfFailures(draft);
    const ready =
      this.keyOrder ??
      waitingJobs(draft.state.jobs, this.#postponedBelow, ({ count }) => maySplit || count === 1);
    return this.#picker.pick(ready, maxJobs, draft.definition.attempts);
  }

  #hasExpired(holder: LockHolder, range: JobRange): boolean {
    const ranges = "token" in holder ? this.#expired.get(holder.token) : undefined;
    return (
      ranges?.some((each) => each.offset < endOf(range) && range.offset < endOf(each)) ?? false
    );
  }

  #heldUnder(token: number): readonly JobRun[] {
    const ranges = this.#lockRanges.get(token) ?? [];
    return ranges.flatMap((range) => this.#held(range, { token }));
  }

  /** Returns the runs in `range` that `holder` has locked, and passes the rest to `onOther`. */
  #held(
    range: JobRange,
    holder: LockHolder,
    onOther?: (range: JobRange, reason: RefusedRange["reason"]) => void,
  ): readonly JobRun[] {
    const { jobs, scannedTo } = this.#draft.state;
    const held: JobRun[] = [];
    const end = endOf(range);
    for (let offset = range.offset; offset < end;) {
      const next = jobs.runAfter(offset);
      if (next === undefined || next.offset > offset) {
        const gapEnd = Math.min(end, offset < scannedTo ? (next?.offset ?? scannedTo) : end);
        onOther?.({ offset, count: gapEnd - offset }, offset < scannedTo ? "finished" : "lost");
        offset = gapEnd;
        continue;
      }
      const run = sliceOf(next, offset, end);
      if (this.#holds(holder, run)) held.push(run);
      else onOther?.(run, "lost");
      offset = endOf(run);
    }
    return held;
  }

  #holds(holder: LockHolder, run: JobRun): boolean {
    if (run.state !== "locked") return false;
    const token = lockTokenOf(run);
    if ("token" in holder) return holder.token === token;
    const worker = this.#draft.state.locks.get(token)?.worker;
    return worker === holder.worker || worker === truncateUtf8(holder.worker, WORKER_BYTES_MAX);
  }

  #applySettlement(
    held: readonly JobRun[],
    answer: Omit<Settlement, keyof JobRange | "holder">,
    now: number,
  ) {
    if (held.length === 0) return;
    const draft = this.#draft;
    const { action, delayMs } = answer;
    if (action === "renew") {
      for (const run of held) this.renew(lockTokenOf(run));
      return;
    }
    if (action === "begin") {
      const suspects = held.filter((run) => {
        const { suspicion } = run;
        const hasCrashed = suspicion !== SUSPICION.none && suspicion !== SUSPICION.alone;
        return hasCrashed && draft.state.locks.get(lockTokenOf(run))?.start !== undefined;
      });
      if (suspects.length > 0) draft.decide({ type: "begin", ranges: ascending(suspects) });
      return;
    }
    if (action === "progress") {
      for (const run of held) this.progress.set(run, answer.progress ?? "null");
      return;
    }
    const others = removeAborted(draft, held);
    if (others !== held) this.#applySettlement(others, answer, now);
    else if (action === "done") {
      draft.decide({ type: "done", ranges: ascending(held) });
      draft.count("done", countOf(held));
    } else if (action === "release") {
      const yields = answer.yields === true;
      this.#requeue(ascending(held), now, delayMs ?? 0, { yields });
      draft.count("released", countOf(held));
    } else {
      const failure = truncateFailure(answer.failure ?? NO_FAILURE);
      const delay = action === "fail" ? "never" : delayMs;
      for (const runs of byRetryState(held)) this.#fail(runs, { failure }, delay, now);
    }
    for (const run of held) {
      const token = lockTokenOf(run);
      if (!draft.state.locks.has(token)) this.#forget(token);
    }
  }

  /** Records a failed attempt. All `runs` must have the same `failedCount` and `retry`. */
  #fail(
    runs: readonly JobRun[],
    how: ReturnReason & { readonly failure: JobFailure },
    delay: number | "never" | undefined,
    nowMs: number,
  ) {
    const draft = this.#draft;
    const settings = retrySettings(draft.definition, runs[0]?.retry);
    const { attempts, backoffMs } = settings;
    const ranges = ascending(runs);
    const failedCount = runs[0]?.failedCount ?? 0;
    if (delay === "never" || failedCount + 1 >= attempts) {
      const dead = { state: "dead", timeMs: nowMs, isCounted: true, ...how } as const;
      draft.decide({ type: "back", ranges, ...dead });
      draft.count("dead", countOf(ranges));
      return;
    }
    draft.count("retried", countOf(ranges));
    if (delay !== undefined || backoffMs === 0) {
      this.#requeue(ranges, nowMs, delay ?? 0, how);
      return;
    }
    const { leastMs, mostMs } = backoffRange(settings, failedCount);
    for (const share of sharesOf(ranges, JITTER_TIMES_MAX)) {
      this.#requeue(share, nowMs, leastMs + (mostMs - leastMs) * this.#random.fraction(), how);
    }
  }

  #requeue(ranges: readonly JobRange[], nowMs: number, delayMs: number, how: ReturnReason): void {
    const { failure, isCrash, yields = false } = how;
    const [now, later] = yields
      ? (["yielded", "resting"] as const)
      : (["waiting", "retrying"] as const);
    const state = delayMs > 0 ? later : now;
    const timeMs = delayMs > 0 ? Math.min(nowMs + Math.ceil(delayMs), DUE_MS_MAX) : nowMs;
    const isCounted = failure !== undefined;
    countSuperseded(this.#draft, ranges);
    this.#draft.decide({ type: "back", ranges, state, timeMs, isCounted, failure, isCrash });
  }

  #forget(token: number): void {
    this.#lockRanges.delete(token);
    this.#timer.stop(token);
  }
}

/** Groups the runs that a failure treats alike. */
function byRetryState(runs: readonly JobRun[]): Iterable<readonly JobRun[]> {
  return Map.groupBy(runs, ({ failedCount, retry }) =>
    retry === undefined ? failedCount : [failedCount, ...encodeRetry(retry)].join(),
  ).values();
}
