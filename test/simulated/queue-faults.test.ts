import { testSeed } from "@stratalog/base/testing";
import { describe, expect, it } from "vitest";
import { runPreset } from "../kit/simulation/presets.ts";

const chosenSeed = testSeed("queues");

describe("The queues of a partition under faults", () => {
  it("give each job to one worker at a time until it is done, the same way twice", async () => {
    const report = await runPreset("queues", 1);
    expect(report.covered.get("done")).toBeGreaterThan(0);
    expect(await runPreset("queues", 1)).toEqual(report);
  });

  it(`do so in the history that TEST_SEED chooses (seed ${chosenSeed})`, async () => {
    const report = await runPreset("queues", chosenSeed);
    expect(report.covered.get("queue opened")).toBeGreaterThan(0);
  });
});
