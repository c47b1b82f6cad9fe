import { describe, expect, it } from "vitest";
import type { AddedJob, History, Run } from "./history.ts";
import { type Violation, violationsOf } from "./violations.ts";

const job = (id: number, more: Partial<AddedJob> = {}): AddedJob => {
  return { id, partition: 0, offset: id, key: "k", ...more };
};

/** Begins at 100 times its token, and is done and confirmed before the next token's run. */
function run(id: number, token: number, more: Partial<Run> = {}): Run {
  const beganMs = 100 * token;
  const times = { beganMs, beganWallMs: beganMs, heldUntilMs: beganMs + 10, endedMs: beganMs + 10 };
  const taken = { worker: `w${token}`, id, partition: 0, offset: id, attempt: 1, token };
  return {
    ...taken,
    ...times,
    outcome: "done",
    confirmedMs: beganMs + 20,
    isAccepted: true,
    ...more,
  };
}

/** Its worker was killed. */
function cutOff(id: number, token: number, more: Partial<Run> = {}): Run {
  const { outcome: _outcome, confirmedMs: _confirmedMs, ...begun } = run(id, token);
  return { ...begun, isAccepted: false, ...more };
}

const left = (state: string, failedCount: number) => [
  { partition: 0, offset: 0, state, failedCount },
];
const [RETRY, SECOND] = [{ outcome: "retry" }, { attempt: 2 }] as const;
const TWO = { isOrderedByKey: true, jobs: [job(0), job(1)] };
const FIRST_DELAYED = { isOrderedByKey: true, jobs: [job(0, { dueMs: 50 }), job(1)] };

function kindsOf(history: Partial<History>): string[] {
  const whole = { isOrderedByKey: false, attempts: 3, jobs: [job(0)], runs: [], left: [] };
  return violationsOf({ ...whole, ...history }).map(({ kind }) => kind);
}

describe("the checker of queues", () => {
  it.each<[string, Partial<History>]>([
    [
      "a retry after its delay",
      { runs: [run(0, 1, { ...RETRY, delayMs: 90 }), run(0, 2, SECOND)] },
    ],
    ["a release that is not counted", { runs: [run(0, 1, { outcome: "release" }), run(0, 2)] }],
    ["a done that got lost", { runs: [cutOff(0, 1, { outcome: "done" }), run(0, 2, SECOND)] }],
    [
      "a done that was confirmed after another's",
      { runs: [run(0, 1, { isAccepted: false, confirmedMs: 900 }), run(0, 2)] },
    ],
    ["a handler that outlives its lock", { runs: [cutOff(0, 1, { endedMs: 900 }), run(0, 2)] }],
    [
      "a job that failed for good",
      { runs: [run(0, 1, { outcome: "fail" })], left: left("dead", 1) },
    ],
    ["a job that has used its attempts", { runs: [cutOff(0, 1)], left: left("dead", 3) }],
    ["any order without keys", { jobs: TWO.jobs, runs: [run(1, 1), run(0, 1)] }],
    ["a delayed job that was passed", { ...FIRST_DELAYED, runs: [run(1, 1), run(0, 2)] }],
    [
      "a key that goes on behind a dead job",
      { ...TWO, runs: [run(0, 1, { ...RETRY, attempt: 3 }), run(1, 2)], left: left("dead", 3) },
    ],
  ])("accepts %s", (_name, history) => {
    expect(kindsOf(history)).toEqual([]);
  });

  it.each<[Violation["kind"], string, Partial<History>]>([
    ["unknown job", "stored twice", { runs: [run(0, 1), run(0, 2, { offset: 7 })] }],
    ["unknown job", "with another's record", { runs: [run(0, 1, { id: 5 })] }],
    ["unknown job", "among the dead", { jobs: [], left: left("dead", 3) }],
    ["unfinished", "still waiting", { left: left("waiting", 0) }],
    ["lost", "never run", {}],
    ["lost", "gone after a failure", { runs: [run(0, 1, RETRY)] }],
    ["wrongly dead", "with attempts left", { runs: [run(0, 1, RETRY)], left: left("dead", 1) }],
    ["wrongly dead", "after done", { runs: [run(0, 1)], left: left("dead", 3) }],
    ["two holders", "at one time", { runs: [cutOff(0, 1, { heldUntilMs: 201 }), run(0, 2)] }],
    ["two holders", "with one token", { runs: [cutOff(0, 1), run(0, 1, { beganMs: 500 })] }],
    ["ran after its end", "done", { runs: [run(0, 1), run(0, 2)] }],
    [
      "ran after its end",
      "confirmed late",
      { runs: [run(0, 1, { isAccepted: false }), run(0, 2)] },
    ],
    ["ran after its end", "dead", { runs: [run(0, 1, { outcome: "fail" }), run(0, 2)] }],
    ["wrong attempt", "not counted", { runs: [run(0, 1, RETRY), run(0, 2)] }],
    ["wrong attempt", "counted back", { runs: [cutOff(0, 1, SECOND), run(0, 2)] }],
    ["wrong attempt", "one too many", { runs: [run(0, 1, { attempt: 4 })] }],
    ["early", "for its time", { jobs: [job(0, { dueMs: 101 })], runs: [run(0, 1)] }],
    ["early", "for a retry", { runs: [run(0, 1, { ...RETRY, delayMs: 95 }), run(0, 2, SECOND)] }],
    ["out of order", "passed", { ...TWO, runs: [run(1, 1), run(0, 2)] }],
    ["out of order", "taken together", { ...TWO, runs: [run(0, 1), run(1, 1, { beganMs: 500 })] }],
    [
      "out of order",
      "side by side",
      { ...TWO, runs: [run(0, 1, { heldUntilMs: 201 }), run(1, 2)] },
    ],
    [
      "out of order",
      "between two attempts",
      {
        isOrderedByKey: true,
        jobs: [job(0, { dueMs: 50 }), job(1, { dueMs: 50 })],
        runs: [run(1, 1, RETRY), run(0, 2), run(1, 3, SECOND)],
      },
    ],
  ])("finds %s: %s", (kind, _name, history) => {
    expect(kindsOf(history)).toEqual([kind]);
  });
});
