import { testSeed } from "@stratalog/base/testing";
import { describe, expect, it } from "vitest";
import { SimulationFailure } from "../raft/simulation-failure.ts";
import { runCoreSimulation } from "./core-simulation.ts";

const FIXED_COUNT = 100;
const CHOSEN_COUNT = 40;
const first = testSeed("core");

/** Runs consecutive seeds and adds up their results. A failure names its seed. */
function runMany(
  from: number,
  count: number,
  isSynchronous = false,
): { committed: number; configurations: number } {
  let [committed, configurations] = [0, 0];
  for (let seed = from; seed < from + count; seed++) {
    const report = runCoreSimulation({ seed, isSynchronous });
    committed += report.committedCount;
    configurations += report.configurationCount;
  }
  return { committed, configurations };
}

describe("Raft cores under faults", () => {
  it(`keep every rule and make progress afterwards (seeds 1 to ${FIXED_COUNT})`, () => {
    const { committed, configurations } = runMany(1, FIXED_COUNT);
    expect(committed / FIXED_COUNT).toBeGreaterThan(50);
    expect(configurations / FIXED_COUNT).toBeGreaterThan(2);
  });

  it(`do so with synchronous storage (seeds 1 to ${FIXED_COUNT})`, () => {
    const { committed, configurations } = runMany(1, FIXED_COUNT, true);
    expect(committed / FIXED_COUNT).toBeGreaterThan(30);
    expect(configurations / FIXED_COUNT).toBeGreaterThan(2);
  });

  it(`do so in the histories that TEST_SEED chooses (from seed ${first})`, () => {
    const { committed } = runMany(first, CHOSEN_COUNT);
    expect(committed).toBeGreaterThan(CHOSEN_COUNT);
  });

  it("have the same history twice from one seed, and another from another", () => {
    for (let seed = 1; seed <= 10; seed++) {
      expect(runCoreSimulation({ seed })).toEqual(runCoreSimulation({ seed }));
    }
    expect(runCoreSimulation({ seed: 8 }).digest).not.toBe(runCoreSimulation({ seed: 9 }).digest);
  });

  it.each([false, true])(
    "are caught when a disk responds before it has synced (synchronous storage: %s)",
    (isSynchronous) => {
      const run = (): unknown =>
        runCoreSimulation({ seed: 1, mutant: "lying-disk", isSynchronous });
      const failure = catchFailure(run);
      expect(failure.message).toMatch(/durable|follow the disk/);
      expect(failure.lastLines.length).toBeGreaterThan(0);
    },
  );

  it("are caught when a disk forgets what it had synced", () => {
    const seeds = Array.from({ length: 50 }, (_, position) => position + 1);
    const run = (): void => {
      for (const seed of seeds) runCoreSimulation({ seed, mutant: "forgetful-disk" });
    };
    expect(catchFailure(run).message).toMatch(/seed \d+: /);
  });
});

function catchFailure(run: () => void): SimulationFailure {
  try {
    run();
  } catch (error) {
    if (error instanceof SimulationFailure) return error;
    throw error;
  }
  throw new Error("nothing was caught");
}
