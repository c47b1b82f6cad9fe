import { present } from "@stratalog/base";
import { Failures } from "./failures.ts";
import type { JobOutcome, JobRange, JobStart } from "./job.ts";
import { endOf, type JobRun, lockTokenOf, survivesReplacement, SUSPICION } from "./job-run.ts";
import { JobTable } from "./job-table.ts";
import type { OutcomeTable } from "./outcomes/outcome-table.ts";
import type { JobChange } from "./queue-change.ts";

/** The lock that one `take` has created. It ends when its last job leaves it. */
export interface Lock {
  readonly worker: string;
  readonly lockMs: number;
  readonly takenMs: number;
  jobCount: number;
  /** Undefined if the worker did not declare it. Every job then counts as started. */
  readonly start: JobStart | undefined;
  /** Unlike the name, this is not shared with another worker or with a restarted process. */
  readonly workerId: number | undefined;
}

/**
 * The replicated state of one queue in one partition.
 *
 * Invariant: a job below `scannedTo` that has no run has left the queue, and `outcomes` tells how.
 */
export class QueueState {
  readonly isOrderedByKey: boolean;
  /** The queue has scanned every record below this offset. */
  scannedTo: number;
  lostCount = 0;
  jobs = new JobTable();
  failures = new Failures();
  /** By token. */
  locks = new Map<number, Lock>();
  /** Cancelled jobs at or above `scannedTo`. */
  cancelled = new Set<number>();
  /** Cancelled jobs that are still locked. */
  aborted = new Set<number>();
  /** Undefined until the change "outcomes". */
  outcomes: OutcomeTable | undefined;

  constructor(offset: number, isOrderedByKey: boolean) {
    this.scannedTo = offset;
    this.isOrderedByKey = isOrderedByKey;
  }

  /** Every job below this offset is done. */
  get doneOffset(): number {
    return this.jobs.runAfter(0)?.offset ?? this.scannedTo;
  }

  /** Returns a deep copy. Changing either state does not affect the other. */
  clone(): QueueState {
    const clone = new QueueState(this.scannedTo, this.isOrderedByKey);
    clone.lostCount = this.lostCount;
    clone.jobs.copyFrom(this.jobs);
    clone.failures = this.failures.clone();
    clone.locks = new Map([...this.locks].map(([token, lock]) => [token, { ...lock }]));
    clone.cancelled = new Set(this.cancelled);
    clone.aborted = new Set(this.aborted);
    clone.outcomes = this.outcomes?.clone();
    return clone;
  }

  apply(change: JobChange): void {
    switch (change.type) {
      case "scan":
        return this.#scan(change.runs, change.endOffset);
      case "take": {
        const { token, worker, lockMs, timeMs, start, workerId } = change;
        const lock = { worker, lockMs, takenMs: timeMs, jobCount: 0, start, workerId };
        this.locks.set(token, lock);
        return this.#update(change.ranges, (run) => {
          lock.jobCount += run.count;
          return { ...run, state: "locked", stamp: token };
        });
      }
      case "begin":
        for (const range of change.ranges) {
          this.jobs.update(range, (run) => ({ ...run, suspicion: SUSPICION.alone }));
        }
        return;
      case "abort":
        for (const range of change.ranges) {
          for (let at = range.offset; at < endOf(range); at++) this.aborted.add(at);
        }
        return;
      case "done":
        for (const range of change.ranges) {
          for (let at = Math.max(range.offset, this.scannedTo); at < endOf(range); at++) {
            this.cancelled.add(at);
          }
        }
        return this.#done(change.ranges);
      case "replace":
        for (const range of change.ranges) this.#replace(range);
        return;
      case "back":
        return this.#update(change.ranges, (run) => {
          const back = this.#back(run, change);
          return run.isSuperseded === true ? this.#replaced(back) : back;
        });
      case "due":
        return this.#update(change.ranges, (run) => {
          return { ...run, state: run.state === "resting" ? "yielded" : "waiting" };
        });
      case "revive":
        return this.#update(change.ranges, (run) => {
          this.failures.remove(run);
          const fresh = { stamp: change.timeMs, failedCount: 0, suspicion: 0, codeNumber: 0 };
          return { ...run, state: "waiting", ...fresh };
        });
      case "skip":
        return this.#skip(change.offset);
    }
  }

  #scan(runs: readonly JobRun[], endOffset: number): void {
    let gapFrom = this.scannedTo;
    for (const run of runs) {
      if (run.offset >= this.scannedTo) {
        this.#noteGap(gapFrom, run.offset, "not-found");
        gapFrom = endOf(run);
        this.jobs.append(run);
        continue;
      }
      this.jobs.update(run, (known) =>
        known.state === "folded" ? { ...run, offset: known.offset, count: known.count } : known,
      );
    }
    this.#noteGap(gapFrom, endOffset, "not-found");
    this.#remove(this.#advance(endOffset));
  }

  #done(ranges: readonly JobRange[]): void {
    // Removing a job also takes it out of `aborted`, so the aborted ones leave first.
    if (this.aborted.size > 0) {
      const aborted: JobRange[] = [];
      for (const range of ranges) {
        for (let { offset } = range; offset < endOf(range); offset++) {
          if (this.aborted.has(offset)) aborted.push({ offset, count: 1 });
        }
      }
      this.#remove(aborted, (run) => this.outcomes?.add(run, "cancelled"));
    }
    this.#remove(ranges, (run) => this.outcomes?.add(run, this.#outcomeOfDone(run)));
  }

  #outcomeOfDone({ state }: JobRun): JobOutcome {
    if (state === "locked") return "done";
    return state === "dead" ? "dead" : "cancelled";
  }

  #replace(range: JobRange): void {
    this.jobs.update(range, (run) => this.#replaced(run));
    // The scan in the same command has left out the jobs that were replaced before they had a run.
    for (const known of this.outcomes?.within(range.offset, endOf(range)) ?? []) {
      if (known.outcome === "not-found") this.outcomes?.add(known, "replaced");
    }
  }

  /** Lists records that `scannedTo` is about to pass although they have no run. */
  #noteGap(offset: number, end: number, outcome: JobOutcome): void {
    if (offset < end) this.outcomes?.add({ offset, count: end - offset }, outcome);
  }

  #skip(offset: number): void {
    const unscannedCount = Math.max(0, offset - this.scannedTo);
    this.#noteGap(this.scannedTo, offset, "lost");
    this.lostCount += unscannedCount - this.#advance(offset).length;
    this.#remove([{ offset: 0, count: offset }], (run) => {
      this.lostCount += run.count;
      this.outcomes?.add(run, run.state === "dead" ? "dead" : "lost");
    });
  }

  /** Raises `scannedTo`, and returns the cancelled jobs that it has passed. */
  #advance(offset: number): readonly JobRange[] {
    this.scannedTo = Math.max(this.scannedTo, offset);
    const passed: JobRange[] = [];
    for (const cancelled of this.cancelled) {
      if (cancelled >= offset) continue;
      this.cancelled.delete(cancelled);
      passed.push({ offset: cancelled, count: 1 });
    }
    for (const job of passed) this.outcomes?.add(job, "cancelled");
    return passed;
  }

  #back(run: JobRun, change: Extract<JobChange, { type: "back" }>): JobRun {
    const { state, timeMs: stamp, isCounted, failure } = change;
    const failedCount = run.failedCount + (isCounted ? 1 : 0);
    const codeNumber = failure === undefined ? run.codeNumber : this.failures.add(run, failure);
    // A worker that reports a failure has survived the job, which clears the suspicion. A release
    // does not.
    const kept = isCounted ? SUSPICION.none : run.suspicion;
    const suspicion = Math.min(change.isCrash === true ? run.suspicion + 1 : kept, SUSPICION.twice);
    return { ...run, state, stamp, failedCount, suspicion, codeNumber };
  }

  #replaced(run: JobRun): JobRun | undefined {
    if (survivesReplacement(run)) return { ...run, isSuperseded: true };
    this.failures.remove(run);
    this.outcomes?.add(run, "replaced");
    return undefined;
  }

  #remove(ranges: readonly JobRange[], onRemoved?: (run: JobRun) => void): void {
    this.#update(ranges, (run) => {
      if (run.failedCount > 0 || run.state === "dead") this.failures.remove(run);
      onRemoved?.(run);
      return undefined;
    });
    if (this.jobs.entryCount === 0) this.failures.forgetCodes();
  }

  /** Applies `change` to the runs in the ranges, and removes locked ones from their locks. */
  #update(ranges: readonly JobRange[], change: (run: JobRun) => JobRun | undefined): void {
    for (const range of ranges) {
      this.jobs.update(range, (run) => {
        if (run.state === "locked") {
          const lock = present(this.locks.get(lockTokenOf(run)), "the lock of a locked job");
          for (let at = run.offset; this.aborted.size > 0 && at < endOf(run); at++) {
            this.aborted.delete(at);
          }
          lock.jobCount -= run.count;
          if (lock.jobCount === 0) this.locks.delete(lockTokenOf(run));
        }
        return change(run);
      });
    }
  }
}
