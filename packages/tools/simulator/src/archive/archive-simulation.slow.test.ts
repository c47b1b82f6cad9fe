import { testSeed } from "@stratalog/base/testing";
import { describe, expect, it } from "vitest";
import { runArchiveSimulation } from "./archive-simulation.ts";

const chosenSeed = testSeed("archive");

describe("An archived partition under faults", () => {
  it.each([
    [1, "cold read"],
    [5, "restore from a base"],
    [9, "restore across ids"],
  ])("replays and restores what was committed (seed %i, with a %s)", async (seed, reached) => {
    expect((await runArchiveSimulation(seed)).covered.get(reached)).toBeGreaterThan(0);
  });

  it(`does so in the history that TEST_SEED chooses, twice the same (seed ${chosenSeed})`, async () => {
    expect(await runArchiveSimulation(chosenSeed)).toEqual(await runArchiveSimulation(chosenSeed));
  });
});
