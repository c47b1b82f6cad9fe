import type { Logger } from "@stratalog/base";
import { encodeProgress } from "../core/job-progress.ts";
import type { HeldJob } from "./held-job.ts";
import type { Reported } from "./report-box.ts";

/** Keeps a message to a broker small, however many jobs report their progress. */
const UNANSWERED_MAX = 2_000;

/**
 * Brings the newest progress of a worker's jobs to their leaders, at most once per tick. A job has
 * one report on its way at a time, so a report that is sent again cannot overwrite a newer one.
 */
export class ProgressReports {
  readonly #queue: string;
  readonly #logger: Logger;
  readonly #unsent = new Set<HeldJob>();
  readonly #unanswered = new Set<HeldJob>();
  #isDue = true;
  #hasWarned = false;

  constructor(queue: string, logger: Logger) {
    this.#queue = queue;
    this.#logger = logger;
  }

  get unansweredCount(): number {
    return this.#unanswered.size;
  }

  /** Progress is only for display, so a wrong value gets a warning and does not fail its job. */
  set(job: HeldJob, progress: unknown): void {
    if (job.isSettled) return;
    const encoded = encodeProgress(progress);
    if (typeof encoded === "object") this.#warn(job, encoded.problem);
    else if (encoded !== job.progress) {
      job.progress = encoded;
      this.#unsent.add(job);
    }
  }

  /** Sends the progress of these jobs again, because their leader may not have it. */
  repeat(jobs: Iterable<HeldJob>): void {
    for (const job of jobs) if (job.progress !== undefined) this.#unsent.add(job);
  }

  tick(): void {
    this.#isDue = true;
  }

  /** The reports to send now. */
  take(nowMs: number): readonly Reported[] {
    if (!this.#isDue || this.#unsent.size === 0) return [];
    this.#isDue = false;
    const reports: Reported[] = [];
    for (const job of this.#unsent) {
      const hasRoom = !this.#unanswered.has(job) && this.#unanswered.size < UNANSWERED_MAX;
      if (job.isSettled) this.#unsent.delete(job);
      else if (hasRoom) reports.push(this.#report(job, nowMs));
    }
    return reports;
  }

  #warn({ lock: { partition }, offset }: HeldJob, problem: string): void {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    const queue = this.#queue;
    const text = `a report of job ${partition}/${offset} of queue ${queue} is dropped: ${problem}`;
    this.#logger.warn({ queue, partition, offset }, text);
  }

  #report(job: HeldJob, settledMs: number): Reported {
    const { lock, token, offset } = job;
    this.#unsent.delete(job);
    this.#unanswered.add(job);
    const outcome = { action: "progress", progress: String(job.progress) } as const;
    const onReceipt = (): void => void this.#unanswered.delete(job);
    return {
      lock,
      token,
      offset,
      outcome,
      settledMs,
      onReceipt,
      answer: undefined,
      isRepeated: false,
    };
  }
}
