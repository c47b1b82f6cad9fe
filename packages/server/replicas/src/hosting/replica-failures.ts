import { type BrokerId, type Clock, type Logger, messageOf } from "@stratalog/base";

/** The attempts repeat every second, and a line for each would flood the log. */
const LOG_REPEAT_MS = 60_000;

interface ReplicaFailuresOptions {
  readonly broker: BrokerId;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Reports why replicas cannot be opened or removed, in the log and to the health check. */
export class ReplicaFailures {
  readonly #options: ReplicaFailuresOptions;
  #errors: readonly unknown[] = [];
  #loggedAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: ReplicaFailuresOptions) {
    this.#options = options;
  }

  /** Takes the errors of the latest attempt, one for each replica that failed. */
  note(errors: readonly unknown[]): void {
    const { clock, logger } = this.#options;
    this.#errors = errors;
    if (errors.length === 0 || clock.monotonicMs() - this.#loggedAtMs < LOG_REPEAT_MS) return;
    this.#loggedAtMs = clock.monotonicMs();
    const fields = { error: errors[0], replicas: errors.length };
    logger.error(fields, "a replica could not be opened or removed; retrying");
  }

  /** Empty if the latest attempt succeeded. */
  get warnings(): readonly string[] {
    const { length } = this.#errors;
    if (length === 0) return [];
    const replicas = length === 1 ? "1 replica" : `${length} replicas`;
    const reason = messageOf(this.#errors[0]);
    // The system gives the same error for both, and a disk without inodes may look empty.
    const advice = reason.includes("ENOSPC") ? "; check the disk's free space and free inodes" : "";
    return [`broker ${this.#options.broker} cannot open or remove ${replicas}: ${reason}${advice}`];
  }
}
