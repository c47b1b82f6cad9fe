// The check of the suite about the archive: the first seeds of the simulator's level, without a ledger.
import { runArchiveSimulation } from "@stratalog/simulator";

const SEEDS = 200;

for (let seed = 1; seed <= SEEDS; seed++) await runArchiveSimulation(seed);
