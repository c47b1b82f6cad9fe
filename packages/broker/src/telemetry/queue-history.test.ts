import { expect, it } from "vitest";
import { HISTORIES_MAX, QueueHistory } from "./queue-history.ts";

const RECENT = { stepMs: 5_000, stepCount: 2 };

function start() {
  const now = { wallMs: Date.UTC(2026, 0, 1), monotonicMs: 123 };
  const clock = { wallMs: () => now.wallMs, monotonicMs: () => now.monotonicMs };
  return { now, history: new QueueHistory(clock) };
}

it("counts a queue's outcomes by step, whatever the wall clock does", () => {
  const { now, history } = start();
  history.count("a", "done", 3);
  history.count("a", "taken", 9);
  history.count("b", "done", 9);
  now.monotonicMs += 11_000;
  now.wallMs -= 3_600_500;
  history.count("a", "retried", 2);
  history.count("a", "dead", 1);
  expect(history.read("a", RECENT)).toEqual({
    done: [0, 0, 3],
    retried: [2, 0, 0],
    dead: [1, 0, 0],
    elapsedMs: 1_000,
    coveredMs: 11_000,
  });
});

it("shows no old count again when a ring comes round, and keeps it at a coarser step", () => {
  const { now, history } = start();
  history.count("a", "done", 3);
  now.monotonicMs += 600_000;
  expect(history.read("a", { stepMs: 5_000, stepCount: 120 }).done.at(-1)).toBe(3);
  now.monotonicMs += 5_000;
  expect(history.read("a", RECENT).done).toEqual([0, 0, 0]);
  history.count("a", "done", 1);
  expect(history.read("a", RECENT).done).toEqual([1, 0, 0]);
  expect(history.read("a", { stepMs: 720_000, stepCount: 0 }).done).toEqual([4]);
});

it("forgets the least recently active queue at its limit, and says what it no longer covers", () => {
  const { now, history } = start();
  now.monotonicMs += 1_000;
  for (let queue = 0; queue < HISTORIES_MAX; queue++) history.count(`${queue}`, "done", 1);
  now.monotonicMs += 5_000;
  history.count("0", "done", 1);
  history.count("new", "done", 1);
  expect(history.read("0", RECENT)).toMatchObject({ done: [1, 1, 0], coveredMs: 6_000 });
  expect(history.read("1", RECENT)).toMatchObject({ done: [0, 0, 0], coveredMs: 5_000 });
});

it.each([{ stepMs: 0 }, { stepCount: 121 }])("refuses %o", (window) => {
  expect(() => start().history.read("a", { ...RECENT, ...window })).toThrow("step_ms must be");
});
