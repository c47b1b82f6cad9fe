/**
 * Programs for Kafka through a `kill -9` of each broker: `npm run lab -- kafka-ecosystem
 * [connect|mirror|streams|registry|connect-once|streams-once|flink]... [--karapace PYTHON]`. The
 * last three work exactly once, and also go through a kill of all brokers and of themselves. Then
 * their topics are compacted, and they start again from what is left. Needs Java 25 and Maven 3.10;
 * the registry needs a Python that has Karapace 3. Logs stay in test-results/kafka-ecosystem. Exit
 * code 1 when output is missing or wrong.
 */
import { mkdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { connect, type Stratalog } from "@stratalog/client";
import { toolOptions } from "../../scripts/tool-options.ts";
import { crash } from "../../test/kit/faults/broker-faults.ts";
import { eventually } from "../../test/kit/waits/eventually.ts";
import { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";
import { kafkaJars } from "../../test/kit/outside/kafka/kafka-jars.ts";
import { repositoryRoot } from "../../test/kit/skips.ts";
import { type Application, Processes, type Surroundings } from "./application.ts";
import { connectExactlyOnce } from "./connect-exactly-once.ts";
import { flink } from "./flink.ts";
import { kafkaConnect } from "./kafka-connect.ts";
import { kafkaStreams } from "./kafka-streams.ts";
import { mirrorMaker } from "./mirror-maker.ts";
import { schemaRegistry } from "./schema-registry.ts";
import { streamsExactlyOnce } from "./streams-exactly-once.ts";

type Prepare = (around: Surroundings) => Promise<Application>;

/** A broker dies this long after new input has begun. */
const KILL_AFTER_MS = 200;
/** The program dies later, so that it has begun a transaction. */
const KILL_PROGRAM_AFTER_MS = 700;

/** By default a topic is compacted after a gigabyte or a week. */
async function hastenCompaction(client: Stratalog): Promise<void> {
  const admin = client.admin();
  for (const { name } of await admin.listTopics()) {
    await admin.alterConfig(name, { set: { "max.compaction.lag.ms": "1000" } });
  }
}

/** Waits until a topic has lost records, and says how many are left. */
async function compacted(client: Stratalog, topic: string): Promise<string> {
  let [leftCount, writtenCount] = [0, 0];
  await eventually(`${topic} is compacted`, async () => {
    const replay = client.replay({ topic });
    leftCount = 0;
    for await (const batch of replay.batches()) leftCount += batch.count;
    writtenCount = Number(replay.progress.total);
    return leftCount < writtenCount;
  });
  return `${topic} has ${leftCount} of ${writtenCount} records`;
}

async function run(name: string, prepare: Prepare, jars: string): Promise<void> {
  const directory = join(repositoryRoot, "test-results/kafka-ecosystem", name);
  await rm(directory, { recursive: true, force: true });
  await mkdir(directory, { recursive: true });
  const settings = { "log.cleaner.backoff.ms": 200, "group.initial.rebalance.delay.ms": 0 };
  await using cluster = await ProcessCluster.start({ brokers: 3, servesKafka: true, settings });
  await using client = connect({ brokers: cluster.addresses });
  await using processes = new Processes(directory, jars);
  const bootstrap = cluster.kafkaAddresses.join();
  const application = await prepare({ client, bootstrap, directory, processes });
  async function workThrough(what: string, afterMs: number, fault: () => Promise<unknown>) {
    const startMs = performance.now();
    await Promise.all([application.work(), delay(afterMs).then(fault)]);
    const seconds = ((performance.now() - startMs) / 1_000).toFixed(1);
    console.log(`${name}: ${what} killed, work done in ${seconds} s`);
  }
  try {
    await application.start();
    await application.work();
    await hastenCompaction(client);
    for (const broker of cluster.brokers) {
      await workThrough(`broker ${broker.plan.id}`, KILL_AFTER_MS, () => broker.kill());
      await broker.start();
    }
    if (application.isExactlyOnce === true) {
      await workThrough("all brokers", KILL_AFTER_MS, () => crash(...cluster.brokers));
      await workThrough("the program", KILL_PROGRAM_AFTER_MS, async () => {
        await processes.stop("SIGKILL");
        await application.start();
      });
    }
    await processes.stop("SIGTERM");
    if (application.stateTopic !== undefined) {
      console.log(`${name}: ${await compacted(client, application.stateTopic)}; starting again`);
    }
    await application.start();
    await application.work();
    console.log(`${name}: ${await application.verify()}`);
  } finally {
    await application[Symbol.asyncDispose]?.();
  }
}

const { words, karapace } = toolOptions({ karapace: String }, Number.POSITIVE_INFINITY);
const applications = new Map<string, Prepare>([
  ["connect", kafkaConnect],
  ["mirror", mirrorMaker],
  ["streams", kafkaStreams],
  ["connect-once", connectExactlyOnce],
  ["streams-once", streamsExactlyOnce],
  ["flink", flink],
]);
if (karapace !== undefined) {
  applications.set("registry", (around) => schemaRegistry(around, karapace));
} else if (words.length === 0) console.log("registry: skipped, since --karapace is not given");
for (const name of words.length > 0 ? words : applications.keys()) {
  const prepare = applications.get(name);
  if (prepare === undefined) throw new Error(`${name} cannot be run; --help tells more`);
  const jars =
    prepare === flink
      ? await kafkaJars(join(import.meta.dirname, "flink"))
      : await kafkaJars(import.meta.dirname);
  await run(name, prepare, jars);
}
