// Compares the picker with a model that has no index, and looks at every job for each decision.
import { SeededRandom } from "@stratalog/base";
import { testSeeds } from "@stratalog/base/testing";
import { expect, it } from "vitest";
import { MAIL } from "../../testing/queue-harness.ts";
import { cancelJobs } from "../cancellation.ts";
import { Dispatcher } from "../dispatcher.ts";
import { admit, admitDue, skipDeleted } from "../intake.ts";
import type { JobRange } from "../job.ts";
import type { JobRun, RunState } from "../job-run.ts";
import type { QueueDraft } from "../queue-draft.ts";
import { QUEUE_LIMITS } from "../queue-limits.ts";
import { QueueSet } from "../queue-set.ts";

const ACTIVE: RunState[] = ["waiting", "yielded", "locked"];
const HASHES = [0, 1, 2, 77, 2 ** 31, 2 ** 32 - 1];

function singles<T extends JobRange>(runs: Iterable<T>): T[] {
  return [...runs].flatMap((run) =>
    Array.from({ length: run.count }, (_, at) => ({ ...run, offset: run.offset + at, count: 1 })),
  );
}

class ModelKey {
  readonly hash: number;
  jobs: JobRun[] = [];
  #overtakingCount = 0;
  #lastYielded = -1;
  #wasYielded = false;

  constructor(hash: number) {
    this.hash = hash;
  }

  get locked() {
    return this.#in("locked").length;
  }

  get next(): JobRun | undefined {
    const waiting = this.#in("waiting");
    const yielded = this.#in("yielded");
    const inRound = yielded.find(({ offset }) => offset > this.#lastYielded) ?? yielded[0];
    if (this.#overtakingCount < 15) waiting.sort((a, b) => b.priority - a.priority);
    return this.#wasYielded ? (waiting[0] ?? inRound) : (inRound ?? waiting[0]);
  }

  serve(job: JobRun) {
    this.#wasYielded = job.state === "yielded";
    if (this.#wasYielded) this.#lastYielded = job.offset;
    else this.#overtakingCount = job === this.#in("waiting")[0] ? 0 : this.#overtakingCount + 1;
    this.jobs = this.jobs.map((each) => (each === job ? { ...job, state: "locked" } : each));
  }

  #in(state: RunState) {
    return this.jobs.filter((job) => job.state === state);
  }
}

class Model {
  keys: ModelKey[] = [];
  /** Changes while the index is being built decide in which order it meets the keys. */
  knowsOrder = true;
  #lastServed: ModelKey | undefined;

  see(jobs: readonly JobRun[]) {
    for (const { keyHash } of jobs) {
      if (!this.keys.some(({ hash }) => hash === keyHash)) this.keys.push(new ModelKey(keyHash));
    }
    for (const key of this.keys) key.jobs = jobs.filter(({ keyHash }) => keyHash === key.hash);
    this.keys = this.keys.filter((key) => key.jobs.length > 0);
  }

  /** The keys that may go next. */
  candidates(limit = Infinity) {
    this.keys.sort((a, b) => Number(a === this.#lastServed) - Number(b === this.#lastServed));
    const ready = this.keys.filter((key) => key.next !== undefined && key.locked < limit);
    const fewest = ready.filter((key) => ready.every(({ locked }) => key.locked <= locked));
    return this.knowsOrder ? fewest.slice(0, 1) : fewest;
  }

  serve(offset: number, limit?: number) {
    const keys = this.candidates(limit);
    expect(keys.map(({ next }) => next?.offset)).toContain(offset);
    this.#lastServed = keys.find(({ next }) => next?.offset === offset)!;
    this.#lastServed.serve(this.#lastServed.next!);
  }
}

/** A queue under random changes. */
class World {
  takenCount = 0;
  readonly #random: SeededRandom;
  readonly #definition = { ...MAIL, isFairByKey: true, backoffMs: 5 };
  #draft!: QueueDraft;
  #dispatcher!: Dispatcher;
  #model = new Model();
  #nowMs = 1;

  constructor(seed: number) {
    this.#random = new SeededRandom(seed);
    const set = new QueueSet();
    set.apply({ type: "open", queue: 1, offset: 0, isOrderedByKey: false });
    this.#elect(set);
  }

  step() {
    const roll = this.#below(200);
    const { set, state } = this.#draft;
    if (!this.#picker.isIndexed) this.#model.knowsOrder = false;
    if (roll < 16) this.#add();
    else if (roll < 70) this.#take(1 + this.#below(8));
    else if (roll < 175) this.#settle();
    else if (roll < 185) admitDue(this.#draft, (this.#nowMs += 10));
    else if (roll < 191) this.#cancel();
    else if (roll < 196) this.#definition.maxRunningPerKey = this.#oneOf([undefined, 1, 2, 5]);
    else if (roll < 197) skipDeleted(this.#draft, Math.min(state.doneOffset + 5, state.scannedTo));
    else if (roll < 199) this.#elect(set.clone());
    else this.#postpone();
    this.#picker.indexMore();
    if (this.#picker.isIndexed) this.#compare();
  }

  get #picker() {
    return this.#dispatcher.fairPicker!;
  }

  #compare() {
    const { postponedBelow, hasWork } = this.#dispatcher;
    const active = singles(this.#draft.state.jobs.runs(ACTIVE));
    this.#model.see(active.filter((job) => job.state === "locked" || job.offset >= postponedBelow));
    expect(hasWork).toBe(this.#model.candidates(this.#definition.maxRunningPerKey).length > 0);
    const busiest = this.#model.keys
      .toSorted((a, b) => b.jobs.length - a.jobs.length || a.hash - b.hash)
      .map(({ hash, jobs, locked }) => [hash, jobs.length - locked, locked]);
    const listed = this.#picker.busiestKeys(4).map((key) => [key.keyHash, key.waiting, key.locked]);
    expect(listed).toEqual(busiest.slice(0, 4));
  }

  #take(maxJobs: number) {
    const limit = this.#definition.maxRunningPerKey;
    const lock = this.#dispatcher.take({ worker: "ann", maxJobs, lockMs: 1 }, this.#nowMs);
    const jobs = singles(lock?.jobs ?? []);
    for (const { offset, attempt, priority } of jobs) {
      this.#model.serve(offset, limit);
      const run = this.#draft.state.jobs.runOf(offset);
      expect(run).toMatchObject({ state: "locked", priority, failedCount: attempt - 1 });
    }
    this.takenCount += jobs.length;
    const size = jobs.some(({ attempt }) => attempt === MAIL.attempts) ? 1 : maxJobs;
    const left = this.#model.candidates(limit);
    const isCut = left.length === 0 || left.some((key) => key.next?.failedCount === 2);
    expect(jobs.length === size || (jobs.length < size && isCut)).toBe(true);
  }

  #add() {
    const offset = this.#draft.state.scannedTo;
    const count = this.#oneOf([1, 1, 1, 2, 3, 20]);
    const priority = this.#oneOf([0, 4, 4, 9]);
    const keyHash = this.#oneOf(HASHES);
    const dueMs = this.#oneOf([0, 0, 0, this.#nowMs + 15]);
    const found = [{ offset, count, priority, dueMs, keyHash }];
    admit(this.#draft, { found, endOffset: offset + count }, this.#nowMs);
  }

  #settle() {
    const runs = [...this.#draft.state.jobs.runs(["locked"])];
    if (runs.length === 0) return;
    const { offset, count, stamp: token } = this.#oneOf(this.#oneOf([runs, singles(runs)]));
    const action = this.#oneOf(["done", "done", "retry", "retry", "release", "fail"] as const);
    const how = { action, yields: this.#below(3) > 0, delayMs: this.#oneOf([undefined, 0, 5]) };
    this.#dispatcher.settle([{ offset, count, holder: { token }, ...how }], this.#nowMs);
  }

  #cancel() {
    const { scannedTo } = this.#draft.state;
    const offset = Math.max(0, scannedTo - 1 - this.#below(30));
    cancelJobs(this.#draft, [offset], { name: "mail/0", logEndOffset: scannedTo }, {});
  }

  #postpone() {
    const { postponedBelow } = this.#dispatcher;
    const offset = postponedBelow > 0 ? 0 : 1 + this.#below(this.#draft.state.scannedTo);
    this.#dispatcher.postponeBelow(offset);
    this.#model = new Model();
  }

  #elect(set: QueueSet) {
    this.#draft = {
      definition: this.#definition,
      limits: { ...QUEUE_LIMITS, stepJobsMax: this.#oneOf([1, 1_000, 1_000]) },
      state: set.queues.get(1)!,
      set,
      decide: (change) => set.apply({ queue: 1, ...change }),
      count() {},
    };
    this.#dispatcher = new Dispatcher(this.#draft, this.#random, { start() {}, stop() {} });
    this.#model = new Model();
  }

  #below(end: number) {
    return Math.floor(this.#random.fraction() * end);
  }

  #oneOf<T>(choices: readonly T[]): T {
    return choices[this.#below(choices.length)]!;
  }
}

it.each(testSeeds(4))("hands out the jobs that the model predicts, with seed %i", (seed) => {
  const world = new World(seed);
  for (let step = 0; step < 1_200; step++) world.step();
  expect(world.takenCount).toBeGreaterThan(100);
});
