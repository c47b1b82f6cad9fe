// The check of the suite about damaged ranges: the first seeds of the simulator's level, without a ledger.
import { runMending } from "../../test/kit/simulation/mending/mending-preset.ts";

const SEEDS = 60;

for (let seed = 1; seed <= SEEDS; seed++) await runMending(seed);
