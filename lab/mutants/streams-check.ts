// A check of the suite about streams: the first seeds of the simulator's level, without a ledger.
import { runStreams } from "../../test/simulated/streams/stream-run.ts";

const SEEDS = 10;

for (let seed = 1; seed <= SEEDS; seed++) await runStreams(seed);
