// A check of the suite about transactions: the given seeds of the simulator's level.
import process from "node:process";
import { runTransactions } from "../../test/kit/simulation/transactions/transactions-preset.ts";

for (const seed of process.argv.slice(2)) await runTransactions(Number(seed));
