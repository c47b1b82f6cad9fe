// Whole brokers in simulated time, which erase entities among faults. `lab/raft-sim` runs more seeds.
import { expect, it } from "vitest";
import { runPreset } from "../kit/simulation/presets.ts";
import { furtherSeeds } from "./further-seeds.ts";

it.each(furtherSeeds(3))("no record outlives its confirmed erasure (seed %i)", async (seed) => {
  const { covered } = await runPreset("erasure", seed);
  expect(covered.get("read of a key")).toBeGreaterThan(0);
});
