// The check of the suite about transfers: the first seeds of the simulator's level, without a ledger.
import { runTransfers } from "../../test/kit/simulation/streams/transfers-preset.ts";

const SEEDS = 30;

for (let seed = 1; seed <= SEEDS; seed++) await runTransfers(seed);
