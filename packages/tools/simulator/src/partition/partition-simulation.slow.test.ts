import { testSeed } from "@stratalog/base/testing";
import { describe, expect, it } from "vitest";
import { SimulationFailure } from "../raft/simulation-failure.ts";
import type { PlantedFault } from "./planted-fault.ts";
import { runPartitionSimulation } from "./partition-simulation.ts";

const chosenSeed = testSeed("partition");

/** Not every history reaches a fault, and any change of the storage's timing changes them all. */
const FAULT_SEEDS = 30;

/** The rule that a planted fault breaks, in the first history from this seed on that reaches it. */
async function findFault(fault: PlantedFault, firstSeed: number): Promise<string> {
  for (let seed = firstSeed; seed < firstSeed + FAULT_SEEDS; seed++) {
    const outcome = await runPartitionSimulation({ seed, fault }).catch((error: unknown) => error);
    if (!(outcome instanceof Error)) continue;
    expect(outcome).toBeInstanceOf(SimulationFailure);
    return String(outcome);
  }
  return "no rule was broken";
}

describe("A partition under faults", () => {
  it.each([5, 6])("keeps acknowledged records, once and in order (seed %i)", async (seed) => {
    const report = await runPartitionSimulation({ seed });
    expect(report.acknowledgedCount).toBeGreaterThan(10);
    expect(report.readCount).toBeGreaterThan(10);
  });

  it(`does so in the history that TEST_SEED chooses (seed ${chosenSeed})`, async () => {
    const report = await runPartitionSimulation({ seed: chosenSeed });
    expect(report.acknowledgedCount).toBeGreaterThan(0);
  });

  it("has the same history twice from one seed", async () => {
    const first = await runPartitionSimulation({ seed: 5 });
    expect(await runPartitionSimulation({ seed: 5 })).toEqual(first);
  });

  it("is caught when a replica acknowledges before its disk has synced", async () => {
    expect(await findFault("acknowledges-before-sync", 5)).toMatch(
      /an acknowledgement survives a crash/,
    );
  });

  it("is caught when a replica forgets its producers at a restart", async () => {
    expect(await findFault("forgets-producers", 5)).toMatch(/a batch is stored once/);
  });
});
