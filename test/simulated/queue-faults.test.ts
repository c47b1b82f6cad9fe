import { testSeed } from "@stratalog/base/testing";
import { describe, expect, it } from "vitest";
import { runQueues } from "../kit/simulation/queues/queues-preset.ts";

const chosenSeed = testSeed("queues");

describe("The queues of a partition under faults", () => {
  it("give each job to one worker at a time until it is done, the same way twice", async () => {
    const report = await runQueues(1);
    expect(report.covered.get("done")).toBeGreaterThan(0);
    expect(await runQueues(1)).toEqual(report);
  });

  it(`do so in the history that TEST_SEED chooses (seed ${chosenSeed})`, async () => {
    const report = await runQueues(chosenSeed);
    expect(report.covered.get("queue opened")).toBeGreaterThan(0);
  });
});
