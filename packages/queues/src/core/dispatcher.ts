import type { Random } from "@stratalog/base";
import { DUE_MS_MAX } from "@stratalog/record-batch";
import { cutFailure, cutText, LOCK_EXPIRED } from "./failures.ts";
import type {
  JobFailure,
  JobRange,
  LockHolder,
  RefusedRange,
  Settlement,
  TakenRange,
} from "./job.ts";
import { JobPicker, waitingJobs } from "./job-picker.ts";
import { ascending, countOf, endOf, type JobRun, sharesOf, sliceOf } from "./job-run.ts";
import { KeyOrder } from "./key-order.ts";
import { isFullOfFailures, type QueueDraft } from "./queue-draft.ts";
import { WORKER_BYTES_MAX } from "./queue-limits.ts";

/** A back-off is longer by up to this share, so that jobs which failed together come back apart. */
const JITTER_SHARE = 0.25;
/** Each time costs a change and an entry, and one lock may have thousands of jobs. */
const JITTER_TIMES_MAX = 16;
const NO_FAILURE: JobFailure = { code: "", message: "" };

/** A lock that was decided. */
export interface NewLock {
  readonly token: number;
  readonly lockMs: number;
  readonly jobs: readonly TakenRange[];
}

/** Tells the leader's clock when a lock's time begins, and when it no longer matters. */
export interface LockTimer {
  start(token: number, lockMs: number): void;
  stop(token: number): void;
}

/** A leader's decisions between one queue and its workers. Times are the wall clock's. */
export class Dispatcher {
  readonly keyOrder: KeyOrder | undefined;
  readonly #draft: QueueDraft;
  readonly #random: Random;
  readonly #timer: LockTimer;
  readonly #picker = new JobPicker();
  /** By token: where the jobs of a lock lie. Some may have left it since. */
  readonly #lockRanges = new Map<number, readonly JobRange[]>();

  /** Locks of earlier leaders get their whole time again: renewals are not in the log. */
  constructor(draft: QueueDraft, random: Random, timer: LockTimer) {
    this.#draft = draft;
    this.#random = random;
    this.#timer = timer;
    const { jobs, locks, isOrderedByKey } = draft.state;
    this.keyOrder = isOrderedByKey ? new KeyOrder(jobs) : undefined;
    const ranges = new Map([...locks.keys()].map((token): [number, JobRun[]] => [token, []]));
    for (const run of jobs.runs(["locked"])) ranges.get(run.stamp)?.push(run);
    for (const [token, runs] of ranges) {
      this.#lockRanges.set(token, ascending(runs));
      this.renew(token);
    }
  }

  get hasWork(): boolean {
    const { definition, state, set, limits } = this.#draft;
    if (definition.isPaused || set.lockCount >= limits.locksMax) return false;
    return this.keyOrder?.hasReady ?? state.jobs.counts.waiting > 0;
  }

  take(request: { worker: string; maxJobs: number; lockMs: number }, nowMs: number) {
    if (!this.hasWork) return undefined;
    const draft = this.#draft;
    // A job that has an entry of its own needs no further one, whatever becomes of it.
    const maySplit = !isFullOfFailures(draft);
    const ready =
      this.keyOrder ?? waitingJobs(draft.state.jobs, ({ count }) => maySplit || count === 1);
    const picked = this.#picker.pick(ready, request.maxJobs, draft.definition.attempts);
    if (picked.length === 0) return undefined;
    const [token, ranges, { lockMs }] = [draft.set.lastToken + 1, ascending(picked), request];
    const worker = cutText(request.worker, WORKER_BYTES_MAX);
    draft.decide({ type: "take", ranges, token, worker, lockMs, timeMs: nowMs });
    draft.count("taken", countOf(ranges));
    this.#lockRanges.set(token, ranges);
    this.renew(token);
    const jobs = picked.map(({ offset, count, priority, failedCount }) => {
      return { offset, count, priority, attempt: failedCount + 1 };
    });
    return { token, lockMs, jobs } satisfies NewLock;
  }

  /** Returns false when the lock has ended. */
  renew(token: number): boolean {
    const lock = this.#draft.state.locks.get(token);
    if (lock !== undefined) this.#timer.start(token, lock.lockMs);
    return lock !== undefined;
  }

  settle(settlements: readonly Settlement[], nowMs: number): readonly RefusedRange[] {
    const refused: RefusedRange[] = [];
    for (const [index, settlement] of settlements.entries()) {
      const held = this.#held(settlement, settlement.holder, (range, reason) => {
        refused.push({ offset: range.offset, count: range.count, index, reason });
      });
      this.#act(held, settlement, nowMs);
    }
    return refused;
  }

  /** The lock's time is over. That counts as a failed attempt, or a crash would repeat for ever. */
  expire(token: number, nowMs: number): void {
    const lock = this.#draft.state.locks.get(token);
    const held = this.#heldUnder(token);
    if (lock === undefined) return;
    const message = `${lock.worker} neither answered nor renewed its lock within ${lock.lockMs} ms`;
    this.#draft.count("expired", lock.jobCount);
    this.#act(held, { action: "retry", failure: { code: LOCK_EXPIRED, message } }, nowMs);
  }

  giveBack(worker: string, action: "retry" | "release", nowMs: number): void {
    const name = cutText(worker, WORKER_BYTES_MAX);
    const failure = { code: "", message: `${name} left without an answer` };
    const tokens = [...this.#draft.state.locks].filter(([, lock]) => lock.worker === name);
    for (const [token] of tokens) this.#act(this.#heldUnder(token), { action, failure }, nowMs);
  }

  /** Stops the timers of locks whose records were deleted. */
  forgetEndedLocks(): void {
    for (const token of this.#lockRanges.keys()) {
      if (!this.#draft.state.locks.has(token)) this.#forget(token);
    }
  }

  #heldUnder(token: number): readonly JobRun[] {
    const ranges = this.#lockRanges.get(token) ?? [];
    return ranges.flatMap((range) => this.#held(range, { token }));
  }

  /** The runs of a range that a holder has locked. */
  #held(
    range: JobRange,
    holder: LockHolder,
    onOther?: (range: JobRange, reason: RefusedRange["reason"]) => void,
  ): readonly JobRun[] {
    const { jobs, scannedTo } = this.#draft.state;
    const held: JobRun[] = [];
    const end = endOf(range);
    for (let offset = range.offset; offset < end; ) {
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

  #holds(holder: LockHolder, { state, stamp }: JobRun): boolean {
    if (state !== "locked") return false;
    if ("token" in holder) return holder.token === stamp;
    const worker = this.#draft.state.locks.get(stamp)?.worker;
    return worker === holder.worker || worker === cutText(holder.worker, WORKER_BYTES_MAX);
  }

  #act(held: readonly JobRun[], answer: Omit<Settlement, keyof JobRange | "holder">, now: number) {
    if (held.length === 0) return;
    const draft = this.#draft;
    const { action, delayMs } = answer;
    if (action === "renew") {
      for (const { stamp } of held) this.renew(stamp);
      return;
    }
    if (action === "done") {
      draft.decide({ type: "done", ranges: ascending(held) });
      draft.count("done", countOf(held));
    } else if (action === "release") {
      this.#back(ascending(held), now, delayMs ?? 0, undefined);
      draft.count("released", countOf(held));
    } else {
      const failure = cutFailure(answer.failure ?? NO_FAILURE);
      const delay = action === "fail" ? "never" : delayMs;
      for (const runs of byFailedCount(held)) this.#fail(runs, failure, delay, now);
    }
    for (const { stamp } of held) if (!draft.state.locks.has(stamp)) this.#forget(stamp);
  }

  /** `runs` have all failed equally often. */
  #fail(
    runs: readonly JobRun[],
    failure: JobFailure,
    delay: number | "never" | undefined,
    nowMs: number,
  ) {
    const draft = this.#draft;
    const { attempts, backoffMs, backoffMaxMs } = draft.definition;
    const [ranges, failedCount] = [ascending(runs), runs[0]?.failedCount ?? 0];
    if (delay === "never" || failedCount + 1 >= attempts) {
      const dead = { state: "dead", timeMs: nowMs, isCounted: true, failure } as const;
      draft.decide({ type: "back", ranges, ...dead });
      draft.count("dead", countOf(ranges));
      return;
    }
    draft.count("retried", countOf(ranges));
    if (delay !== undefined || backoffMs === 0) {
      this.#back(ranges, nowMs, delay ?? 0, failure);
      return;
    }
    const waitMs = Math.min(backoffMs * 2 ** failedCount, backoffMaxMs);
    for (const share of sharesOf(ranges, JITTER_TIMES_MAX)) {
      const jitterMs = waitMs * JITTER_SHARE * this.#random.fraction();
      this.#back(share, nowMs, waitMs + jitterMs, failure);
    }
  }

  /** With a failure an attempt is spent. */
  #back(ranges: readonly JobRange[], nowMs: number, delayMs: number, failure?: JobFailure): void {
    const state = delayMs > 0 ? "retrying" : "waiting";
    const timeMs = delayMs > 0 ? Math.min(nowMs + Math.ceil(delayMs), DUE_MS_MAX) : nowMs;
    const isCounted = failure !== undefined;
    this.#draft.decide({ type: "back", ranges, state, timeMs, isCounted, failure });
  }

  #forget(token: number): void {
    this.#lockRanges.delete(token);
    this.#timer.stop(token);
  }
}

function byFailedCount(runs: readonly JobRun[]): Iterable<readonly JobRun[]> {
  const groups = new Map<number, JobRun[]>();
  for (const run of runs) {
    const group = groups.get(run.failedCount) ?? [];
    groups.set(run.failedCount, group);
    group.push(run);
  }
  return groups.values();
}
