import { testSeed } from "@stratalog/base/testing";
import { describe, expect, it } from "vitest";
import { runRaftSimulation } from "./raft-simulation.ts";
import { SimulationFailure } from "./simulation-failure.ts";

/** A few seeds for every test run; the command line runs any number. */
const SEEDS = Array.from({ length: 2 }, (_, i) => 1000 + i);
const chosenSeed = testSeed("host");

describe("Raft hosts under faults", () => {
  it.each(SEEDS)("keep every rule and make progress afterwards (seed %i)", async (seed) => {
    const report = await runRaftSimulation({ seed });
    expect(report.committedCount).toBeGreaterThan(10);
  });

  it(`do so in the history that TEST_SEED chooses (seed ${chosenSeed})`, async () => {
    const report = await runRaftSimulation({ seed: chosenSeed });
    expect(report.committedCount).toBeGreaterThan(10);
  });

  it.each([3, 10])("do so over the real log store (seed %i)", async (seed) => {
    const report = await runRaftSimulation({ seed, storage: "log-store" });
    expect(report.committedCount).toBeGreaterThan(10);
  });

  it("have the same history twice from one seed, and another from another", async () => {
    const first = await runRaftSimulation({ seed: 77 });
    expect(await runRaftSimulation({ seed: 77 })).toEqual(first);
    expect((await runRaftSimulation({ seed: 78 })).digest).not.toBe(first.digest);
  });

  it("are caught when a disk reports writes durable before they are", async () => {
    const failure: unknown = await runRaftSimulation({ seed: 5, mutant: "lying-disk" }).catch(
      (error: unknown) => error,
    );
    expect(failure).toBeInstanceOf(SimulationFailure);
    expect(String(failure)).toMatch(/durable/);
    expect((failure as SimulationFailure).lastLines.length).toBeGreaterThan(0);
  });
});
