import { present } from "@stratalog/base";
import { ANONYMOUS } from "@stratalog/services";
import type { Dice } from "@stratalog/simulator";
import type { TransactionRunReport } from "../transactions/transactions-preset.ts";
import { World } from "../runner/world.ts";
import { BankClient } from "./bank-client.ts";
import { BANK, BANK_TOPICS, type BankEvent, storedBatches } from "./bank-history.ts";
import { BANK_COUNTS, checkBank } from "./check-bank.ts";
import { StreamStorm, TICK_MS } from "./stream-actors.ts";

const TELLERS_PER_PROCESS = 7;
const COVERED = [...BANK_COUNTS, "election", "fault death", "lost answer", "late batch"];

/**
 * Whole brokers and the SDK transfer money through faults, all drawn from one seed.
 * Throws `SimulationFailure` when the sum changes, a client is misled, or something hangs.
 */
export function runTransfers(seed: number): Promise<TransactionRunReport> {
  const world = new World(seed, shapeOf);
  const storm = new StreamStorm(world, COVERED);
  const history: BankEvent[] = [];
  return storm.report(seed, async () => {
    world.topics.clear();
    for (const name of Object.keys(BANK_TOPICS)) world.topics.set(name, 1);
    await storm.prepare(BANK_TOPICS, [12, 48, 48]);
    const ending = await storm.run(world.dice.pick([2, 2, 3]), async (process) => {
      const actor = storm.actorOf(process, TICK_MS, (event: BankEvent) => history.push(event));
      // The short timeouts do not outlast a lost response or an election, which leaves outcomes unknown.
      await new BankClient(actor, world.dice.pick([50, 400, 1_500])).run(TELLERS_PER_PROCESS);
    });
    const log = storm.judgeSdk();
    await ending.reach(async () => {
      const problems = ending.unstable(BANK);
      if (problems.length > 0) return problems;
      const electionCount = leaderEpochOf(world) - 1;
      const counts = checkBank(history, await storedBatches(log));
      for (const [name, count] of counts) storm.coverage.add(name, count);
      storm.coverage.add("election", electionCount);
      return [];
    });
  });
}

function shapeOf(dice: Dice) {
  const stormMs = dice.pick([750, 900, 1_500]);
  return { trims: false, moves: dice.oneIn(8), stormMs, lateOdds: dice.pick([12, 40]) };
}

function leaderEpochOf({ cluster }: World): number {
  const id = present(cluster.brokersOf(`${BANK}/0`)[0], "a replica");
  const { finder } = present(cluster.machine(id).services, "services");
  return finder.find({ topic: BANK, partition: 0 }, "fetch", ANONYMOUS).leaderEpoch;
}
