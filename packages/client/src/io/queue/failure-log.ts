import type { Timer } from "@stratalog/base";
import { errorChain, errorStack, errorText } from "../../core/error-chain.ts";
import { FailureSampler } from "../../core/queue/failure-sampler.ts";
import type { ClientEnvironment } from "../../ports/environment.ts";
import type { HeldJob } from "./held-job.ts";

const PERIOD_MS = 10_000;
/** The first line of a stack that names a place. */
const TOP_FRAME = /\n +at .*/;

/** Logs why a worker's jobs fail. When many fail alike, it logs some and counts the others. */
export class FailureLog {
  readonly #queue: string;
  readonly #environment: ClientEnvironment;
  #period: { readonly sampler: FailureSampler; readonly timer: Timer } | undefined;
  #isClosed = false;

  constructor(queue: string, environment: ClientEnvironment) {
    this.#queue = queue;
    this.#environment = environment;
  }

  /** `what` continues a sentence about the job, such as "has failed". */
  note({ lock, offset, attempt }: HeldJob, what: string, err: unknown): void {
    if (this.#isClosed) return;
    const { timers, logger } = this.#environment;
    this.#period ??= {
      sampler: new FailureSampler(),
      timer: timers.after(PERIOD_MS, () => this.#endPeriod()),
    };
    const chain = errorChain(err);
    const text = chain.map(errorText).join("; caused by ");
    const origin = TOP_FRAME.exec(errorStack(err) ?? "")?.[0] ?? "";
    if (!this.#period.sampler.admits({ text, origin })) return;
    const stacks = chain.map((error) => errorStack(error) ?? errorText(error));
    const [queue, { partition }] = [this.#queue, lock];
    // pino looks for the error in `err`. `stack` serves loggers that write their fields as JSON.
    logger.warn(
      { queue, partition, offset, attempt, err, stack: stacks.join("\nCaused by: ") },
      `job ${partition}/${offset} of queue ${queue} ${what} in attempt ${attempt}: ${text}`,
    );
  }

  close(): void {
    this.#isClosed = true;
    this.#endPeriod();
  }

  #endPeriod(): void {
    const count = this.#period?.sampler.skippedCount ?? 0;
    this.#period?.timer.cancel();
    this.#period = undefined;
    if (count === 0) return;
    this.#environment.logger.warn(
      { queue: this.#queue, count },
      `${count} more attempts at jobs of queue ${this.#queue} have failed in the last ` +
        `${PERIOD_MS / 1_000} s, and were not logged one by one; peek shows each job's error`,
    );
  }
}
