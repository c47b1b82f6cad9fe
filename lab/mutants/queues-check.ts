// The check of the suite about queues: the first seeds of the simulator's level, without a ledger.
import { runQueues } from "../../test/kit/simulation/queues/queues-preset.ts";

const SEEDS = 150;

for (let seed = 1; seed <= SEEDS; seed++) await runQueues(seed);
