import type { JobStart, Settlement } from "@stratalog/queues";
import type { QueueDefinition, RunState } from "@stratalog/queues/testing";
import { hashGroupOf } from "../colliding-keys.ts";
import type { SimJob } from "../sim-job.ts";

/** The ledger knows a folded job as a delayed one. */
type LedgerJobState = Exclude<RunState, "folded">;

/** A job that is not done. "unseen": the queue has not looked at its record yet. */
export interface LedgerJob {
  readonly offset: number;
  readonly made: SimJob;
  state: LedgerJobState | "unseen";
  failedCount: number;
  /** Locks with a `start` that have expired over it since its last ordinary failure, up to two. */
  crashCount: number;
  /** Its present holder has begun to run it alone. */
  isAlone: boolean;
  /** No worker may get it before this time. */
  dueMs: number;
  /** Its handlers' runs since it was added or revived. */
  starts: HandlerStart[];
  isRevived: boolean;
  /** It was replaced while it was locked or dead, and must never wait again. */
  isSuperseded?: boolean;
  /** It was cancelled while it was locked, and ends with that lock. */
  isAborted?: boolean;
  /** Its present lock, or its last one. */
  lock: LedgerLock | undefined;
}

/** One run of a handler. */
export interface HandlerStart {
  readonly token: number;
  /** The application has asked for another run, by releasing the job. */
  isGivenBack: boolean;
}

/** One take in the log. */
export interface LedgerLock {
  readonly token: number;
  readonly term: number;
  readonly worker: string;
  readonly lockMs: number;
  readonly start: JobStart | undefined;
  /** The attempt of each job, by offset. */
  readonly attempts: ReadonlyMap<number, number>;
  /** The `starts` of the jobs that have only one attempt, by offset. */
  readonly onlyAttempts: ReadonlyMap<number, HandlerStart[]>;
  /** By offset. */
  readonly endings: Map<number, LockEnding>;
}

/** How a job left its lock. */
export type LockEnding = "done" | "failed" | "released" | "expired" | "aborted";

/** What the log shows of a worker's answer. */
export function endingOf(action: Settlement["action"]): LockEnding {
  if (action === "done") return action;
  return action === "release" ? "released" : "failed";
}

const STATE_NUMBERS = {
  waiting: 1,
  delayed: 2,
  locked: 3,
  retrying: 4,
  dead: 5,
  yielded: 6,
  resting: 7,
} as const;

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
    this.jobs.set(offset, {
      offset,
      made,
      dueMs,
      ...fresh,
      crashCount: 0,
      isAlone: false,
      starts: [],
    });
  }

  /** A job's own settings override the queue's. */
  retryOf({ made }: LedgerJob): Pick<QueueDefinition, "attempts" | "backoffMs" | "backoffMaxMs"> {
    const { attempts = this.definition.attempts, backoffMs = this.definition.backoffMs } = made;
    return { attempts, backoffMs, backoffMaxMs: Math.max(backoffMs, this.definition.backoffMaxMs) };
  }

  inState(...states: readonly LedgerJob["state"][]): LedgerJob[] {
    return [...this.jobs.values()].filter(({ state }) => states.includes(state));
  }

  /** The jobs that may go out now, ascending. */
  ready(): readonly LedgerJob[] {
    const waiting = this.inState("waiting");
    if (!this.definition.isOrderedByKey) return waiting;
    const firsts = new Map<string | number, LedgerJob>();
    // An ordered queue knows only hashes, so colliding keys wait for each other.
    const lineOf = ({ made, offset }: LedgerJob): string | number =>
      hashGroupOf(made.key) ?? offset;
    for (const job of waiting.toReversed()) firsts.set(lineOf(job), job);
    for (const job of this.inState("waiting", "locked", "retrying", "yielded", "resting")) {
      if (job.state !== "waiting" || job.failedCount > 0) firsts.set(lineOf(job), job);
    }
    return waiting.filter((job) => firsts.get(lineOf(job)) === job);
  }

  /** The ready jobs that the look-ahead of a queue that is ordered by key is sure to include. */
  readyInSight(lookAheadMax: number): readonly LedgerJob[] {
    if (!this.definition.isOrderedByKey) return this.ready();
    const untried = this.inState("waiting").filter(({ failedCount }) => failedCount === 0);
    const endOffset = untried[lookAheadMax]?.offset ?? Infinity;
    return this.ready().filter(({ offset, failedCount }) => offset < endOffset || failedCount > 0);
  }

  /** Equal for equal states. See {@link digestOfJob}. */
  get digest(): number {
    let digest = this.lostCount;
    for (const { offset, state, failedCount, crashCount, isAlone, lock } of this.jobs.values()) {
      if (state === "unseen") continue;
      const [suspicion, token] = [isAlone ? 3 : crashCount, lock?.token ?? 0];
      digest = digestOfJob(digest, { offset, state, failedCount, suspicion, token });
    }
    return digest;
  }
}

/** Adds a job to the digest of a queue. The token counts only while the job is locked. */
export function digestOfJob(
  digest: number,
  job: {
    offset: number;
    state: LedgerJobState;
    failedCount: number;
    suspicion: number;
    token: number;
  },
): number {
  const token = job.state === "locked" ? job.token : 0;
  const history = job.failedCount * 4 + job.suspicion;
  const value = ((job.offset * 4099 + token) * 127 + history) * 11 + STATE_NUMBERS[job.state];
  return (Math.imul(digest, 0x01000193) + value) | 0;
}
