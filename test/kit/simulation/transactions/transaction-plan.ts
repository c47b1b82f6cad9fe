import type { ClientProcess } from "../runner/client-process.ts";

/** A record that a transaction will send. */
export interface PlannedRecord {
  readonly topic: string;
  readonly partition: number;
  readonly key: string;
  readonly value: string;
}

/** What a writer will do in its next transaction. */
export interface TransactionPlan {
  readonly txn: string;
  readonly records: readonly PlannedRecord[];
  /** Time to let pass after the first record; sometimes more than the timeout. */
  readonly stallMs: number;
  readonly commits: boolean;
}

/** The timeout of all transactions. */
export const TIMEOUT_MS = 1_000;
const KEY_COUNT = 3;
const PAUSES_MS = [0, 0, 0, 100, 400];

/** Waits a while, as between two transactions, and draws the next one. */
export async function planTransaction(process: ClientProcess): Promise<TransactionPlan> {
  const { world, instance } = process;
  const { dice } = world;
  await process.sleep(dice.pick(PAUSES_MS));
  const txn = `${instance}/${world.next()}`;
  const topics = [...world.topics].filter(([topic]) => topic !== "derived");
  const records = Array.from({ length: 1 + dice.below(3) }, (_, at) => {
    const [topic, partitionCount] = dice.pick(topics);
    const key = `k${dice.below(KEY_COUNT)}`;
    return { topic, partition: dice.below(partitionCount), key, value: `${txn}/${at}` };
  });
  const stallMs = dice.oneIn(8) ? dice.below(2 * TIMEOUT_MS) : 0;
  return { txn, records, stallMs, commits: !dice.oneIn(4) };
}
