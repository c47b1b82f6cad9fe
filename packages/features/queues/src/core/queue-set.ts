import { present } from "@stratalog/base";
import { OutcomeTable } from "./outcomes/outcome-table.ts";
import { needsExtendedFormat, type QueueChange } from "./queue-change.ts";
import { FAILURES_MAX, OUTCOME_RANGES_MAX } from "./queue-limits.ts";
import { QueueState } from "./queue-state.ts";
import { addSavedJobs } from "./saved-jobs.ts";
import { ThrottleStates } from "./throttle/throttle-states.ts";

/** The replicated state of all queues of a partition. */
export class QueueSet {
  /** By number, ascending. */
  readonly queues = new Map<number, QueueState>();
  /** The highest number ever opened. A queue at or below it that is missing was dropped. */
  lastNumber = 0;
  lastToken = 0;
  /** The last reading of the wall clock that the ends of backoffs refer to; 0 before the first. */
  clockMs = 0;
  throttles = new ThrottleStates();
  /** True once any change has needed the extended format. It decides the version of snapshots. */
  usesExtendedFormat = false;
  /** True once every queue has an outcome table. */
  keepsOutcomes = false;

  /** What counts against `entriesMax`, which limits the size of the snapshot. */
  get entryCount(): number {
    return this.#sum(({ jobs }) => jobs.weight);
  }

  get foldedCount(): number {
    return this.#sum(({ jobs }) => jobs.counts.folded);
  }

  get backoffCount(): number {
    return this.#sum(({ jobs }) => jobs.counts.retrying + jobs.counts.resting);
  }

  get lockCount(): number {
    return this.#sum(({ locks }) => locks.size);
  }

  /** Returns a deep copy. Changing either set does not affect the other. */
  clone(): QueueSet {
    const clone = new QueueSet();
    for (const [number, state] of this.queues) clone.queues.set(number, state.clone());
    clone.lastNumber = this.lastNumber;
    clone.lastToken = this.lastToken;
    clone.clockMs = this.clockMs;
    clone.throttles = ThrottleStates.restore(this.throttles.chunk);
    clone.usesExtendedFormat = this.usesExtendedFormat;
    clone.keepsOutcomes = this.keepsOutcomes;
    return clone;
  }

  /** Saves memory by sharing the job tables of a set with equal content, until either changes. */
  shareMemoryWith(equal: QueueSet): void {
    for (const [number, { jobs }] of this.queues) {
      jobs.copyFrom(present(equal.queues.get(number), "a queue of an equal set").jobs);
    }
  }

  apply(change: QueueChange): void {
    if (change.type === "open") {
      const state = new QueueState(change.offset, change.isOrderedByKey);
      if (change.jobs !== undefined) addSavedJobs(state, change.jobs);
      this.queues.set(change.queue, state);
      this.lastNumber = Math.max(this.lastNumber, change.queue);
      if (this.keepsOutcomes) this.#beginOutcomes();
    } else if (change.type === "outcomes") {
      this.keepsOutcomes = this.usesExtendedFormat = true;
      this.#beginOutcomes();
    } else if (change.type === "drop") {
      this.queues.delete(change.queue);
      this.throttles.drop(change.queue);
    } else if (change.type === "throttle") {
      this.throttles.apply(change.queue, change);
      this.usesExtendedFormat = true;
    } else if (change.type === "clock") {
      this.clockMs = change.timeMs;
      this.usesExtendedFormat = true;
      for (const { jobs } of this.queues.values()) jobs.shiftBackoffs(change.shiftMs);
    } else {
      const state = present(this.queues.get(change.queue), "the queue of a change");
      const listedCount = state.outcomes?.size;
      state.apply(change);
      if (state.outcomes?.size !== listedCount) this.#limitOutcomes();
      this.usesExtendedFormat ||= needsExtendedFormat(change);
      if (change.type === "take") this.lastToken = change.token;
      if (change.type === "back") this.#limitFailures();
    }
  }

  #beginOutcomes(): void {
    for (const state of this.queues.values()) state.outcomes ??= new OutcomeTable(state.scannedTo);
  }

  /** Enforces `OUTCOME_RANGES_MAX` at the expense of the queue that lists the most. */
  #limitOutcomes(): void {
    while (this.#sum(({ outcomes }) => outcomes?.size ?? 0) > OUTCOME_RANGES_MAX) {
      const all = [...this.queues.values()].flatMap(({ outcomes }) => outcomes ?? []);
      all.reduce((most, each) => (each.size > most.size ? each : most)).forgetOldest();
    }
  }

  /** Enforces `FAILURES_MAX` by dropping the oldest messages of the queue that has the most. */
  #limitFailures(): void {
    const surplus = this.#sum(({ failures }) => failures.size) - FAILURES_MAX;
    if (surplus <= 0) return;
    const all = [...this.queues.values()].map(({ failures }) => failures);
    all.reduce((most, each) => (each.size > most.size ? each : most)).forgetOldest(surplus);
  }

  #sum(countIn: (state: QueueState) => number): number {
    let sum = 0;
    for (const state of this.queues.values()) sum += countIn(state);
    return sum;
  }
}
