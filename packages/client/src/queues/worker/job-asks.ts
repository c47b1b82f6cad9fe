import type { JobStart } from "@stratalog/protocol";
import { planAsks } from "../core/ask-plan.ts";
import { JOB_RELEASED } from "../core/settlement.ts";
import type { HeldJob } from "./held-job.ts";
import type { JobExecutor } from "./job-executor.ts";
import type { LeaderLinks } from "./leader-links.ts";

/** After a job that must not be prefetched, the worker asks only for free slots for this long. */
const PREFETCH_PAUSE_MS = 500;

/** Asks the leaders for as many jobs as a worker has room for. */
export class JobAsks {
  /** Mean size of the jobs that came last. */
  jobBytes = 1;
  readonly #links: LeaderLinks;
  readonly #executor: JobExecutor;
  #lastId = 0;
  #prefetchesFromMs = Number.NEGATIVE_INFINITY;

  constructor(links: LeaderLinks, executor: JobExecutor) {
    this.#links = links;
    this.#executor = executor;
  }

  /** `unstartedCount` is the number of jobs that have arrived and wait in the worker. */
  send(isTaking: boolean, unstartedCount: number, nowMs: number): void {
    const { all } = this.#links;
    const serving = this.#links.serving.filter(({ hasBetterRoute }) => !hasBetterRoute);
    const prefetches =
      isTaking &&
      nowMs >= this.#prefetchesFromMs &&
      !serving.some(({ layout }) => layout?.forbidsPrefetch === true);
    const slack = prefetches ? this.#executor.aheadCount(nowMs, this.jobBytes) : 0;
    let room = isTaking ? this.#executor.freeCount + slack - unstartedCount : 0;
    for (const link of all) {
      if (serving.includes(link)) continue;
      room -= link.askedCount;
      if (link.isWaiting) link.recall();
    }
    const { recalls, asks } = planAsks(serving, { room, slack });
    for (const link of recalls) link.recall();
    let freeSlots = serving.reduce((left, link) => left - link.askedCount, room - slack);
    for (const { source, maxJobs, waits } of asks) {
      freeSlots -= maxJobs;
      this.#lastId = (this.#lastId + 1) >>> 0;
      source.ask(this.#lastId, { maxJobs, waits, askedMs: nowMs, start: this.#startOf(freeSlots) });
    }
  }

  /**
   * Gives back the prefetched jobs that have a single attempt, to get them again for a free slot.
   * A crash costs prefetched jobs no attempt, so they could start twice. A suspect cannot, because
   * it is announced.
   */
  screenPrefetched(jobs: readonly HeldJob[], nowMs: number): void {
    for (const job of jobs) {
      if (job.ownAttempts !== 1 || job.isSuspect) continue;
      job.settle(JOB_RELEASED);
      this.#prefetchesFromMs = nowMs + PREFETCH_PAUSE_MS;
    }
  }

  /** `freeSlots` is what is left when the ask is filled; below 0 its jobs may have to wait. */
  #startOf(freeSlots: number): JobStart {
    if (this.#executor.suspects === undefined) return "JOB_START_UNSPECIFIED";
    return freeSlots >= 0 ? "JOB_START_AT_ONCE" : "JOB_START_AHEAD";
  }
}
