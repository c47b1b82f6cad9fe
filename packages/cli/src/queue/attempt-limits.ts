import { machineClock } from "@stratalog/base";
import type { Job, Queue, QueueSummary } from "@stratalog/client";
import { ATTEMPTS_HEADER } from "@stratalog/record-batch";

/** How long a worker waits for the queue's settings, and how long it then trusts them. */
const READ_MS_MAX = 1_000;

/** Tells how many attempts a job has in all. */
export class AttemptLimits {
  readonly #queue: Queue;
  #queueAttempts: number;
  #reading = Promise.resolve();
  #readMs = -Infinity;

  constructor(queue: Queue, atStart: QueueSummary) {
    this.#queue = queue;
    this.#queueAttempts = atStart.attempts;
  }

  /** Answers from the settings as they were last read. */
  lastKnown(job: Job): number {
    return Number(job.header(ATTEMPTS_HEADER) ?? this.#queueAttempts);
  }

  /** Reads the settings again, because they may have changed since the start. */
  async current(job: Job): Promise<number> {
    if (job.header(ATTEMPTS_HEADER) === undefined) await this.#read();
    return this.lastKnown(job);
  }

  #read(): Promise<void> {
    if (machineClock.monotonicMs() - this.#readMs > READ_MS_MAX) {
      this.#readMs = machineClock.monotonicMs();
      this.#reading = this.#queue.settings({ signal: AbortSignal.timeout(READ_MS_MAX) }).then(
        ({ attempts }) => void (this.#queueAttempts = attempts),
        // Without an answer, the earlier settings stand.
        () => {},
      );
    }
    return this.#reading;
  }
}
