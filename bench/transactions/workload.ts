/**
 * A load program reads lines "STEP BOOTSTRAP TOPIC COUNT ...", writes records of 100 bytes to TOPIC,
 * and answers each line with a list of milliseconds:
 *
 *   fill                          no list; only the Java program has this step
 *   commits PARTITIONS PAUSE_MS   for each transaction its commit, then all of it
 *   exactly-once INPUT            from the first record of a pipeline until its last commit
 *   at-least-once INPUT           the same without transactions
 */
import { percentilesOf } from "../canonical/task.ts";
import type { LoadClient } from "../kafka/load-client.ts";
import { type Target, temporaryTopic } from "../kafka/target.ts";
import { quietMachine } from "../sides/quiet-machine.ts";
import type { Measured } from "../kafka/workload.ts";

/** A cluster with a filled topic and one to write to. Both go with the cluster. */
export interface Prepared {
  readonly bootstrap: string;
  readonly input: string;
  readonly output: string;
  readonly recordCount: number;
}

/** Kafka ends a transaction after its answer. The pause keeps that out of the next one's time. */
const PAUSE_MS = 5;
/** The first transactions of a producer also open its connections. */
const UNCOUNTED = 5;

export async function prepare(target: Target, java: LoadClient, recordCount: number) {
  const [input, output] = await Promise.all([temporaryTopic(target), temporaryTopic(target)]);
  const { bootstrap } = target;
  await java.ask("fill", bootstrap, input.name, recordCount);
  return { bootstrap, input: input.name, output: output.name, recordCount } satisfies Prepared;
}

/** Transactions with one record and with three, some without pauses, and both pipelines. */
export async function measure(
  client: LoadClient,
  { bootstrap, input, output, recordCount }: Prepared,
  transactionCount: number,
): Promise<Measured> {
  const timesOf = async (count: number, partitionCount: number, pauseMs: number) => {
    const step = ["commits", bootstrap, output, UNCOUNTED + count, partitionCount, pauseMs];
    const pairs = (await client.ask(...step)).slice(2 * UNCOUNTED);
    const column = (which: number): number[] => pairs.filter((_, at) => at % 2 === which);
    return { commit: column(0), transaction: column(1) };
  };
  const rateOf = async (step: string): Promise<number> => {
    const [elapsedMs = 0] = await client.ask(step, bootstrap, output, recordCount, input);
    return (recordCount * 1_000) / elapsedMs;
  };

  await quietMachine();
  const measured: Measured = {};
  for (const [shape, partitionCount] of Object.entries({ "1 record": 1, "3 partitions": 3 })) {
    const times = await timesOf(transactionCount, partitionCount, PAUSE_MS);
    for (const [what, timesMs] of Object.entries(times)) {
      const { p50, p99 } = percentilesOf(timesMs);
      measured[`${shape}, ${what} p50, ms`] = p50;
      measured[`${shape}, ${what} p99, ms`] = p99;
    }
  }
  const { transaction } = await timesOf(Math.ceil(transactionCount / 4), 1, 0);
  const totalMs = transaction.reduce((sum, timeMs) => sum + timeMs, 0);
  const [without, within] = [await rateOf("at-least-once"), await rateOf("exactly-once")];
  return {
    ...measured,
    "1 record without pauses, transactions/s": (transaction.length * 1_000) / totalMs,
    "pipeline without transactions, records/s": without,
    "pipeline exactly once, records/s": within,
    "pipeline exactly once, % of the other": (100 * within) / without,
  };
}
