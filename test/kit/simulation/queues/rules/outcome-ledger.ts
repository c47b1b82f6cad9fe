import type { Clock } from "@stratalog/base";
import type { JobOutcome } from "@stratalog/queues";
import type { QueueDefinition } from "@stratalog/queues/testing";
import { must } from "@stratalog/simulator";
import type { QueueCoverage } from "../coverage.ts";
import type { LedgerLock } from "./ledger-queue.ts";

/** How a job has ended, by the committed log. */
interface JobEnding {
  readonly offset: number;
  readonly outcome: JobOutcome;
  /** For a job that is done, the lock of the attempt that succeeded. */
  readonly lock?: LedgerLock | undefined;
}

interface Entry extends JobEnding {
  readonly queue: QueueDefinition;
  /** The job ended before the feature level allowed outcomes. */
  readonly mayBeUnknown: boolean;
  /** When the job was revived, or its queue was reset or deleted. */
  untilMs: number;
  told?: string;
}

/** A client's query about a job. The answer must be true at some moment since `askedMs`. */
export interface JobQuery {
  readonly name: string;
  readonly offset: number;
  readonly askedMs: number;
}

/** What the handlers of a run return. */
export interface SimResult {
  readonly offset: number;
  readonly token: number;
}

/** Compares the outcomes and results that the SDK reports with those of the committed log. */
export class OutcomeLedger {
  readonly #clock: Clock;
  readonly #coverage: QueueCoverage;
  readonly #entries: Entry[] = [];
  #isOn = false;

  constructor(clock: Clock, coverage: QueueCoverage) {
    this.#clock = clock;
    this.#coverage = coverage;
  }

  onSwitchedOn(): void {
    this.#isOn = true;
  }

  /** The first ending counts, so a dead job stays dead when it is removed. */
  onEnded(queue: QueueDefinition, ending: JobEnding): void {
    if (this.#inForce(queue.number, ending.offset).length > 0) return;
    this.#entries.push({ ...ending, queue, mayBeUnknown: !this.#isOn, untilMs: Infinity });
  }

  /** Without an offset, this concerns all jobs of the queue. */
  onVoided(queue: number, offset?: number): void {
    for (const entry of this.#inForce(queue, offset)) entry.untilMs = this.#clock.monotonicMs();
  }

  checkOutcome(query: JobQuery, told: string): void {
    const entries = this.#entriesFor(query);
    if (told === "unknown" && entries.some(({ mayBeUnknown }) => mayBeUnknown)) return;
    const entry = entries.find(({ outcome }) => outcome === told);
    const last = entries.at(-1);
    const rule = last?.told === undefined ? "an outcome is true" : "an outcome never changes";
    const truth = last?.outcome ?? "unfinished";
    must(entry !== undefined, `${rule}: ${nameOf(query)} is ${truth}, not ${told}`);
    if (entry.told !== undefined) this.#coverage.add("outcome told again");
    if (entry.outcome !== "not-found") this.#coverage.add(`outcome ${entry.outcome}`);
    entry.told = told;
  }

  /** `result` is undefined if the job is said to be done without one. */
  checkResult(query: JobQuery, result: SimResult | undefined): void {
    this.checkOutcome(query, "done");
    const locks = this.#entriesFor(query).flatMap(({ lock }) => lock ?? []);
    // Only the SDK's worker says when it starts its jobs, and only that one sends results.
    const isRight = locks.some(({ token, start }) =>
      result === undefined
        ? start === undefined
        : result.token === token && result.offset === query.offset,
    );
    must(
      isRight,
      `a result comes from the attempt that succeeded: ${nameOf(query)} is done under ` +
        `${locks.map(({ token }) => token).join()}, and has ${JSON.stringify(result)}`,
    );
    this.#coverage.add("result read");
  }

  #inForce(number: number, only: number | undefined): readonly Entry[] {
    return this.#entries.filter(({ queue, offset, untilMs }) => {
      return queue.number === number && offset === (only ?? offset) && untilMs === Infinity;
    });
  }

  #entriesFor({ name, offset, askedMs }: JobQuery): readonly Entry[] {
    return this.#entries.filter((entry) => {
      return entry.offset === offset && entry.queue.name === name && entry.untilMs >= askedMs;
    });
  }
}

function nameOf({ name, offset }: JobQuery): string {
  return `offset ${offset} of queue ${name}`;
}
