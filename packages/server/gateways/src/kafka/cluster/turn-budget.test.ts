import { setImmediate as settled } from "node:timers/promises";
import { expect, it } from "vitest";
import { TurnBudget } from "./turn-budget.ts";

it("leaves the work beyond its budget to later turns, in order", async () => {
  const tasks = [];
  const timers = { endOfTurn: (task) => tasks.push(task) };
  const budget = new TurnBudget(10);
  const turns = [[]];
  for (const amount of [4, 7, 30, 1, 2]) {
    void budget.run(async () => {
      budget.spend(amount, timers);
      turns.at(-1).push(amount);
    });
  }
  for (const endTurn of tasks) {
    turns.push([]);
    endTurn();
    await settled();
  }
  expect(turns).toEqual([[4, 7], [30], [1, 2], []]);
});
