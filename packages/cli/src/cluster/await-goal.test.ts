import { CodedError } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import type { Repair } from "@stratalog/client";
import { describe, expect, it } from "vitest";
import { awaitGoal, type Goal } from "./await-goal.ts";
import { repairProblemsOf } from "./cluster-health.ts";

const MIB = 1024 * 1024;
const moving: Repair = {
  name: "orders/0",
  reason: "lost",
  state: "moving",
  from: [2],
  to: [4],
  detail: "copying",
  copiedBytes: 0,
  totalBytes: 100 * MIB,
  ageMs: 0,
};
const blocked = { ...moving, state: "blocked", detail: "no broker has room" };

/** Waits on a cluster whose repairs are a function of the time; Ctrl-C comes after 100 s. */
async function wait(repairsAt: (seconds: number) => readonly Repair[], check?: Goal["check"]) {
  const time = new ManualTime();
  const startMs = time.monotonicMs();
  const seconds = () => (time.monotonicMs() - startMs) / 1000;
  const notes: string[] = [];
  const bars: string[] = [];
  const interrupt = new AbortController();
  time.after(99_900, () => interrupt.abort());
  const counts = { moving: 0, waiting: 0, blocked: 0 };
  const goal: Goal = {
    text: "",
    includes: ({ name }) => name === moving.name,
    check: check ?? (async (left) => (left.length === 0 ? "done" : "pending")),
  };
  const end = awaitGoal(goal, {
    admin: {
      describeRepairs: async () => ({
        repairs: repairsAt(seconds()),
        counts,
        bytesLeft: 0,
        brokers: [],
      }),
    },
    output: {
      line: () => {},
      fields: () => {},
      note: (text) => notes.push(text),
      progress: (text) => bars.push(text),
    },
    signal: interrupt.signal,
    clock: time,
    timers: time,
  }).then(
    ({ state }) => `${state} at ${seconds()}`,
    (error: CodedError) => `${error.code} at ${seconds()}`,
  );
  await time.advanceAsync(101_000);
  return { end: await end, notes, bars };
}

function noController(): never {
  throw new CodedError("CONTROLLER_NOT_AVAILABLE", "there is no controller");
}

describe("waiting for a change", () => {
  it("shows bytes, rate and time left of its own moves", async () => {
    const other = { ...blocked, name: "other/0" };
    const { end, notes, bars } = await wait((s) =>
      s < 50 ? [{ ...moving, copiedBytes: 2 * s * MIB }, other] : [other],
    );
    expect(bars[50]).toBe("[########........]  50%  1 move, 50.0 MiB left, 2.0 MiB/s, about 25 s");
    expect({ end, notes }).toEqual({ end: "done at 50", notes: [] });
  });

  it("says once why nothing advances, and ends with Ctrl-C", async () => {
    const { end, notes } = await wait(() => [{ ...moving, state: "waiting", detail: "4 is busy" }]);
    expect({ end, notes }).toEqual({
      end: "interrupted at 100",
      notes: ["orders/0: waiting: 4 is busy"],
    });
  });

  it("outlasts a short block or failover, and gives up on a long one", async () => {
    expect((await wait((s) => (s < 10 ? [blocked] : []))).end).toBe("done at 10");
    expect((await wait((s) => (s < 40 ? noController() : []))).end).toBe("done at 40");
    expect((await wait(() => [blocked])).end).toBe("blocked at 15");
    expect((await wait(noController)).end).toBe("CONTROLLER_NOT_AVAILABLE at 60");
  });

  it("ends when the change was taken back", async () => {
    expect(
      (
        await wait(
          () => [],
          async () => "superseded",
        )
      ).end,
    ).toBe("superseded at 5");
  });
});

it("health tells repairs that need an operator from those that need time, and ignores balancing", () => {
  const balancing = { ...moving, name: "even/0", reason: "balance" };
  expect(repairProblemsOf([moving, balancing, { ...blocked, name: "big/0" }])).toEqual([
    "the repair of big/0 is blocked: no broker has room",
    "the cluster repairs by itself: orders/0",
  ]);
});

it("health says what a repair waits for, and does not promise it", () => {
  const waiting = { ...moving, state: "waiting", detail: "broker 3 is down" };
  expect(repairProblemsOf([waiting, { ...waiting, name: "even/0", reason: "balance" }])).toEqual([
    "the repair of orders/0 is waiting: broker 3 is down",
  ]);
});
