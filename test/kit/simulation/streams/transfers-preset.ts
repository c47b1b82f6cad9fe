import type { Dice } from "@stratalog/simulator";
import { weighted } from "../faults/fault-list.ts";
import type { Plan, Simulation, WorkloadRun } from "../runner/simulation.ts";
import { BankClient } from "./bank-client.ts";
import { BANK, BANK_TOPICS, type BankEvent, storedBatches } from "./bank-history.ts";
import { BANK_COUNTS, checkBank } from "./check-bank.ts";
import {
  actorOf,
  INDEX_COVERED,
  INDEX_FAULTS,
  limitIndexes,
  STEPS,
  TICK_MS,
} from "./stream-actors.ts";

const TELLERS_PER_PROCESS = 7;
const COVERED = ["election", "fault power cut", "lost answer", "late batch"];

/** Transfers between accounts never change the sum, and mislead no client. */
export function transfersPreset(dice: Dice): Plan {
  const hasSpare = dice.oneIn(8);
  return {
    hasSpare,
    topics: Object.entries(BANK_TOPICS).map(([name, config]) => ({
      name,
      partitionCount: 1,
      config,
    })),
    workloads: [{ open: openBank }],
    faults: weighted({ ...INDEX_FAULTS, move: hasSpare && 20 }),
    steps: STEPS,
    lateOdds: dice.pick([12, 40]),
    stormMs: dice.pick([750, 900, 1_500]),
    covered: [...BANK_COUNTS, ...INDEX_COVERED, ...COVERED],
  };
}

function openBank(simulation: Simulation): WorkloadRun {
  const { world, ending } = simulation;
  const history: BankEvent[] = [];
  limitIndexes(world, [12, 48, 48]);
  for (let left = world.dice.pick([2, 2, 3]); left > 0; left--) {
    simulation.writer(`writers-${left}`, async (process) => {
      const actor = actorOf(process, TICK_MS, (event: BankEvent) => history.push(event));
      // The short timeouts do not outlast a lost response or an election, which leaves outcomes unknown.
      await new BankClient(actor, world.dice.pick([50, 400, 1_500])).run(TELLERS_PER_PROCESS);
    });
  }
  const check = (): Promise<void> => {
    const log = simulation.process("judge").sdk();
    return ending.reach(async () => {
      const problems = ending.unstable(BANK);
      if (problems.length > 0) return problems;
      const [replica] = ending.replicas({ topic: BANK, partition: 0 });
      const counts = checkBank(history, await storedBatches(log));
      for (const [name, count] of counts) world.coverage.add(name, count);
      world.coverage.add("election", (replica?.leaderEpoch ?? 1) - 1);
      return [];
    });
  };
  return { check };
}
