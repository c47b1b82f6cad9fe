import { CodedError, type Stratalog } from "@stratalog/client";
import type { Dice } from "@stratalog/simulator";
import type { Workload } from "../../runner/simulation.ts";
import { describe, Ledger, type Written } from "../ledger.ts";
import type { SharedTopic } from "../shared-topic.ts";

/** Runs each record of a topic as a job, which sometimes fails. Every job ends. */
export const jobs: Workload<SharedTopic> = {
  canUse: (topic) => topic.has("queue"),
  open: (simulation, topics) => {
    const { world, ending } = simulation;
    const [ledger, { cluster, dice }] = [Ledger.of(world), world];
    const judge = simulation.process("judge").sdk();
    const early = topics.filter((topic) => topic.isOn("queue"));
    const done = new Set<Written>();
    for (const topic of topics) {
      simulation.reader(`worker-${topic.name}`, async (process) => {
        while (!topic.isOn("queue")) await process.sleep(200);
        const queue = process.sdk().queue({ name: topic.name });
        const worker = await queue.work({
          concurrency: dice.pick([2, 8]),
          handler: async (job) => {
            const record = ledger.onRead(job, process.instance);
            if (world.isStormy) await process.sleep(dice.pick([0, 0, 20, 300]));
            if (world.isStormy && dice.oneIn(8)) throw new Error("the job fails");
            done.add(record);
            topic.acted.add("queue");
          },
        });
        await worker.finished;
      });
    }
    /** A queue holds its records against retention and erasure, but not against an operator. */
    const isExcused = (record: Written): boolean =>
      early.includes(record.topic)
        ? Number(record.offset) < world.deletedBelow({ ...record, topic: record.topic.name })
        : ledger.mayLack(record);
    const behind = (): readonly string[] =>
      topics.flatMap((topic) => {
        const left = ledger.stored(topic).find((each) => !done.has(each) && !isExcused(each));
        return left === undefined || !topic.isOn("queue")
          ? []
          : `no worker has done ${describe(left)}`;
      });
    const unfinished = async ({ name }: SharedTopic): Promise<readonly string[]> => {
      const counts = await judge.queue({ name }).counts();
      const { waiting, delayed, locked, retrying, dead } = counts;
      return waiting + delayed + locked + retrying + dead > 0
        ? [`${name} has ${JSON.stringify(counts)}`]
        : [];
    };
    return {
      prepare: async () => {
        for (const topic of early) await cluster.settled(createQueue(judge, topic, dice));
      },
      behind,
      check: () =>
        ending.reach(async () => [
          ...(await Promise.all(topics.map(unfinished))).flat(),
          ...behind(),
        ]),
    };
  },
};

/** Creates the queue that has the name of its topic. */
export async function createQueue(log: Stratalog, topic: SharedTopic, dice: Dice): Promise<void> {
  const { name } = topic;
  const retries = { lockMs: 1_000, attempts: 100, backoffMs: 20, maxBackoffMs: 200 };
  const orderBy = dice.pick(["key", "none"]);
  try {
    await log.admin().createQueue({ name, topic: name, from: "earliest", orderBy, ...retries });
  } catch (error) {
    // An earlier call may have drawn the other order, which `ifNotExists` would refuse.
    if (CodedError.from(error).code !== "QUEUE_ALREADY_EXISTS") throw error;
  }
}
