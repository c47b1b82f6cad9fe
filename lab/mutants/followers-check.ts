// The check of the suite about followers: the first seeds of the simulator's level, without a ledger.
import { runFollowers } from "../../test/kit/simulation/followers/followers-preset.ts";

const SEEDS = 30;

for (let seed = 1; seed <= SEEDS; seed++) await runFollowers(seed);
