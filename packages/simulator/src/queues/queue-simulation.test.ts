import { describe, expect, it } from "vitest";
import { commitSeed } from "../testing/commit-seed.ts";
import { runQueueSimulation } from "./queue-simulation.ts";

const { seed: ownSeed, origin } = commitSeed();

describe("The queues of a partition under faults", () => {
  it("give each job to one worker at a time until it is done, the same way twice", async () => {
    const report = await runQueueSimulation(1);
    expect(report.covered.get("done")).toBeGreaterThan(0);
    expect(await runQueueSimulation(1)).toEqual(report);
  });

  it(`do so in a history of its own at each commit (seed ${ownSeed}, ${origin})`, async () => {
    console.log(`queue simulation: seed ${ownSeed} (${origin})`);
    const report = await runQueueSimulation(ownSeed);
    expect(report.covered.get("queue opened")).toBeGreaterThan(0);
  });
});
