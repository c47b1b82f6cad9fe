// The check of the suite about erasure: the first seeds of the simulator's level, without a ledger.
import { runErasure } from "../../test/kit/simulation/erasure/erasure-preset.ts";

const SEEDS = 150;

for (let seed = 1; seed <= SEEDS; seed++) await runErasure(seed);
