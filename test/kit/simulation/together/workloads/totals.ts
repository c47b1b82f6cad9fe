import { deepStrictEqual } from "node:assert";
import { CodedError } from "@stratalog/base";
import { json, nonNull, type Stratalog, string } from "@stratalog/client";
import { Violation } from "@stratalog/simulator";
import { type ClientProcess, expectedCode } from "../../runner/client-process.ts";
import type { Workload } from "../../runner/simulation.ts";

export const TOTALS_COVERED = ["totals by key", "totals of two topics"];

const [STATES, SUMS] = ["usage-states", "usage-sums"];
const KEYS = ["a", "b", "c", "d", "e"];
/** Writes go on while the transform is interrupted, so their number needs a bound. */
const RECORDS_MAX = 150;
const NUMBER = json<number>();

/** The result of one input: where it was, and its key's total after it. */
interface Sum {
  readonly input: string;
  readonly total: number;
}

/**
 * Two instances of a transform add amounts up by key, on topics of their own. Their results and
 * their stored states must equal a fold of the committed inputs.
 */
export const totals: Workload = {
  open: (simulation) => {
    const { world } = simulation;
    const inputs = world.dice.pick([["usage"], ["usage"], ["usage", "refunds"]]);
    let writtenCount = 0;
    simulation.writer("spender", async (process) => {
      const log = process.sdk();
      const producer = log.producer({ value: NUMBER });
      while (world.phase !== "ending" && writtenCount < RECORDS_MAX) {
        const value = world.dice.oneIn(15) ? null : 1 + world.dice.below(100);
        const record = { topic: world.dice.pick(inputs), key: world.dice.pick(KEYS), value };
        if (writtenCount === 0) await createTopics(log, inputs).catch(expectedCode);
        await producer.send(record).then(() => writtenCount++, expectedCode);
        await process.sleep(world.dice.pick([1, 1, 20, 200]));
      }
      while (world.phase !== "ending") await process.sleep(500);
    });
    for (const name of ["adder-1", "adder-2"]) simulation.reader(name, (one) => add(one, inputs));
    return {
      check: async () => {
        const log = simulation.process("auditor").sdk();
        await simulation.ending.reach(() => compare(log, inputs));
        world.coverage.add(inputs.length === 1 ? "totals by key" : "totals of two topics");
      },
    };
  },
};

async function createTopics(log: Stratalog, inputs: readonly string[]): Promise<void> {
  for (const name of [SUMS, ...inputs]) {
    await log.admin().createTopic({ name, partitions: 2, ifNotExists: true });
  }
}

async function add(process: ClientProcess, topics: readonly string[]): Promise<void> {
  const { dice } = process.world;
  const log = process.sdk();
  await createTopics(log, topics);
  const member = { group: "adders", topics, sessionTimeoutMs: 3_000 } as const;
  const consumer = log.consumer({ ...member, from: "earliest", key: string, value: NUMBER });
  const isByKey = topics.length === 1 && dice.oneIn(2);
  const transforming = consumer.transform({
    ...(isByKey && { concurrency: 4, orderBy: "key" }),
    retry: { attempts: 1_000, backoffMs: 10, maxBackoffMs: 10 },
    producer: { transactionTimeoutMs: 2_000, value: json<Sum>() },
    states: { topic: STATES, value: NUMBER },
    handler: async ({ topic, partition, position, key, value }, { states }) => {
      const total = (states.get("total") ?? 0) + (value ?? 0);
      states.set("total", total);
      if (dice.oneIn(6)) await process.sleep(dice.below(150));
      if (dice.oneIn(10)) throw new Error("an attempt fails after its change");
      return { topic: SUMS, key, value: { input: `${topic}/${partition}@${position}`, total } };
    },
  });
  await transforming.catch((error: unknown) => {
    // Nothing here resets the group, so a refusal of the states is a false alarm.
    throw CodedError.from(error).code === "INVALID_CONFIG" ? new Violation(String(error)) : error;
  });
}

/** Throws if a result or a state is wrong, and names what is still missing. */
async function compare(log: Stratalog, inputs: readonly string[]): Promise<readonly string[]> {
  await createTopics(log, inputs);
  const left = new Map<string, number | null>();
  for (const topic of inputs) {
    for await (const { partition, position, value } of log.replay({ topic, value: NUMBER })) {
      left.set(`${topic}/${partition}@${position}`, value);
    }
  }
  // The order of a key's results is the order in which its inputs were taken.
  const folded = new Map<string, number>();
  const [key, value] = [nonNull(string), nonNull(json<Sum>())];
  const late: string[] = [];
  for await (const sum of log.replay({ topic: SUMS, key, value })) {
    const name = JSON.stringify([sum.key, "total"]);
    const amount = left.get(sum.value.input);
    if (!left.delete(sum.value.input)) late.push(`${sum.value.input} has a result too many`);
    const total = (folded.get(name) ?? 0) + (amount ?? 0);
    if (late.length === 0) deepStrictEqual(sum.value, { ...sum.value, total });
    // With two inputs, a tombstone removes only what the handler removes.
    if (amount === null && inputs.length === 1) folded.delete(name);
    else folded.set(name, total);
  }
  if (left.size + late.length > 0) return [...late, `${left.size} amounts are not added up`];
  if (folded.size === 0) return [];
  const stored = new Map<string, number>();
  for await (const state of log.replay({ topic: STATES, key, value: NUMBER })) {
    if (state.value === null) stored.delete(state.key ?? "");
    else stored.set(state.key ?? "", state.value);
  }
  const text = (totalsByKey: Map<string, number>): string =>
    JSON.stringify([...totalsByKey].toSorted(([a], [b]) => a.localeCompare(b, "en")));
  return text(stored) === text(folded)
    ? []
    : [`the states are ${text(stored)}, not ${text(folded)}`];
}
