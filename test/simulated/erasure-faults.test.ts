// Whole brokers in simulated time, which erase entities among faults. `lab/raft-sim` runs more seeds.
import { testSeeds } from "@stratalog/base/testing";
import { expect, it } from "vitest";
import { runErasure } from "../kit/simulation/erasure/erasure-preset.ts";

it.each(testSeeds(4))("no record outlives its confirmed erasure (seed %i)", async (seed) => {
  const { covered } = await runErasure(seed);
  expect(covered.get("read of a key")).toBeGreaterThan(0);
});
