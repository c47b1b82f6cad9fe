import type { JobStart } from "@stratalog/protocol";
import { planAsks } from "../core/ask-plan.ts";
import { JOB_RELEASED } from "../core/settlement.ts";
import type { HeldJob } from "./held-job.ts";
import type { JobExecutor } from "./job-executor.ts";
import type { LeaderLinks } from "./leader-links.ts";
import type { WorkLink } from "./work-link.ts";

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

  /**
   * Sends and recalls asks, until they match the worker's free slots plus the jobs that it may
   * prefetch. `isTaking` is false while the worker wants no more jobs. `unstartedCount` is the number
   * of jobs that have arrived and wait in the worker.
   */
  send(isTaking: boolean, unstartedCount: number, nowMs: number): void {
    // A link with a better route is about to be replaced, so it gets no new asks.
    const usable = this.#links.serving.filter(({ hasBetterRoute }) => !hasBetterRoute);
    const prefetchCount = isTaking ? this.#prefetchCount(usable, nowMs) : 0;
    const wantedCount = isTaking ? this.#executor.freeCount + prefetchCount - unstartedCount : 0;
    const room = wantedCount - this.#recallAllBut(usable);
    const { recalls, asks } = planAsks(usable, { room, prefetchCount });
    for (const link of recalls) link.recall();
    // The slots that no open ask will fill.
    let freeSlots = usable.reduce((left, link) => left - link.askedCount, room - prefetchCount);
    for (const { source, maxJobs, waits } of asks) {
      freeSlots -= maxJobs;
      this.#lastId = (this.#lastId + 1) >>> 0;
      source.ask(this.#lastId, { maxJobs, waits, askedMs: nowMs, start: this.#startOf(freeSlots) });
    }
  }

  /**
   * Gives back the prefetched jobs that have a single attempt, to get them again for a free slot.
   * A crash costs prefetched jobs no attempt, so they could start twice. A suspect, which is a job
   * that was held by a worker that died, may stay: its leader is notified before it starts.
   */
  screenPrefetched(jobs: readonly HeldJob[], nowMs: number): void {
    for (const job of jobs) {
      if (job.ownAttempts !== 1 || job.isSuspect) continue;
      job.settle(JOB_RELEASED);
      this.#prefetchesFromMs = nowMs + PREFETCH_PAUSE_MS;
    }
  }

  #prefetchCount(usable: readonly WorkLink[], nowMs: number): number {
    if (nowMs < this.#prefetchesFromMs) return 0;
    if (usable.some(({ layout }) => layout?.forbidsPrefetch === true)) return 0;
    return this.#executor.aheadCount(nowMs, this.jobBytes);
  }

  /** Recalls the waiting asks of the other links. Returns how many jobs these may still bring. */
  #recallAllBut(usable: readonly WorkLink[]): number {
    let askedCount = 0;
    for (const link of this.#links.all) {
      if (usable.includes(link)) continue;
      askedCount += link.askedCount;
      if (link.isWaiting) link.recall();
    }
    return askedCount;
  }

  /**
   * Says whether the jobs of an ask will start at once, so that the leader knows which jobs a crash
   * has interrupted. Only an executor that runs suspects alone takes part in that. `freeSlots` is
   * what is left when the ask is filled; below 0 its jobs may have to wait.
   */
  #startOf(freeSlots: number): JobStart {
    if (this.#executor.suspects === undefined) return "JOB_START_UNSPECIFIED";
    return freeSlots >= 0 ? "JOB_START_AT_ONCE" : "JOB_START_AHEAD";
  }
}
