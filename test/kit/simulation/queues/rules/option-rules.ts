import { present } from "@stratalog/base";
import { must } from "@stratalog/simulator";
import type { LedgerJob, LedgerQueue } from "./ledger-queue.ts";
import type { SimJob } from "../sim-job.ts";
import { hashGroupOf } from "../colliding-keys.ts";
import {
  type FaultTally,
  OPTION_FAULTS,
  type OptionCase,
  type QueueCoverage,
} from "../coverage.ts";

/** The rules of unique keys and of limits. Keys come from the producer, not from the queue. */
export class OptionRules {
  /** The committed jobs, by offset. */
  readonly #stored: SimJob[] = [];
  readonly #faultsWhenStored: FaultTally[] = [];
  readonly #faults: () => FaultTally;
  readonly #coverage: QueueCoverage;

  constructor(faults: () => FaultTally, coverage: QueueCoverage) {
    this.#faults = faults;
    this.#coverage = coverage;
  }

  onStored(made: SimJob): void {
    this.#stored.push(made);
    this.#faultsWhenStored.push(this.#faults());
  }

  /** The log says that a job has lost its key. */
  checkReplaced(queue: LedgerQueue, { offset, made, state }: LedgerJob): void {
    const name = `offset ${offset} of queue ${queue.definition.number}, key ${made.key}`;
    must(queue.definition.isUniqueByKey === true, `only a unique queue replaces jobs: ${name}`);
    // An invalid job replaces only a dead one, and gives way to an older job that can still run.
    const successor = this.#stored.findIndex((other, at) => {
      if (at === offset || !sharesKey(made, other)) return false;
      if (at < offset) return made.hasBadHeader && state === "dead";
      return !other.hasBadHeader || state === "dead";
    });
    const rule = this.#stored.slice(offset).some((other) => collides(made, other))
      ? "keys with the same hash never replace each other"
      : "only a job with the same key replaces another";
    must(successor >= 0, `${rule}: ${name}`);
    this.#cover("replaced", offset);
    this.#coverage.add(`replaced while ${state}`);
    if (state !== "unseen" && queue.jobs.get(successor)?.state === "unseen") {
      this.#coverage.add("replaced ahead of the scan");
    }
  }

  /** A worker gets a unique job. The records below `addedTo` were acknowledged before its take. */
  checkStarted(offset: number, addedTo: number): void {
    const made = present(this.#stored[offset], `offset ${offset}`);
    const newer = this.#stored.slice(offset + 1, addedTo).filter((job) => !job.hasBadHeader);
    const isReplaced = newer.some((other) => sharesKey(made, other));
    must(!isReplaced, `a replaced job never starts: offset ${offset}, key ${made.key}`);
    this.#coverage.add("unique job started");
    if (newer.some((other) => collides(made, other))) {
      this.#cover("unique job started despite a collision", offset);
    }
  }

  /**
   * A take has committed. The log's locks include all valid ones, because other rules check that a
   * lock commits before its delivery and lasts as long as its worker was promised.
   */
  checkRunning(queue: LedgerQueue, term: number): void {
    const { maxRunning, number } = queue.definition;
    if (maxRunning === undefined) return;
    const locked = queue.inState("locked");
    must(
      locked.length <= maxRunning,
      `maxRunning is never exceeded: queue ${number} runs ${locked.length} of ${maxRunning}`,
    );
    if (locked.length < maxRunning || queue.ready().length === 0) return;
    this.#cover("maxRunning reached", present(locked[0], "locked job").offset);
    if (locked.some(({ lock }) => lock?.term !== term)) {
      this.#coverage.add("maxRunning reached with an earlier leader's lock");
    }
  }

  /** The same for `maxRunningPerKey`. All jobs without a key share one limit. */
  checkRunningPerKey(queue: LedgerQueue, term: number): void {
    const { maxRunningPerKey: limit, number } = queue.definition;
    if (limit === undefined) return;
    for (const [key, locked] of Map.groupBy(queue.inState("locked"), ({ made }) => made.key)) {
      const what = `${key} of queue ${number} runs ${locked.length} of ${limit}`;
      must(locked.length <= limit, `no key exceeds its limit: ${what}`);
      if (locked.length < limit || !queue.ready().some(({ made }) => made.key === key)) continue;
      this.#coverage.add("key at its limit");
      if (locked.some(({ lock }) => lock?.term !== term)) {
        this.#coverage.add("key at its limit with an earlier leader's lock");
      }
    }
  }

  #cover(name: OptionCase, offset: number): void {
    const before = present(this.#faultsWhenStored[offset], `offset ${offset}`);
    const now = this.#faults();
    this.#coverage.add(name);
    for (const fault of OPTION_FAULTS) {
      if (now[fault] > before[fault]) this.#coverage.add(`${name} after ${fault}`);
    }
  }
}

function sharesKey(a: SimJob, b: SimJob): boolean {
  return a.key !== undefined && a.key === b.key;
}

function collides(a: SimJob, b: SimJob): boolean {
  return a.key !== b.key && hashGroupOf(a.key) === hashGroupOf(b.key);
}
