import { present } from "@stratalog/base";
import type { JobOutcome, JobRange } from "@stratalog/queues";
import type { JobChange } from "@stratalog/queues/testing";
import { must } from "@stratalog/simulator";
import type { QueueCoverage } from "../coverage.ts";
import type { LeaderClocks } from "./leader-clocks.ts";
import {
  endingOf,
  type LedgerJob,
  type LedgerLock,
  type LedgerQueue,
  type LockEnding,
} from "./ledger-queue.ts";
import { type LockLedger, offsetsOf } from "./lock-ledger.ts";
import type { OptionRules } from "./option-rules.ts";
import type { OutcomeLedger } from "./outcome-ledger.ts";
import type { RequestBook, Verdict } from "./request-book.ts";
import { TakeOrderRules } from "./take-order-rules.ts";

/** What the rules need of the whole partition. */
export interface ChangeContext {
  readonly requests: RequestBook;
  readonly clocks: LeaderClocks;
  readonly locks: LockLedger;
  readonly coverage: QueueCoverage;
  readonly optionRules: OptionRules;
  readonly outcomes: OutcomeLedger;
  /** At its bound of entries a queue passes over jobs that would need another one. */
  readonly hasRoom: boolean;
  readonly lookAheadMax: number;
  readonly logStartOffset: number;
  onLocked(queue: number, lock: LedgerLock): void;
  onFinished(queue: number, offset: number): void;
}

type Change<Type> = Extract<JobChange, { type: Type }>;

const JITTER_FACTOR = 1.25;

/** Applies the committed changes of one queue to its plain map, and checks that each was right. */
export class ChangeRules {
  readonly queue: LedgerQueue;
  readonly #context: ChangeContext;
  readonly #takeOrder: TakeOrderRules;
  readonly #number: number;

  constructor(queue: LedgerQueue, context: ChangeContext) {
    this.queue = queue;
    this.#context = context;
    this.#takeOrder = new TakeOrderRules(context.coverage);
    this.#number = queue.definition.number;
  }

  apply(change: JobChange, term: number): void {
    switch (change.type) {
      case "scan":
        return this.#scan(change);
      case "take":
        return this.#take(change, term);
      case "begin":
        for (const job of this.#jobsIn(change.ranges)) this.#begin(job);
        return;
      case "abort":
        for (const job of this.#jobsIn(change.ranges)) this.#abort(job);
        return;
      case "done":
        for (const job of this.#jobsIn(change.ranges)) this.#done(job, term);
        return;
      case "back":
        // A record with a bad header may have been cancelled before the queue looked at it.
        for (const offset of change.ranges.flatMap(offsetsOf)) this.#back(offset, change);
        return;
      case "due":
        for (const job of this.#jobsIn(change.ranges)) this.#makeDue(job);
        return;
      case "revive":
        for (const job of this.#jobsIn(change.ranges)) this.#revive(job);
        return;
      case "replace":
        for (const offset of change.ranges.flatMap(offsetsOf)) this.#replace(offset);
        return;
      case "skip":
        return this.#skip(change.offset);
    }
  }

  shiftBackoffs(shiftMs: number): void {
    const { clocks, coverage } = this.#context;
    if (shiftMs === 0) return;
    must(clocks.isSkewed, `backoffs move only for a wrong clock: by ${shiftMs} ms`);
    for (const job of this.queue.jobs.values()) {
      if (job.state !== "retrying" && job.state !== "resting") continue;
      job.dueMs += shiftMs;
      coverage.add("backoff moved");
    }
  }

  #jobsIn(ranges: readonly JobRange[]): readonly LedgerJob[] {
    return ranges.flatMap(offsetsOf).map((offset) => {
      const job = this.queue.jobs.get(offset);
      must(job !== undefined, `a job that is done stays done: ${this.#name({ offset })}`);
      return job;
    });
  }

  #name({ offset }: Pick<LedgerJob, "offset">): string {
    return `offset ${offset} of queue ${this.#number}`;
  }

  #scan({ runs, endOffset }: Change<"scan">): void {
    for (const run of runs) {
      for (const offset of offsetsOf(run)) {
        const job = this.queue.jobs.get(offset);
        if (job?.state !== "unseen" && job?.state !== "delayed") continue;
        job.state = run.state === "waiting" ? "waiting" : "delayed";
        if (run.state === "folded") this.#context.coverage.add("job folded");
        const isOnTime = run.state === "waiting" || run.stamp <= job.dueMs;
        must(isOnTime, `a job waits no longer than asked: ${this.#name(job)}`);
      }
    }
    for (const job of this.queue.inState("unseen")) {
      if (job.offset >= endOffset) break;
      // A scan leaves out the jobs that its own later records replace.
      const mayBeReplaced = this.queue.definition.isUniqueByKey === true;
      must(mayBeReplaced, `no job is passed over: ${this.#name(job)}`);
      this.#replace(job.offset);
    }
  }

  #replace(offset: number): void {
    const job = this.queue.jobs.get(offset);
    // The job was cancelled before its scan, or that scan has left it out.
    if (job === undefined) return;
    this.#context.optionRules.checkReplaced(this.queue, job);
    if (job.state === "locked" || job.state === "dead") job.isSuperseded = true;
    else this.#finish(job, "replaced");
  }

  #take({ ranges, token, worker, lockMs, start }: Change<"take">, term: number): void {
    const { clocks, coverage, hasRoom, lookAheadMax } = this.#context;
    const jobs = this.#jobsIn(ranges);
    for (const job of jobs) {
      const name = this.#name(job);
      must(job.state === "waiting", `only waiting jobs go out: ${name} is ${job.state}`);
      must(job.dueMs <= clocks.latestMs, `no job goes out early: ${name} is due at ${job.dueMs}`);
      must(!job.made.hasBadHeader || job.isRevived, `a bad header makes a dead letter: ${name}`);
    }
    this.#takeOrder.checkKeys(this.queue, jobs);
    const seesAll = this.queue.readyInSight(lookAheadMax).length === this.queue.ready().length;
    if (!hasRoom || !seesAll) this.#takeOrder.skipTake(jobs.length);
    else if (this.queue.definition.isFairByKey === true)
      this.#takeOrder.checkFair(this.queue, jobs);
    else this.#takeOrder.checkPriorities(this.queue, jobs, term);
    const attempts = new Map(jobs.map((job) => [job.offset, job.failedCount + 1]));
    const single = jobs.filter((job) => this.queue.retryOf(job).attempts === 1);
    const lock = {
      token,
      term,
      worker,
      lockMs,
      start,
      attempts,
      onlyAttempts: new Map(single.map((job) => [job.offset, job.starts])),
      endings: new Map<number, LockEnding>(),
    };
    this.#context.onLocked(this.#number, lock);
    for (const job of jobs) {
      coverage.add(job.lock === undefined ? "taken" : "taken again");
      job.state = "locked";
      job.lock = lock;
    }
    this.#context.optionRules.checkRunning(this.queue, term);
    this.#context.optionRules.checkRunningPerKey(this.queue, term);
  }

  #begin(job: LedgerJob): void {
    const isAsked =
      job.state === "locked" && this.#verdictsOn(job).some(({ action }) => action === "begin");
    must(isAsked && job.crashCount > 0, `only its holder begins a suspect: ${this.#name(job)}`);
    job.isAlone = true;
    this.#context.coverage.add("begun alone");
  }

  #abort(job: LedgerJob): void {
    const isOrdered = this.#context.requests.isOrdered("abort", this.#number, job);
    must(isOrdered, `only an operator aborts, and only a locked job: ${this.#name(job)}`);
    job.isAborted = true;
    this.#context.coverage.add("aborted");
  }

  /** The log does not say why an aborted job ends. Unless its holder let go, the lock expired. */
  #endAborted(job: LedgerJob): void {
    const { locks, coverage } = this.#context;
    const { token, endings } = present(job.lock, "lock");
    const isSettled = this.#verdictsOn(job).some(({ action }) => action !== "begin");
    if (!isSettled && locks.isTold(this.#number, job.offset, token)) {
      locks.onExpired(token);
      coverage.add("aborted job expired");
    }
    endings.set(job.offset, "aborted");
    this.#finish(job, "cancelled");
  }

  #done(job: LedgerJob, term: number): void {
    if (job.isAborted === true) return this.#endAborted(job);
    const { requests, coverage } = this.#context;
    if (job.state === "locked") {
      const isDone = this.#verdictsOn(job).some(({ action }) => action === "done");
      must(isDone, `only its holder ends a locked job: ${this.#name(job)}`);
      job.lock?.endings.set(job.offset, "done");
      if (job.lock?.term !== term) coverage.add("done under a later leader");
    } else {
      const isPurged = requests.isOrdered("purge", this.#number, job);
      must(isPurged, `no job is passed over: ${this.#name(job)} was ${job.state}`);
    }
    coverage.add(job.state === "locked" ? "done" : "purged");
    this.#finish(job, job.state === "locked" ? "done" : "cancelled");
  }

  #back(offset: number, change: Change<"back">): void {
    const { locks, coverage } = this.#context;
    const [job, name] = [this.queue.jobs.get(offset), this.#name({ offset })];
    if (change.failure?.code === "INVALID_HEADER") {
      if (job === undefined) return;
      const isBad = job.made.hasBadHeader && job.lock === undefined;
      must(isBad && change.state === "dead" && !change.isCounted, `its header is good: ${name}`);
      job.state = "dead";
      return this.#noteOutcome(job, "dead");
    }
    must(job?.state === "locked", `only a locked job comes back: ${name} is ${job?.state}`);
    must(job.isAborted !== true, `an aborted job never comes back: ${name}`);
    const lock = present(job.lock, "lock");
    const isCrash = change.isCrash === true;
    const isExpired = isCrash || change.failure?.code === "LOCK_EXPIRED";
    if (isExpired) locks.onExpired(lock.token);
    must(isCrash === (isExpired && lock.start !== undefined), `a crash is remembered: ${name}`);
    const verdicts = isExpired ? [this.#verdictOfExpiry(job, lock)] : this.#verdictsOn(job);
    const verdict = verdicts.find((each) => this.#follows(job, each, change));
    // The broker itself releases what did not fit into its answer.
    const isTold = locks.isTold(this.#number, offset, lock.token);
    const isReturned = !isExpired && !isTold && !change.isCounted && change.state === "waiting";
    must(
      verdict !== undefined || isReturned,
      `a job comes back as its holder said: ${name} after ${job.failedCount} failures is ` +
        `${change.state} from ${change.timeMs}, by ${JSON.stringify(verdicts)}`,
    );
    const action = verdict?.action ?? "release";
    lock.endings.set(offset, isExpired ? "expired" : endingOf(action));
    job.state = change.state;
    job.dueMs = change.state === "retrying" || change.state === "resting" ? change.timeMs : 0;
    if (change.isCounted) this.#countFailure(job);
    if (job.isAlone) job.crashCount = 2;
    if (isCrash) job.crashCount = Math.min(2, job.crashCount + 1);
    else if (change.isCounted) job.crashCount = 0;
    job.isAlone = false;
    if (isCrash && !change.isCounted) coverage.add("spared by a crash");
    if (job.state === "yielded" || job.state === "resting") coverage.add("yielded");
    if (job.state === "dead")
      coverage.add(action === "fail" ? "dead by its worker" : "dead by attempts");
    else coverage.add(isExpired ? "expired" : action === "retry" ? "retried" : "released");
    this.#endIfDeadOrSuperseded(job);
  }

  #countFailure(job: LedgerJob): void {
    job.failedCount++;
    if (job.made.attempts === undefined && job.made.backoffMs === undefined) return;
    this.#context.coverage.add("failed under its own retry settings");
  }

  #endIfDeadOrSuperseded(job: LedgerJob): void {
    if (job.state === "dead") return this.#noteOutcome(job, "dead");
    if (job.isSuperseded !== true) return;
    this.#context.coverage.add("replaced job left its lock");
    this.#finish(job, "replaced");
  }

  /** An expired lock is a retry for a job that can be blamed, and a release for any other. */
  #verdictOfExpiry(job: LedgerJob, lock: LedgerLock): Verdict {
    const { isAlone, crashCount, failedCount } = job;
    const { attempts } = this.queue.retryOf(job);
    const mayFail = crashCount < 2 && (attempts === 1 || failedCount + 1 < attempts);
    const isBlamed = lock.start === undefined || isAlone || (lock.start === "at-once" && mayFail);
    return { action: isBlamed ? "retry" : "release", askedMs: 0 };
  }

  /** Whether a change is what a verdict asks for: the attempt, the state and the time. */
  #follows(job: LedgerJob, verdict: Verdict, change: Change<"back">): boolean {
    const { action, delayMs, askedMs } = verdict;
    const { attempts, backoffMs, backoffMaxMs } = this.queue.retryOf(job);
    if (action === "done" || action === "begin") return false;
    if (change.isCounted !== (action !== "release")) return false;
    const hasYielded = change.state === "yielded" || change.state === "resting";
    if (hasYielded && verdict.yields !== true) return false;
    const isLast = action === "fail" || (action === "retry" && job.failedCount + 1 >= attempts);
    if (isLast) return change.state === "dead";
    const usualMs = action === "retry" ? backoffMs << job.failedCount : 0;
    const leastMs = delayMs ?? Math.min(usualMs, Math.max(backoffMs, backoffMaxMs / JITTER_FACTOR));
    const mostMs = delayMs ?? Math.min(usualMs * JITTER_FACTOR, backoffMaxMs);
    if (leastMs === 0) return change.state === (hasYielded ? "yielded" : "waiting");
    const { latestMs, isSkewed } = this.#context.clocks;
    const isLateEnough = isSkewed || change.timeMs >= askedMs + leastMs;
    const isTimed = change.state === (hasYielded ? "resting" : "retrying");
    return isTimed && isLateEnough && change.timeMs <= latestMs + mostMs;
  }

  #verdictsOn({ offset, lock }: LedgerJob): readonly Verdict[] {
    return this.#context.requests.verdictsOn(this.#number, offset, present(lock, "lock"));
  }

  #makeDue(job: LedgerJob): void {
    const isTimed = ["delayed", "retrying", "resting", "yielded"].includes(job.state);
    must(isTimed, `only a job with a time becomes due: ${this.#name(job)} is ${job.state}`);
    job.state = job.state === "resting" ? "yielded" : "waiting";
  }

  #revive(job: LedgerJob): void {
    const isOrdered =
      job.state === "dead" && this.#context.requests.isOrdered("revive", this.#number, job);
    must(isOrdered, `only an operator revives, and only the dead: ${this.#name(job)}`);
    Object.assign(job, {
      state: "waiting",
      failedCount: 0,
      crashCount: 0,
      isRevived: true,
      starts: [],
      dueMs: 0,
    });
    this.#context.outcomes.onVoided(this.#number, job.offset);
    this.#context.coverage.add("revived");
  }

  #skip(offset: number): void {
    const { logStartOffset, coverage } = this.#context;
    must(offset <= logStartOffset, `only jobs without a record are lost: below ${offset}`);
    for (const job of this.queue.jobs.values()) {
      if (job.offset >= offset) break;
      this.queue.lostCount++;
      coverage.add("lost to a deletion");
      this.#finish(job, "lost");
    }
  }

  #noteOutcome({ offset, lock }: LedgerJob, outcome: JobOutcome): void {
    const ending = { offset, outcome, lock: outcome === "done" ? lock : undefined };
    this.#context.outcomes.onEnded(this.queue.definition, ending);
  }

  #finish(job: LedgerJob, outcome: JobOutcome): void {
    const { offset } = job;
    this.#noteOutcome(job, outcome);
    this.queue.jobs.delete(offset);
    this.#context.onFinished(this.#number, offset);
  }
}
