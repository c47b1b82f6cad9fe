// One seed of each simulation. A run rejects when it breaks one of its rules. More seeds run in
// `npm run test:system`, and new ones in `npm run lab -- explore`.
import { present, SeededRandom } from "@stratalog/base";
import { testSeed } from "@stratalog/base/testing";
import { drawHappening, runHistory } from "@stratalog/groups/testing";
import {
  crashCompactionEverywhere,
  crashCopyEverywhere,
  crashEverywhere,
} from "@stratalog/log-store/testing";
import {
  runArchiveSimulation,
  runCoreSimulation,
  runPartitionSimulation,
  runRaftSimulation,
} from "@stratalog/simulator";
import { describe, expect, it } from "vitest";
import { PRESETS, runPreset } from "../kit/simulation/presets.ts";
import { runClusterHistory } from "../kit/simulation/cluster-history.ts";
import { MOVE_FAULTS, MOVE_STEPS, runMoveCell } from "../kit/simulation/move-faults.ts";
import { runRollback } from "../kit/simulation/rollback/rollback-run.ts";

const seed = testSeed();

describe(`a simulation keeps its rules (seed ${seed})`, () => {
  it.each([
    ["Raft cores", () => runCoreSimulation({ seed })],
    ["Raft hosts", () => runRaftSimulation({ seed })],
    ["Raft hosts over the log store", () => runRaftSimulation({ seed, storage: "log-store" })],
    ["Raft hosts whose members change", () => runRaftSimulation({ seed, changesMembers: true })],
    ["a partition", () => runPartitionSimulation({ seed })],
    ["a partition that moves", () => runPartitionSimulation({ seed, changesMembers: true })],
    ["a compacted partition", () => runPartitionSimulation({ seed, compacts: true })],
    ["the archive", () => runArchiveSimulation(seed)],
    ...Object.keys(PRESETS).map((name) => [`whole brokers: ${name}`, () => runPreset(name, seed)]),
  ])("%s", async (_, run) => {
    expect((await run()).eventCount).toBeGreaterThan(0);
  });

  it("a consumer group", () => {
    const random = new SeededRandom(seed);
    const happenings = Array.from({ length: 120 }, () => drawHappening(random));
    expect(runHistory("uniform", happenings).commandCount).toBeGreaterThan(0);
  });

  it("a disk that goes back in time", async () => {
    await expect(runRollback(seed)).resolves.toBeTypeOf("string");
  });

  it("brokers that join, leave and are replaced", async () => {
    await expect(runClusterHistory(seed)).resolves.toBeUndefined();
  });

  it("a fault at one step of a replica's move", async () => {
    const random = new SeededRandom(seed);
    const pick = (list) => present(list[random.below(list.length)], "choice");
    const cell = { seed, step: pick(MOVE_STEPS), fault: pick(Object.keys(MOVE_FAULTS)) };
    await expect(runMoveCell(cell)).resolves.toBeTypeOf("boolean");
  });

  it.each([
    ["writes", crashEverywhere],
    ["copies a log", crashCopyEverywhere],
    ["compacts a log", crashCompactionEverywhere],
  ])("a log store that crashes while it %s", async (_, crash) => {
    const density = { killEvery: 90, failedSyncEvery: 40, nestedEvery: 20 };
    const { failures, points } = await crash({ seed, steps: 8, density });
    expect(failures).toEqual([]);
    expect(points).toBeGreaterThan(0);
  });
});
