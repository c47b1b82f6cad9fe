import { RefusalLog } from "@stratalog/base";
import type { PartContext } from "@stratalog/partition";
import type { JobRange } from "../core/job.ts";
import { countOf, endOf } from "../core/job-run.ts";
import type { QueueDraft } from "../core/queue-draft.ts";
import type { Lock } from "../core/queue-state.ts";

/** Logs a queue's expired locks at a limited rate, because a dead worker cannot report them. */
export class ExpiryLog {
  readonly #partition: string;
  readonly #draft: QueueDraft;
  readonly #log: RefusalLog;

  constructor({ state, logger, clock }: PartContext, draft: QueueDraft) {
    this.#partition = state.name;
    this.#draft = draft;
    this.#log = new RefusalLog(logger, clock);
  }

  /** Must be called once the jobs that the lock `held` have their new states. */
  note({ worker, lockMs }: Lock, held: readonly JobRange[]): void {
    const { definition, state } = this.#draft;
    const lock = { partition: this.#partition, queue: definition.name, worker, lockMs };
    const warn = (jobs: readonly JobRange[], message: string): void => {
      if (jobs[0] === undefined) return;
      const fields = { ...lock, firstOffset: jobs[0].offset, jobCount: countOf(jobs) };
      this.#log.warn(message, fields, message);
    };
    const dead = held.flatMap((jobs) => [...state.jobs.runs(["dead"], jobs.offset, endOf(jobs))]);
    warn(held, "a lock has expired, because its worker neither settled its jobs nor renewed it");
    warn(dead, "jobs are dead, because the lock of their last attempt has expired");
  }
}
