import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { JoinMerge } from "./join-merge.ts";

const HOUR_MS = 3_600_000;
const NOW_MS = 1_000 * HOUR_MS;

/** A log whose records arrive late, and whose leader answers late. Null is an offset without one. */
class Input {
  readonly log: (number | null)[] = [];
  readonly pending: number[] = [];
  passed = 0;
  fetchedTo = 0;
  readableTo = 0;
  writtenTo = 0;
  query: { answer: (end: number) => void; end?: number } | undefined;
}

/** Runs a merge over inputs, and lists the records that it has handled as [time, input, offset]. */
class World {
  readonly inputs: Input[];
  readonly merge: JoinMerge<number[]>;
  readonly handled: number[][] = [];
  running: number[] | undefined;
  queryCount = 0;

  constructor(count: number) {
    this.inputs = Array.from({ length: count }, () => new Input());
    this.merge = new JoinMerge(this.inputs);
  }

  push(at: number, count = Infinity): void {
    const input = this.inputs[at];
    input.readableTo = input.writtenTo = input.log.length;
    for (const end = Math.min(input.log.length, input.fetchedTo + count); input.fetchedTo < end;) {
      const offset = input.fetchedTo++;
      const timeMs = input.log[offset];
      if (timeMs === null) continue;
      input.pending.push(offset);
      this.merge.add(at, { item: [timeMs, at, offset], offset, timeMs });
    }
    input.passed = input.pending[0] ?? input.fetchedTo;
  }

  answer(at: number): void {
    const input = this.inputs[at];
    if (input.query === undefined) return;
    if (input.query.end === undefined) input.query.end = input.log.length;
    else {
      input.query.answer(input.query.end);
      input.query = undefined;
    }
  }

  restart(at: number): void {
    const input = this.inputs[at];
    if (this.running?.[1] === at) this.running = undefined;
    input.pending.length = 0;
    input.fetchedTo = input.passed;
    this.merge.restart(at);
  }

  decide(): void {
    const turn = this.merge.next(NOW_MS);
    expect(turn.state === "busy").toBe(this.running !== undefined);
    if (turn.state === "ready") this.running = turn.item;
    for (const at of turn.state === "unconfirmed" ? turn.inputs : []) {
      if (this.inputs[at].query !== undefined) continue;
      this.inputs[at].query = { answer: this.merge.beginQuery(at) };
      this.queryCount++;
    }
  }

  finish(): void {
    if (this.running === undefined) return;
    const input = this.inputs[this.running[1]];
    input.pending.shift();
    input.passed = input.pending[0] ?? input.fetchedTo;
    this.handled.push(this.running);
    this.running = undefined;
    this.merge.finish();
  }

  /** Delivers everything, and gives each record enough steps for a query and its turn. */
  settle(): void {
    for (const at of this.inputs.keys()) this.push(at);
    for (let left = 5 + this.inputs.flatMap(({ log }) => log).length * 3; left > 0; left--) {
      this.decide();
      this.finish();
      for (const at of this.inputs.keys()) this.answer(at);
    }
  }
}

function backlog(...logs: number[][]): World {
  const world = new World(logs.length);
  for (const [at, log] of logs.entries()) world.inputs[at].log.push(...log);
  world.settle();
  return world;
}

const timesOf = ({ handled }: World): number[] => handled.map(([timeMs]) => timeMs);

it("handles records in the order of their writing, however late pushes and answers are", async () => {
  const kinds = ["write", "write", "hole", "push", "push", "answer", "answer", "finish", "restart"];
  const step = fc.tuple(fc.constantFrom(...kinds), fc.nat(5), fc.nat(3));
  const steps = fc.array(step, { maxLength: 120, size: "max" });
  await fc.assert(
    fc.property(fc.integer({ min: 2, max: 3 }), steps, (inputCount, history) => {
      const world = new World(inputCount);
      const written: number[] = [];
      for (const [timeMs, [kind, which, count]] of history.entries()) {
        const at = which % inputCount;
        if (kind === "write") written.push(timeMs);
        if (kind === "write" || kind === "hole") {
          world.inputs[at].log.push(kind === "write" ? timeMs : null);
        } else world[kind](at, count);
        world.decide();
      }
      world.settle();
      expect(timesOf(world)).toEqual(written);
    }),
    { numRuns: 300 },
  );
});

it("takes equal times in the order of the inputs", () => {
  const inputs = backlog([1, 2, 2], [1, 1, 2]).handled.map(([, input]) => input);
  expect(inputs).toEqual([0, 1, 1, 0, 0, 1]);
});

it("asks once for the end of a quiet input, for a whole backlog of another", () => {
  const times = Array.from({ length: 100 }, (_, timeMs) => timeMs);
  const world = backlog([], times);
  expect([timesOf(world), world.queryCount]).toEqual([times, 1]);
});

describe("the other records keep their order with", () => {
  const hours = (...numbers: number[]): number[] => numbers.map((each) => each * HOUR_MS);

  it.each([
    ["a date in the future", [1, 5_000, 3]],
    ["many dates in the future", [1, ...Array.from({ length: 30 }, () => 5_000), 3]],
    ["a date of today among old records", [1, 999, 3, 5]],
    ["two such dates", [1, 999, 999, 3, 5, 7]],
    ["dates in the distant past", [1, 5, 0, 0, 0, 7]],
  ])("%s", (_name, log) => {
    const isRight = (timeMs: number): boolean => timeMs > 0 && timeMs < 100 * HOUR_MS;
    const logs = [hours(...log), hours(2, 4, 6)];
    const right = logs.flat().filter(isRight);
    expect(timesOf(backlog(...logs)).filter(isRight)).toEqual(right.toSorted((a, b) => a - b));
  });

  it("records that their producer has delivered two minutes late", () => {
    const world = backlog([120_000, 1, 2, 3], [60_000]);
    expect(timesOf(world)).toEqual([60_000, 120_000, 1, 2, 3]);
  });
});
