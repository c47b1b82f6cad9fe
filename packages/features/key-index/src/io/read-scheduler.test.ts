import { machineTimers } from "@stratalog/base";
import { expect, it } from "vitest";
import { ReadScheduler } from "./read-scheduler.ts";

it("lets the event loop run between steps that never wait for the disk", async () => {
  const scheduler = new ReadScheduler(machineTimers);
  let stepCount = 0;
  const read = async () => {
    for (let left = 10; left > 0; left--)
      await scheduler.run(left, Infinity, async () => stepCount++);
  };
  const reads = Promise.all(Array.from({ length: 100 }, read));

  const stepsPerIteration = [];
  for (let seen = 0; seen < 1_000; seen = stepCount) {
    await new Promise(setImmediate);
    stepsPerIteration.push(stepCount - seen);
  }
  await reads;

  // Four steps may run on either side of the measurement in one iteration.
  expect(Math.max(...stepsPerIteration)).toBeLessThanOrEqual(8);
});
