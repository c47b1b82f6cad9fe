import { testSeed } from "@stratalog/base/testing";
import { describe, expect, it } from "vitest";
import { runPartitionSimulation } from "../partition/partition-simulation.ts";
import { runRaftSimulation } from "../raft/raft-simulation.ts";

const chosenSeed = testSeed("members");
const changesMembers = true;

describe.each([
  { level: "hosts", run: runRaftSimulation, seeds: [1, 2, 3] },
  { level: "a partition", run: runPartitionSimulation, seeds: [1, 2] },
])("Changes of members among the faults of $level", ({ run, seeds }) => {
  it.each(seeds)("keep every rule and end (seed %i)", async (seed) => {
    expect((await run({ seed, changesMembers })).settledCount).toBeGreaterThan(0);
  });

  it(`do so twice alike in the history that TEST_SEED chooses (seed ${chosenSeed})`, async () => {
    const options = { seed: chosenSeed, changesMembers };
    expect(await run(options)).toEqual(await run(options));
  });
});
