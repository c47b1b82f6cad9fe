import { CodedError } from "@stratalog/base";
import type { OffsetStore } from "@stratalog/client";
import { must } from "@stratalog/simulator";
import { MemoryDatabase } from "../../../loads/memory-database.ts";
import type { ClientProcess } from "../../runner/client-process.ts";
import type { Workload } from "../../runner/simulation.ts";
import { describe, Ledger, type Written } from "../ledger.ts";
import type { SharedTopic } from "../shared-topic.ts";

/** Two members apply each record once to a database that fails, loses answers and goes back. */
export const projections: Workload<SharedTopic> = {
  open: (simulation, topics) => {
    const { world } = simulation;
    const [ledger, { dice }] = [Ledger.of(world), world];
    const database = new MemoryDatabase<readonly Written[]>();
    let backup = new Map(database.partitions);
    const strikes = (odds: number, fault: string): boolean => {
      const isStruck = world.isStormy && dice.oneIn(odds);
      if (isStruck) world.coverage.add(`database that ${fault}`);
      return isStruck;
    };
    const storeOf = (process: ClientProcess): OffsetStore<(readonly Written[])[]> => ({
      async advance(key, work) {
        await database.advance(key, async (tx, stored) => {
          const position = await work(tx, stored);
          await process.sleep(dice.below(strikes(30, "stalls") ? 1_000 : 5));
          if (strikes(10, "fails")) throw new Error("database: the commit has failed");
          return position;
        });
        if (dice.oneIn(10)) backup = new Map(database.partitions);
        if (strikes(20, "goes back")) database.partitions = new Map(backup);
        if (strikes(10, "loses an answer")) throw new Error("database: the answer is lost");
      },
    });
    const project = async (process: ClientProcess): Promise<void> => {
      const projection = await process.sdk().project({
        group: "projection",
        topics: topics.map(({ name }) => name),
        store: storeOf(process),
        max: dice.pick([1, 3, 500]),
        sessionTimeoutMs: 3_000,
        timeoutMs: 500,
        // A broken rule must end the run, instead of being retried.
        retry: {
          backoffMs: 20,
          retriable: (error) => /database:|serialize|timeoutMs/.test(String(error)),
        },
        apply: (records, tx) => {
          const got = records.map((record) => ledger.onRead(record, process.instance));
          const [{ topic, partition }] = got as [Written];
          const [from, to] = [tx.at(-1), got].map((batch) => (batch?.at(-1)?.offset ?? -1) + 1);
          ledger.onRange(
            { topic, partition, from: Number(from), to: Number(to) },
            got,
            process.instance,
          );
          tx.push(got);
          world.coverage.add("batch of a projection");
        },
      });
      await projection.finished;
    };
    /** Follows the advice of the error about deleted records. */
    const skipDeleted = (error: unknown): void => {
      if (!CodedError.is(error) || error.code !== "OFFSET_OUT_OF_RANGE") throw error;
      const { topic, partition, offset, logStartOffset } = error.details;
      const hasRetention = topics.some((each) => each.name === topic && each.has("retention"));
      must(hasRetention && Number(offset) < Number(logStartOffset), error.message);
      const name = `${String(topic)}/${Number(partition)}`;
      if (Number(database.partitions.get(name)?.offset) === offset)
        database.setOffset(name, Number(logStartOffset));
    };
    for (const name of ["projection-1", "projection-2"]) {
      simulation.reader(name, (process) => project(process).catch(skipDeleted));
    }
    return {
      behind: () => ledger.unread(topics, new Set(database.rows.flat()), "the projection"),
      check: () => {
        for (const append of ledger.appends) {
          const batch = database.rows.find((each) => each.some((one) => append.includes(one)));
          const missing =
            batch && append.find((each) => !batch.includes(each) && !ledger.mayLack(each));
          must(missing === undefined, `a projection splits ${missing && describe(missing)} off`);
        }
      },
    };
  },
};
