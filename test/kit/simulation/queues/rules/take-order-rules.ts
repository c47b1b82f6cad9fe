import { must } from "@stratalog/simulator";
import { hashGroupOf } from "../colliding-keys.ts";
import type { QueueCoverage } from "../coverage.ts";
import type { LedgerJob, LedgerQueue } from "./ledger-queue.ts";

/** Jobs that may go ahead of the oldest one before that one must be taken. */
const OVERTAKINGS_MAX = 15;

/** Checks the order of jobs in each take of one queue: by key, by priority and by age. */
export class TakeOrderRules {
  readonly #coverage: QueueCoverage;
  #term = 0;
  #overtakingCount = 0;
  /** Jobs that went out since the last one that went before a more urgent one. */
  #urgentCount = 0;

  constructor(coverage: QueueCoverage) {
    this.#coverage = coverage;
  }

  checkKeys(queue: LedgerQueue, taken: readonly LedgerJob[]): void {
    if (!queue.definition.isOrderedByKey) return;
    const ready = queue.ready();
    for (const job of taken) {
      must(ready.includes(job), `a key's jobs go out one by one, in order: offset ${job.offset}`);
    }
    if (ready.length < queue.inState("waiting").length)
      this.#coverage.add("taken ahead of its key");
  }

  /** Each job goes to a key with the fewest locked jobs. Keys with the same hash count as one. */
  checkFair(queue: LedgerQueue, taken: readonly LedgerJob[]): void {
    const locked = [...queue.inState("locked"), ...taken].map(({ made }) => hashGroupOf(made.key));
    const loadOf = ({ made }: LedgerJob): number =>
      locked.filter((key) => key === hashGroupOf(made.key)).length;
    const highest = Math.max(...taken.map(loadOf));
    for (const job of queue.ready().filter((each) => !taken.includes(each))) {
      must(loadOf(job) + 1 >= highest, `the least busy key goes first: offset ${job.offset}`);
    }
  }

  /** For a take whose priorities cannot be judged. The counts assume what is best for the leader. */
  skipTake(jobCount: number): void {
    this.#overtakingCount = 0;
    this.#urgentCount += jobCount;
  }

  /** A leader counts overtakings from the start of its term. */
  checkPriorities(queue: LedgerQueue, taken: readonly LedgerJob[], term: number): void {
    const ready = queue.ready();
    const left = ready.filter((job) => !taken.includes(job));
    const oldestLeft = left[0]?.offset ?? Infinity;
    if (term !== this.#term) [this.#term, this.#overtakingCount] = [term, 0];
    const isOldestLeft = left.length > 0 && left[0] === ready[0];
    this.#overtakingCount = isOldestLeft ? this.#overtakingCount + taken.length : 0;
    must(this.#overtakingCount <= OVERTAKINGS_MAX, `no job starves: offset ${oldestLeft}`);
    if (isOldestLeft) this.#coverage.add("taken before an older job");
    this.#urgentCount += taken.length;
    for (const { offset, made } of taken) {
      const isInLine = !left.some((j) => j.made.priority === made.priority && j.offset < offset);
      must(isInLine, `jobs of one priority go out in order: offset ${offset}`);
      if (!left.some((job) => job.made.priority > made.priority)) continue;
      const isOverdue = offset < oldestLeft && this.#urgentCount > OVERTAKINGS_MAX;
      must(isOverdue, `urgent jobs go first: offset ${offset} of priority ${made.priority}`);
      this.#urgentCount = taken.length - 1;
      this.#coverage.add("taken before a more urgent job");
    }
  }
}
