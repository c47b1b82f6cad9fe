import { describe, expect, it } from "vitest";
import { commitSeed } from "../testing/commit-seed.ts";
import { runArchiveSimulation } from "./archive-simulation.ts";

const { seed: ownSeed, origin } = commitSeed();

describe("An archived partition under faults", () => {
  it.each([
    [1, "cold read"],
    [5, "restore from a base"],
    [9, "restore across ids"],
  ])("replays and restores what was committed (seed %i, with a %s)", async (seed, reached) => {
    expect((await runArchiveSimulation(seed)).covered.get(reached)).toBeGreaterThan(0);
  });

  it(`does so in a history of its own at each commit, twice the same (seed ${ownSeed}, ${origin})`, async () => {
    console.log(`archive simulation: seed ${ownSeed} (${origin})`);
    expect(await runArchiveSimulation(ownSeed)).toEqual(await runArchiveSimulation(ownSeed));
  });
});
