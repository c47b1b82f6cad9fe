import { CodedError, type Logger } from "@stratalog/base";
import type { AbortedJob } from "@stratalog/protocol";
import type { HeldLock } from "../core/held-lock.ts";
import { JOB_RELEASED } from "../core/settlement.ts";
import type { HeldJob } from "./held-job.ts";
import type { Reported } from "./report-box.ts";

type Lock = HeldLock<HeldJob>;

/** How often a worker looks at its locks, links and waiting jobs. */
export const TICK_MS = 100;
/** Many locks end for one reason, which is logged once in this time. */
const WARNING_PAUSE_MS = 1_000;

/** A delay of this share of a lock's time puts the lock at risk if it happens again and again. */
const RISKY_SHARE = 0.1;

/** A worker's locks: finds those to renew, and tells the application of those that have ended. */
export class LockWatch {
  readonly #queue: string;
  readonly #logger: Logger;
  readonly #locks = new Set<Lock>();
  #isRenewing = true;
  #tickedMs: number;
  /** When the last tick ran, or all locks were last renewed. */
  #attendedMs: number;
  /** For how long the locks may go without attention. It is always longer than a tick. */
  #unattendedMsMax = Number.POSITIVE_INFINITY;
  /** The last time that the event loop stood still for longer than a tick. */
  #block = { endMs: Number.NEGATIVE_INFINITY, durationMs: 0 };
  #warnedMs = Number.NEGATIVE_INFINITY;

  constructor(queue: string, logger: Logger, nowMs: number) {
    this.#queue = queue;
    this.#logger = logger;
    this.#tickedMs = this.#attendedMs = nowMs;
  }

  /** Returns whether the lock has been so long on its way that it needs a renewal first. */
  add(lock: Lock, nowMs: number): boolean {
    this.#locks.add(lock);
    this.#unattendedMsMax = Math.max(1.5 * TICK_MS, RISKY_SHARE * lock.lockMs);
    return lock.ageMs(nowMs) >= this.#unattendedMsMax;
  }

  /** Whether the event loop has been blocked for a risky share of a lock's time. */
  isBehind(nowMs: number): boolean {
    return nowMs - this.#attendedMs >= this.#unattendedMsMax;
  }

  /** Returns every lock that still holds, for a renewal before its time. */
  catchUp(nowMs: number): Lock[] {
    this.#attendedMs = nowMs;
    if (!this.#isRenewing) return [];
    return [...this.#locks].filter((lock) => lock.jobs.size > 0 && this.check(lock, nowMs));
  }

  /** Lets the locks run out. */
  stopRenewing(): void {
    this.#isRenewing = false;
  }

  /** The jobs that have not been settled. */
  jobs(): HeldJob[] {
    return [...this.#locks].flatMap((lock) => [...lock.jobs]);
  }

  /** Returns the locks that are due for a renewal. */
  tick(nowMs: number): Lock[] {
    this.#noteBlock(nowMs);
    this.#tickedMs = this.#attendedMs = nowMs;
    const due: Lock[] = [];
    for (const lock of this.#locks) {
      if (lock.jobs.size === 0) this.#locks.delete(lock);
      else if (this.check(lock, nowMs) && lock.needsRenewal(nowMs)) due.push(lock);
    }
    return this.#isRenewing ? due : [];
  }

  /** Whether a lock holds. One that has run out is lost from now on. */
  check(lock: Lock, nowMs: number): boolean {
    if (lock.isValid(nowMs)) return true;
    const why = this.#isRenewing
      ? "no leader has answered its renewal in time"
      : "its loop has ended, and it was not settled";
    this.lose(lock, nowMs, why);
    return false;
  }

  /** Aborts the signals of a lock's running jobs, and gives the others back. */
  lose(lock: Lock, nowMs: number, why: string): void {
    if (lock.isLost || lock.jobs.size === 0) return;
    lock.isLost = true;
    for (const job of lock.jobs) {
      const error = this.explain(job, nowMs, why);
      if (job.isStarted) job.abort(error);
      else job.settle(JOB_RELEASED);
    }
  }

  /** Cancels those of the jobs that this worker holds. Returns the ones that are still running. */
  cancel(aborted: readonly AbortedJob[]): readonly HeldJob[] {
    const meant = new Set(aborted.map((job) => `${job.partition}/${job.offset}/${job.token}`));
    const jobs = this.jobs().filter((job) =>
      meant.has(`${job.lock.partition}/${job.offset}/${job.token}`),
    );
    for (const job of jobs) job.cancel(this.#queue);
    return jobs.filter(({ isSettled }) => !isSettled);
  }

  /** Logs that a job's lock has ended, and returns that as an error. */
  explain(
    { lock, offset }: Pick<Reported, "lock" | "offset">,
    nowMs: number,
    why: string,
  ): CodedError {
    this.#noteBlock(nowMs);
    const { partition, lockMs } = lock;
    const blockedMs = Math.round(this.#block.durationMs);
    const wasBlocked = blockedMs > lockMs / 2 && nowMs - this.#block.endMs < lockMs;
    const reason = wasBlocked
      ? `the event loop was blocked for ${blockedMs} ms; raise lockMs, or use a worker thread`
      : why;
    const queue = this.#queue;
    const details = { queue, partition, offset, lockMs, ...(wasBlocked ? { blockedMs } : {}) };
    const job = `job ${partition}/${offset} of queue ${queue}`;
    const message = `${job} has lost its lock of ${lockMs} ms: ${reason}`;
    if (nowMs - this.#warnedMs >= WARNING_PAUSE_MS) {
      this.#warnedMs = nowMs;
      this.#logger.warn(details, message);
    }
    return new CodedError("LOCK_LOST", message, { details });
  }

  #noteBlock(nowMs: number): void {
    const durationMs = nowMs - this.#tickedMs;
    if (durationMs > 2 * TICK_MS) this.#block = { endMs: nowMs, durationMs };
  }
}
