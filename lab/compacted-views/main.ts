/**
 * Views of a compacted topic against those of the full log, on four brokers that are killed and
 * get new replicas meanwhile: `npm run lab -- compacted-views [FILE] [--seed 1] [--rounds 10]`.
 * FILE is a history as for history-replay, whose trees are compared too; without it the changes are
 * random. Exit code 1 when a view differs, or the topic does not shrink to its live keys.
 */
import { deepStrictEqual } from "node:assert/strict";
import { setTimeout as delay } from "node:timers/promises";
import { present, SeededRandom, silentLogger } from "@stratalog/base";
import { readEventFile } from "@stratalog/cli";
import { connect, MemorySnapshotStore } from "@stratalog/client";
import { toolOptions } from "../../scripts/tool-options.ts";
import { eventually } from "../../test/kit/waits/eventually.ts";
import { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";
import { historyRounds, randomRounds, type Round } from "./changes.ts";
import { FAULTS } from "./faults.ts";
import { COMPACTED, FULL, PARTITIONS, TwinTopics } from "./twin-topics.ts";

const FAULT_AFTER_MS_MAX = 1_500;
const READ_PAUSE_MS = 200;

const options = toolOptions({ seed: 1, rounds: 10 }, 1);
const random = new SeededRandom(options.seed);

async function repeatDuring(work: Promise<unknown>, step: () => Promise<void>): Promise<void> {
  const ended = work.then(() => true);
  while (!(await Promise.race([ended, delay(READ_PAUSE_MS, false)]))) await step();
}

async function run(cluster: ProcessCluster, rounds: readonly Round[]): Promise<void> {
  await using client = connect({ brokers: cluster.addresses, logger: silentLogger });
  const topics = new TwinTopics(client);
  await topics.create();
  const live = await topics.view(COMPACTED);
  const store = new MemorySnapshotStore();
  const faults = Object.entries(FAULTS);
  const target = {
    cluster,
    admin: client.admin(),
    random: random.fork("faults"),
    topic: COMPACTED,
  };
  for (const [at, { changes, expected }] of rounds.entries()) {
    const [name, fault] = present(faults[at % faults.length], "there are faults");
    const partition = random.below(PARTITIONS);
    const work = Promise.all([
      delay(random.below(FAULT_AFTER_MS_MAX)).then(() => fault({ partition, ...target })),
      topics.write(changes, random),
    ]);
    await repeatDuring(work, async () => {
      await Promise.all([live.refresh(), topics.view(COMPACTED)]);
      topics.check(live);
    });
    const full = new Map(await topics.view(FULL));
    const resumed = await topics.view(COMPACTED, store);
    await live.refresh();
    for (const view of [live, resumed, await topics.view(COMPACTED), expected ?? full]) {
      deepStrictEqual(new Map(view), full);
    }
    const snapshot = resumed.resumedKeys > 0 ? "snapshot resumed" : "snapshot built anew";
    const tree = expected === undefined ? "" : ", equal to git's tree";
    console.log(
      `${name}: ${full.size} keys in ${await topics.countLeft()} records, ${snapshot}${tree}`,
    );
  }
  // The last record of a partition stays even when it is a tombstone.
  await eventually("only live keys are left", async () => {
    return (await topics.countLeft()) <= live.size + PARTITIONS;
  });
  await topics.view(COMPACTED);
  const writtenCount = rounds.reduce((sum, { changes }) => sum + changes.length, 0);
  console.log(
    `${topics.checkedViewCount} views equal through ${rounds.length} faults; ` +
      `${await topics.countLeft()} of ${writtenCount} records are left for ${live.size} keys`,
  );
}

async function main(): Promise<void> {
  console.log(`seed ${options.seed}`);
  const [file] = options.words;
  const rounds =
    file === undefined
      ? randomRounds(random, options.rounds)
      : historyRounds(await readEventFile(file));
  const settings = {
    "log.cleaner.backoff.ms": 100,
    "wal.checkpoint.interval.ms": 300,
    "leader.rebalance.delay.ms": 0,
    "auto.replica.rebalance.enable": "false",
  };
  await using cluster = await ProcessCluster.start({ brokers: 3, settings });
  await (await cluster.add(4, cluster.broker(1).plan.seeds)).start();
  try {
    await run(cluster, rounds);
  } catch (error) {
    for (const broker of cluster.brokers) console.log(await broker.logTail());
    throw error;
  }
}

await main();
