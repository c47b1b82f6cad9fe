import type { JobState, QueueDefinition, Settlement } from "@stratalog/queues";
import type { SimJob } from "./sim-job.ts";

/** A job that is not done. "unseen": the queue has not looked at its record yet. */
export interface LedgerJob {
  readonly offset: number;
  readonly made: SimJob;
  state: JobState | "unseen";
  failedCount: number;
  /** No worker may get it before this time. */
  dueMs: number;
  isRevived: boolean;
  /** Its present lock, or its last one. */
  lock: LedgerLock | undefined;
}

/** One take in the log. */
export interface LedgerLock {
  readonly token: number;
  readonly term: number;
  readonly worker: string;
  readonly lockMs: number;
  /** The attempt of each job, by offset. */
  readonly attempts: ReadonlyMap<number, number>;
  /** By offset. */
  readonly endings: Map<number, LockEnding>;
}

/** How a job left its lock. */
export type LockEnding = "done" | "failed" | "released" | "expired";

/** What the log shows of a worker's answer. */
export function endingOf(action: Settlement["action"]): LockEnding {
  if (action === "done") return action;
  return action === "release" ? "released" : "failed";
}

const STATE_NUMBERS = { waiting: 1, delayed: 2, locked: 3, retrying: 4, dead: 5 } as const;

/** One queue as a plain map from offset to job, from its opening or last reset on. */
export class LedgerQueue {
  readonly definition: QueueDefinition;
  /** By offset, ascending. */
  readonly jobs = new Map<number, LedgerJob>();
  lostCount = 0;

  constructor(definition: QueueDefinition) {
    this.definition = definition;
  }

  /** Infinity when every job is done. */
  get firstOffset(): number {
    return this.jobs.keys().next().value ?? Infinity;
  }

  add(offset: number, made: SimJob): void {
    const dueMs = made.hasBadHeader ? 0 : (made.dueMs ?? 0);
    const fresh = { state: "unseen", failedCount: 0, isRevived: false, lock: undefined } as const;
    this.jobs.set(offset, { offset, made, dueMs, ...fresh });
  }

  inState(...states: readonly LedgerJob["state"][]): LedgerJob[] {
    return [...this.jobs.values()].filter(({ state }) => states.includes(state));
  }

  /** The jobs that may go out now, ascending. */
  ready(): readonly LedgerJob[] {
    const waiting = this.inState("waiting");
    if (!this.definition.isOrderedByKey) return waiting;
    const firsts = new Map<string | number, LedgerJob>();
    const lineOf = ({ made, offset }: LedgerJob): string | number => made.key ?? offset;
    for (const job of waiting.toReversed()) firsts.set(lineOf(job), job);
    for (const job of this.inState("waiting", "locked", "retrying")) {
      if (job.state !== "waiting" || job.failedCount > 0) firsts.set(lineOf(job), job);
    }
    return waiting.filter((job) => firsts.get(lineOf(job)) === job);
  }

  /** Equal for equal states. See {@link digestOfJob}. */
  get digest(): number {
    let digest = this.lostCount;
    for (const { offset, state, failedCount, lock } of this.jobs.values()) {
      if (state === "unseen") continue;
      digest = digestOfJob(digest, { offset, state, failedCount, token: lock?.token ?? 0 });
    }
    return digest;
  }
}

/** Adds a job to the digest of a queue. The token counts only while the job is locked. */
export function digestOfJob(
  digest: number,
  job: { offset: number; state: JobState; failedCount: number; token: number },
): number {
  const token = job.state === "locked" ? job.token : 0;
  const value = ((job.offset * 4099 + token) * 31 + job.failedCount) * 7 + STATE_NUMBERS[job.state];
  return (Math.imul(digest, 0x01000193) + value) | 0;
}
