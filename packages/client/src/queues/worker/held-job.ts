import { CodedError, type Logger, SUBCODE, type Timer } from "@stratalog/base";
import type { JobRange } from "@stratalog/protocol";
import type { HeldLock } from "../core/held-lock.ts";
import { type Outcome, JOB_DONE, JOB_RELEASED } from "../core/settlement.ts";
import type { FailureWording } from "../../handlers/failure-log.ts";
import type { Job, JobHandle } from "./job.ts";
import type { Reported } from "./report-box.ts";

/** Sends the outcomes of jobs to their leaders. */
export interface Settler {
  readonly logger: Logger;
  send(job: HeldJob): void;
  sendProgress(job: HeldJob, progress: unknown): Promise<void>;
  doneWith(job: HeldJob, returned: unknown): Outcome;
  releaseAndHold(job: HeldJob, outcome: Outcome): Promise<void>;
}

/** A job from its arrival at a worker until a broker has its outcome. */
export class HeldJob implements JobHandle, Reported {
  readonly lock: HeldLock<HeldJob>;
  readonly offset: number;
  readonly attempt: number;
  /** Undefined if the queue's limit applies. */
  readonly ownAttempts: number | undefined;
  readonly priority: number;
  /** Workers have died while they held it, so it runs alone. */
  readonly isSuspect: boolean;
  readonly arrivedMs: number;
  /** Undefined until its batch has been read, and once neither handler nor `onError` needs it. */
  record: Job<unknown, unknown> | undefined;
  /** The application has got it. */
  isStarted = false;
  isSettled = false;
  /** The job was cancelled while locked, so the broker removes it regardless of its outcome. */
  isCancelled = false;
  /** The newest progress, as a number or as JSON text. */
  progress: number | string | undefined;
  /** Counts once it is settled. */
  outcome: Outcome = JOB_RELEASED;
  settledMs = 0;
  isRepeated = false;
  /** Present when the application has settled it by hand. */
  answer: PromiseWithResolvers<void> | undefined;
  onReceipt: (() => void) | undefined;
  /** Is cancelled when the job is settled. */
  timer: Timer | undefined;
  /** Why its signal has aborted. */
  abortReason: CodedError | undefined;
  readonly #settler: Settler;
  /** Replaces any outcome that the job gets, unless the application releases it. */
  #interruption:
    | { readonly outcome: Outcome; readonly settled: PromiseWithResolvers<void> }
    | undefined;
  /** Made on demand, because it costs more than a quick job. */
  #controller: AbortController | undefined;

  constructor(
    lock: HeldLock<HeldJob>,
    range: JobRange,
    offset: number,
    arrival: { readonly settler: Settler; readonly nowMs: number },
  ) {
    this.lock = lock;
    this.offset = offset;
    this.attempt = range.attempt;
    this.ownAttempts = range.attempts;
    this.priority = range.priority;
    this.isSuspect = range.isSuspect;
    this.arrivedMs = arrival.nowMs;
    this.#settler = arrival.settler;
    lock.jobs.add(this);
  }

  get token(): number {
    return this.lock.token;
  }

  get logger(): Logger {
    return this.#settler.logger;
  }

  get signal(): AbortSignal {
    if (this.#controller === undefined) {
      this.#controller = new AbortController();
      if (this.abortReason !== undefined) this.#controller.abort(this.abortReason);
    }
    return this.#controller.signal;
  }

  /** Whether the application may have cut its work short because of the signal. */
  get mayHaveStopped(): boolean {
    return this.#controller !== undefined && this.abortReason !== undefined;
  }

  abort(reason: CodedError): void {
    this.abortReason ??= reason;
    this.#controller?.abort(reason);
  }

  setProgress(progress: unknown): Promise<void> {
    return this.#settler.sendProgress(this, progress);
  }

  /** A job that has started keeps its lock until it is settled, so that no successor overlaps it. */
  cancel(queue: string): void {
    const [{ partition }, { offset }] = [this.lock, this];
    const details = { subcode: SUBCODE.jobCancelled, queue, partition, offset };
    const message = `job ${partition}/${offset} of queue ${queue} was cancelled`;
    this.isCancelled = true;
    if (this.isStarted) this.abort(new CodedError("ABORTED", message, { details }));
    else this.settle(JOB_RELEASED);
  }

  get keepsResult(): boolean {
    return this.lock.keepsResults;
  }

  /** The outcome for a success. The value is serialized only if it will be kept. */
  doneWith(returned: unknown): Outcome {
    return this.keepsResult && !this.isSettled ? this.#settler.doneWith(this, returned) : JOB_DONE;
  }

  /** Sends the outcome, unless the job has one. */
  settle(outcome: Outcome): void {
    if (this.isSettled) return;
    this.isSettled = true;
    const forced = this.answer === undefined ? this.#interruption?.outcome : undefined;
    this.outcome = forced ?? outcome;
    this.timer?.cancel();
    this.lock.jobs.delete(this);
    this.#settler.send(this);
    this.#interruption?.settled.resolve();
  }

  /** Settles the job over the application's head, and tells it by the signal. */
  takeAway(outcome: Outcome, reason: CodedError): void {
    this.settle(outcome);
    this.abort(reason);
  }

  /** Like `takeAway`, but the application may still release the job. Resolves once it is settled. */
  interrupt(outcome: Outcome, reason: CodedError): Promise<void> {
    const { settled } = (this.#interruption ??= {
      outcome,
      settled: Promise.withResolvers<void>(),
    });
    this.abort(reason);
    // An application that has never looked at the signal cannot react to it.
    if (!this.mayHaveStopped) this.settle(outcome);
    return settled.promise;
  }

  settleByHand(outcome: Outcome): Promise<void> {
    if (this.#interruption !== undefined && outcome.action !== "release") this.settle(outcome);
    if (this.isSettled) return this.#settleAgain(outcome);
    this.answer = Promise.withResolvers<void>();
    // A handler need not await the answer: the worker logs a refusal.
    this.answer.promise.catch(() => {});
    this.settle(outcome);
    return this.answer.promise;
  }

  releaseAndHold(outcome: Outcome): Promise<void> {
    if (this.isSettled) return this.#settleAgain(outcome);
    return this.#settler.releaseAndHold(this, outcome);
  }

  #settleAgain({ action }: Outcome): Promise<void> {
    if (this.answer !== undefined && action === this.outcome.action) return this.answer.promise;
    const { abortReason: cause } = this;
    const why = cause?.message ?? `it has been settled as "${this.outcome.action}"`;
    const message = `the job at ${this.lock.partition}/${this.offset} is no longer held: ${why}`;
    const refusal = Promise.reject(new CodedError("LOCK_LOST", message, { cause }));
    // As above; the signal has aborted already.
    refusal.catch(() => {});
    return refusal;
  }
}

/** Makes the jobs of a new lock, sorted by offset. */
export function holdJobs(
  lock: HeldLock<HeldJob>,
  ranges: readonly JobRange[],
  arrival: { readonly settler: Settler; readonly nowMs: number },
): HeldJob[] {
  const jobs: HeldJob[] = [];
  for (const range of ranges.toSorted((a, b) => a.offset - b.offset)) {
    for (let offset = range.offset; offset < range.offset + range.count; offset++) {
      jobs.push(new HeldJob(lock, range, offset, arrival));
    }
  }
  return jobs;
}

/** How the log of failures names the jobs of a queue. */
export function jobWording(queue: string): FailureWording<HeldJob> {
  return {
    fields: { queue },
    items: `jobs of queue ${queue}`,
    advice: "peek shows each job's error",
    describe: ({ lock: { partition }, offset, attempt }) => ({
      name: `job ${partition}/${offset} of queue ${queue}`,
      partition,
      offset,
      attempt,
    }),
  };
}
