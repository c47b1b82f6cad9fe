// The check of the suites about compaction: the first seeds of the simulator's level, or with the
// argument "crashes" of the crash matrix. Unlike those programs it keeps no ledger.
import { assert } from "@stratalog/base";
import { crashCompactionEverywhere } from "@stratalog/log-store/testing";
import { runPartitionSimulation } from "@stratalog/simulator";

const CRASH_SEEDS = 3;
const SIMULATED_SEEDS = 60;
const density = { killEvery: 1_000, failedSyncEvery: 1_000, nestedEvery: 20 };

if (process.argv.includes("crashes")) {
  for (let seed = 1; seed <= CRASH_SEEDS; seed++) {
    const { failures } = await crashCompactionEverywhere({ seed, steps: 64, density });
    assert(failures.length === 0, `seed ${seed}: ${failures.join()}`);
  }
} else {
  for (let seed = 1; seed <= SIMULATED_SEEDS; seed++) {
    await runPartitionSimulation({ seed, compacts: true });
  }
}
