import { present, SeededRandom } from "@stratalog/base";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { MAIL } from "../testing/queue-harness.ts";
import { beginCommand, readChanges, writeChange } from "./command-codec.ts";
import { Dispatcher } from "./dispatcher.ts";
import { admit, admitDue, skipDeleted } from "./intake.ts";
import type { JobRange, JobStart } from "./job.ts";
import { RUN_STATES, type RunState } from "./job-run.ts";
import type { QueueChange } from "./queue-change.ts";
import type { QueueDraft } from "./queue-draft.ts";
import { QUEUE_LIMITS } from "./queue-limits.ts";
import { QueueSet } from "./queue-set.ts";
import { restoreQueues, saveQueues } from "./queue-snapshot.ts";

const place = fc.nat(1_000);
const jobs = fc.record({
  count: fc.integer({ min: 1, max: 4 }),
  priority: fc.constantFrom(4, 4, 9),
  delayMs: fc.constantFrom(0, 0, 50),
  keyHash: fc.nat(2),
});
const action = fc.constantFrom("done", "done", "retry", "fail", "release", "release", "begin");
const type = <const T>(name: T) => ({ type: fc.constant(name) });
const step = fc.oneof(
  // Many at once fill more than one block of the table.
  fc.record({
    ...type("add"),
    jobs: fc.array(jobs, { minLength: 1, maxLength: 4 }),
    times: fc.constantFrom(1, 1, 1, 1, 70),
  }),
  {
    weight: 3,
    arbitrary: fc.record({
      ...type("take"),
      maxJobs: fc.constantFrom(1, 3, 400),
      start: fc.constantFrom(undefined, "at-once", "ahead"),
    }),
  },
  // Any lock that there ever was: so answers come late, twice, or for another's jobs.
  {
    weight: 4,
    arbitrary: fc.record({
      ...type("settle"),
      lock: place,
      from: fc.nat(2),
      count: fc.constantFrom(1, 2, 500),
      action,
      yields: fc.boolean(),
      delayMs: fc.constantFrom(0, 50),
    }),
  },
  { weight: 2, arbitrary: fc.record({ ...type("expire"), lock: place }) },
  fc.record({ ...type("wait"), durationMs: fc.constantFrom(30, 60) }),
  fc.record({ ...type("delete"), count: fc.nat(5) }),
  fc.record(type("fail-over")),
);
type Step = typeof step extends fc.Arbitrary<infer T> ? T : never;

interface ModelJob {
  state: RunState;
  failedCount: number;
  suspicion: number;
  start?: JobStart | undefined;
  token: number;
  dueMs: number;
  readonly keyHash: number;
}

const offsetsIn = (ranges: readonly JobRange[]) =>
  ranges.flatMap(({ offset, count }) => Array.from({ length: count }, (_, at) => offset + at));

/** Everything that a set stores, but for the spread of runs over blocks. */
function textOf({ queues, lastToken }: QueueSet): string {
  const { jobs, locks, scannedTo, lostCount, failures } = present(queues.get(1), "the queue");
  const runs = [...jobs.runs(RUN_STATES)].map((run) => Object.values(run));
  return JSON.stringify([lastToken, runs, [...locks], scannedTo, lostCount, failures.chunk.join()]);
}

/** A leader's core beside a plain map from offset to job, and two replicas of its commands. */
class ModelRun {
  readonly #model = new Map<number, ModelJob>();
  readonly #locks: { readonly token: number; readonly offset: number }[] = [];
  readonly #isOrderedByKey: boolean;
  readonly #attempts: number;
  /** Applies every command. */
  readonly #replayed = new QueueSet();
  /** Begins again from its snapshot at each change of leader. */
  #restored = new QueueSet();
  #command = beginCommand();
  #changeCount = 0;
  #draft: QueueDraft;
  #dispatcher: Dispatcher;
  #nowMs = 1_000;
  #endOffset = 0;
  #startOffset = 0;

  constructor(isOrderedByKey: boolean, attempts: number) {
    this.#attempts = attempts;
    this.#isOrderedByKey = isOrderedByKey;
    const open: QueueChange = { type: "open", queue: 1, offset: 0, isOrderedByKey };
    for (const set of [this.#replayed, this.#restored]) set.apply(open);
    [this.#draft, this.#dispatcher] = this.#lead();
  }

  run(next: Step): void {
    const before = textOf(this.#draft.set);
    this.#do(next);
    for (const change of readChanges(this.#command.toBytes())) {
      for (const set of [this.#replayed, this.#restored]) set.apply(change);
    }
    const after = textOf(this.#draft.set);
    expect(this.#changeCount > 0).toBe(after !== before);
    [this.#command, this.#changeCount] = [beginCommand(), 0];
    expect([textOf(this.#replayed), textOf(this.#restored)]).toEqual([after, after]);
    const found = [...this.#draft.state.jobs.runs(RUN_STATES)].flatMap((run) =>
      offsetsIn([run]).map(
        (offset) => `${offset} ${run.state} ${run.failedCount} ${run.suspicion}`,
      ),
    );
    const expected = [...this.#model].map(
      ([at, job]) => `${at} ${job.state} ${job.failedCount} ${job.suspicion}`,
    );
    expect(found.join()).toBe(expected.join());
  }

  #lead(): [QueueDraft, Dispatcher] {
    const set = this.#restored.clone();
    const draft: QueueDraft = {
      definition: { ...MAIL, attempts: this.#attempts, backoffMs: 0 },
      limits: QUEUE_LIMITS,
      state: present(set.queues.get(1), "the queue"),
      set,
      decide: (change) => {
        set.apply({ queue: 1, ...change });
        writeChange(this.#command, { queue: 1, ...change });
        this.#changeCount++;
      },
      count: () => {},
    };
    return [draft, new Dispatcher(draft, new SeededRandom(1), { start() {}, stop() {} })];
  }

  #do(next: Step): void {
    switch (next.type) {
      case "add":
        return this.#add(next);
      case "take":
        return this.#take(next);
      case "settle":
        return this.#settle(next);
      case "expire": {
        const token = this.#locks.at(-1 - (next.lock % this.#locks.length))?.token ?? 0;
        this.#dispatcher.expire(token, this.#nowMs);
        for (const job of this.#model.values()) {
          if (job.state === "locked" && job.token === token) this.#expire(job);
        }
        return;
      }
      case "wait":
        this.#nowMs += next.durationMs;
        admitDue(this.#draft, this.#nowMs);
        for (const job of this.#model.values()) {
          const isTimed = job.state === "delayed" || job.state === "retrying";
          if (isTimed && job.dueMs <= this.#nowMs) job.state = "waiting";
          if (job.state === "resting" && job.dueMs <= this.#nowMs) job.state = "yielded";
        }
        return;
      case "delete":
        this.#startOffset = Math.min(this.#endOffset, this.#startOffset + next.count);
        skipDeleted(this.#draft, this.#startOffset);
        for (let offset = 0; offset < this.#startOffset; offset++) this.#model.delete(offset);
        return;
      case "fail-over":
        this.#restored = restoreQueues(saveQueues(this.#restored));
        [this.#draft, this.#dispatcher] = this.#lead();
    }
  }

  #add({ jobs, times }: Extract<Step, { type: "add" }>): void {
    const added = Array.from({ length: times }, () => jobs).flat();
    const found = added.map(({ count, priority, delayMs, keyHash }) => {
      const offset = this.#endOffset;
      const dueMs = this.#nowMs + delayMs;
      const state = delayMs > 0 ? "delayed" : "waiting";
      for (; this.#endOffset < offset + count; this.#endOffset++) {
        this.#model.set(this.#endOffset, {
          state,
          failedCount: 0,
          suspicion: 0,
          token: 0,
          dueMs,
          keyHash,
        });
      }
      return { offset, count, priority, dueMs, keyHash, failure: undefined };
    });
    admit(this.#draft, { found, endOffset: this.#endOffset }, this.#nowMs);
  }

  /** The offsets that may go out. */
  #ready(): number[] {
    const firsts = new Map<number, number>();
    for (const [offset, { state, failedCount, keyHash }] of this.#model) {
      const line = this.#isOrderedByKey ? keyHash : offset;
      const isOut = ["locked", "retrying", "yielded", "resting"].includes(state) || failedCount > 0;
      if (state !== "dead" && isOut) firsts.set(line, offset);
      else if (state === "waiting" && !firsts.has(line)) firsts.set(line, offset);
    }
    return [...firsts.values()].filter((offset) => this.#model.get(offset)?.state === "waiting");
  }

  #take({ maxJobs, start }: Extract<Step, { type: "take" }>): void {
    const yielded = [...this.#model].filter(([, { state }]) => state === "yielded");
    const lock = this.#dispatcher.take({ worker: "ann", maxJobs, lockMs: 100, start }, this.#nowMs);
    // Which of the yielded jobs goes next is the leader's choice.
    for (const [offset, job] of yielded) {
      if (this.#draft.state.jobs.runOf(offset)?.state !== "yielded") job.state = "waiting";
    }
    const ready = new Set(this.#ready());
    expect(lock === undefined).toBe(ready.size + yielded.length === 0);
    if (lock === undefined) return;
    const offsets = offsetsIn(lock.jobs);
    const { token } = lock;
    expect(offsets.length).toBeLessThanOrEqual(maxJobs);
    expect(offsets.filter((offset) => !ready.delete(offset))).toEqual([]);
    expect(token).toBeGreaterThan(this.#locks.at(-1)?.token ?? 0);
    this.#locks.push({ token, offset: Math.min(...offsets) });
    for (const offset of offsets)
      Object.assign(this.#model.get(offset)!, { state: "locked", token, start });
  }

  #settle(next: Extract<Step, { type: "settle" }>): void {
    const { lock, from, count, action, delayMs, yields } = next;
    const { token = 0, offset = 0 } = this.#locks.at(-1 - (lock % this.#locks.length)) ?? {};
    const settlement = { offset: offset + from, count, holder: { token }, action, delayMs, yields };
    const refused = this.#dispatcher.settle([settlement], this.#nowMs);
    const expected: string[] = [];
    for (const at of offsetsIn([settlement])) {
      const job = this.#model.get(at);
      if (job?.state !== "locked" || job.token !== token) {
        expected.push(`${at} ${job === undefined && at < this.#endOffset ? "finished" : "lost"}`);
      } else if (action === "done") this.#model.delete(at);
      else if (action !== "begin") this.#giveBack(job, action, delayMs, yields);
      else if (job.start !== undefined && job.suspicion > 0) job.suspicion = 3;
    }
    const found = refused.flatMap((range) =>
      offsetsIn([range]).map((at) => `${at} ${range.reason}`),
    );
    expect(found.join()).toBe(expected.join());
  }

  #expire(job: ModelJob): void {
    const { start, suspicion, failedCount } = job;
    const attempts = this.#attempts;
    const mayFail = suspicion < 2 && (attempts === 1 || failedCount + 1 < attempts);
    const fails = start === undefined || suspicion === 3 || (start === "at-once" && mayFail);
    this.#giveBack(job, fails ? "retry" : "release", 0);
    if (start !== undefined) job.suspicion = Math.min(2, suspicion + 1);
  }

  #giveBack(job: ModelJob, action: "retry" | "fail" | "release", delayMs: number, yields = false) {
    if (action !== "release") job.failedCount++;
    job.suspicion = action === "release" ? Math.min(2, job.suspicion) : 0;
    job.dueMs = this.#nowMs + delayMs;
    if (action === "fail" || job.failedCount >= this.#attempts) job.state = "dead";
    else if (action === "release" && yields) job.state = delayMs > 0 ? "resting" : "yielded";
    else job.state = delayMs > 0 ? "retrying" : "waiting";
  }
}

describe.each([false, true])("a queue (ordered by key: %s)", (isOrderedByKey) => {
  it("is a plain map of jobs, which its commands and snapshots rebuild, and writes only changes", async () => {
    await fc.assert(
      fc.property(
        fc.array(step, { maxLength: 40, size: "max" }),
        fc.constantFrom(1, 2, 4),
        (steps, attempts) => {
          const run = new ModelRun(isOrderedByKey, attempts);
          for (const next of steps) run.run(next);
        },
      ),
      { numRuns: 25 },
    );
  });
});
