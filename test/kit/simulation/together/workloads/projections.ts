import { CodedError } from "@stratalog/base";
import type { OffsetStore } from "@stratalog/client";
import { must } from "@stratalog/simulator";
import { MemoryDatabase, SOME_KEYS_MARK } from "../../../loads/memory-database.ts";
import type { ClientProcess } from "../../runner/client-process.ts";
import type { Workload } from "../../runner/simulation.ts";
import type { World } from "../../runner/world.ts";
import { checkTimeOrder, describe, Ledger, type Written } from "../ledger.ts";
import type { SharedTopic } from "../shared-topic.ts";
import { BUFFER_SIZES } from "./replays.ts";

type Batches = (readonly Written[])[];

/** Gives each client a store on a database that fails, loses answers and goes back. */
function faultyStores(world: World, database: MemoryDatabase<readonly Written[]>) {
  const { dice } = world;
  let backup = new Map(database.partitions);
  const strikes = (odds: number, fault: string): boolean => {
    const isStruck = world.isStormy && dice.oneIn(odds);
    if (isStruck) world.coverage.add(`database that ${fault}`);
    return isStruck;
  };
  const afterCommit = (): void => {
    if (dice.oneIn(10)) backup = new Map(database.partitions);
    if (strikes(20, "goes back")) database.partitions = new Map(backup);
    if (strikes(10, "loses an answer")) throw new Error("database: the answer is lost");
  };
  return (process: ClientProcess): OffsetStore<Batches> => {
    const beforeCommit = async <T>(positions: T): Promise<T> => {
      await process.sleep(dice.below(strikes(30, "stalls") ? 1_000 : 5));
      if (strikes(10, "fails")) throw new Error("database: the commit has failed");
      return positions;
    };
    const advanceAll: typeof database.advanceAll = (keys, work) =>
      database.advanceAll(keys, (...given) => work(...given).then(beforeCommit)).then(afterCommit);
    return {
      advance: (key, work) =>
        database.advance(key, (...given) => work(...given).then(beforeCommit)).then(afterCommit),
      advanceAll: Object.assign(advanceAll, SOME_KEYS_MARK),
    };
  };
}

/** In each partition, a batch must continue the earlier ones. */
function checkContinues(
  { world, instance }: ClientProcess,
  earlier: Batches,
  got: readonly Written[],
): void {
  for (const first of got) {
    const { topic, partition } = first;
    const isOwn = (each: Written): boolean => each.topic === topic && each.partition === partition;
    if (got.find(isOwn) !== first) continue;
    const endOf = (all: readonly Written[]): number => (all.findLast(isOwn)?.offset ?? -1) + 1;
    const claim = { topic, partition, from: endOf(earlier.flat()), to: endOf(got) };
    Ledger.of(world).onRange(claim, got.filter(isOwn), instance);
  }
}

/** Two instances apply each record once, and in time order also each cause before its effect. */
const projectionsBy = (orderBy: "partition" | "time", group: string): Workload<SharedTopic> => ({
  open: (simulation, topics) => {
    const { world } = simulation;
    const [ledger, { dice }] = [Ledger.of(world), world];
    const database = new MemoryDatabase<readonly Written[]>();
    const storeOf = faultyStores(world, database);
    const project = async (process: ClientProcess): Promise<void> => {
      const projection = await process.sdk().project({
        group,
        orderBy,
        topics: topics.map(({ name }) => name),
        store: storeOf(process),
        max: dice.pick([1, 3, 500]),
        ...(orderBy === "time"
          ? { bufferBytes: dice.pick(BUFFER_SIZES) }
          : { sessionTimeoutMs: 3_000 }),
        timeoutMs: 500,
        // A broken rule must end the run, instead of being retried.
        retry: {
          backoffMs: 20,
          retriable: (error) => /database:|serialize|timeoutMs/.test(String(error)),
        },
        apply: (records, tx) => {
          const got = records.map((record) => ledger.onRead(record, process.instance));
          checkContinues(process, tx, got);
          tx.push(got);
          if (orderBy === "time" && process.world.hasTrueTimestamps)
            checkTimeOrder(tx.flat(), process.instance);
          world.coverage.add("batch of a projection");
        },
      });
      await projection.finished;
    };
    /** Follows the advice of the error about deleted records, or about missed tombstones. */
    const skipDeleted = (error: unknown): void => {
      if (!CodedError.is(error) || error.code !== "OFFSET_OUT_OF_RANGE") throw error;
      const { topic, partition, offset, logStartOffset } = error.details;
      if (logStartOffset === undefined && error.message.includes("tombstones")) {
        const isCompacted = topics.some((each) => each.name === topic && each.has("compaction"));
        must(isCompacted, error.message);
        database.partitions = new Map();
        return;
      }
      const hasRetention = topics.some((each) => each.name === topic && each.has("retention"));
      must(hasRetention && Number(offset) < Number(logStartOffset), error.message);
      const name = `${String(topic)}/${Number(partition)}`;
      if (Number(database.partitions.get(name)?.offset) === offset)
        database.setOffset(name, Number(logStartOffset));
    };
    for (const name of [`${group}-1`, `${group}-2`]) {
      simulation.reader(name, (process) => project(process).catch(skipDeleted));
    }
    return {
      behind: () => ledger.unread(topics, new Set(database.rows.flat()), `the ${group}`),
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
});

export const projections = projectionsBy("partition", "projection");
export const orderedProjections = projectionsBy("time", "ordered-projection");
