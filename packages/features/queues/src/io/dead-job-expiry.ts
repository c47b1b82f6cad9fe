import { slowestWallMs } from "@stratalog/base";
import type { PartContext } from "@stratalog/partition";
import { ascending, countOf } from "../core/job-run.ts";
import { oldDeadJobs, oldestDeadMs } from "../core/old-dead-jobs.ts";
import type { QueueDraft } from "../core/queue-draft.ts";

/** Jobs that died one by one also expire one by one, so the log sums them up. */
const LOG_INTERVAL_MS = 60_000;

/** Removes the jobs of a queue that have been dead for its `keepDeadMs`. */
export class DeadJobExpiry {
  readonly #context: PartContext;
  readonly #draft: QueueDraft;
  /** A deleted queue has no definition any more when it is closed. */
  readonly #queueName: string;
  #unloggedCount = 0;
  #loggedAtMs = -Infinity;

  constructor(context: PartContext, draft: QueueDraft) {
    this.#context = context;
    this.#draft = draft;
    this.#queueName = draft.definition.name;
  }

  /** Called once a second. Removes at most `stepJobsMax` jobs. */
  maintain(): void {
    const { definition, state } = this.#draft;
    const { keepDeadMs } = definition;
    if (keepDeadMs !== undefined && state.jobs.counts.dead > 0) this.#remove(keepDeadMs);
    if (this.#context.clock.monotonicMs() - this.#loggedAtMs >= LOG_INTERVAL_MS) this.#log();
  }

  close(): void {
    this.#log();
  }

  #remove(keepDeadMs: number): void {
    const draft = this.#draft;
    const { jobs } = draft.state;
    const nowMs = slowestWallMs(this.#context.clock, keepDeadMs, "counted", oldestDeadMs(jobs));
    const ranges = ascending(oldDeadJobs(jobs, nowMs - keepDeadMs, draft.limits.stepJobsMax));
    if (ranges.length === 0) return;
    draft.decide({ type: "done", ranges });
    draft.count("evicted", countOf(ranges));
    this.#unloggedCount += countOf(ranges);
  }

  #log(): void {
    if (this.#unloggedCount === 0) return;
    const { state, logger, clock } = this.#context;
    const fields = { partition: state.name, queue: this.#queueName, jobCount: this.#unloggedCount };
    logger.info(fields, "removed dead jobs that were older than keepDeadMs");
    [this.#unloggedCount, this.#loggedAtMs] = [0, clock.monotonicMs()];
  }
}
