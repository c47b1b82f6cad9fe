import { expect, test } from "vitest";
import { Ending } from "./ending.ts";
import { World } from "./world.ts";

const LIMIT_MS = 5_000;

/** Jobs that end only when the goal is advanced. */
function parkedJobs() {
  const jobs: string[] = [];
  return { jobs, advance: () => jobs.splice(0), unfinished: () => jobs };
}

test("an ending that a late call undoes is reached again before a wait is judged", async () => {
  const world = new World(1);
  using _cluster = world.cluster;
  const goal = parkedJobs();
  let hasArrived = false;
  world.kernel.schedule(10, () => {
    goal.jobs.push("a job that is due in a year");
    hasArrived = true;
  });
  const isAnswered = () => hasArrived && goal.jobs.length === 0;
  await new Ending(world, () => {}).reachAndAwait(goal, isAnswered, LIMIT_MS);
  expect(isAnswered()).toBe(true);
});

test("a wait that hangs although nothing is left gets no more time", async () => {
  const world = new World(1);
  using _cluster = world.cluster;
  const startMs = world.nowMs;
  await new Ending(world, () => {}).reachAndAwait(parkedJobs(), () => false, LIMIT_MS);
  expect(world.nowMs - startMs).toBeLessThan(2 * LIMIT_MS);
});
