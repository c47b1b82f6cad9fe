/**
 * The loss of all disks under load, and a restore by the guide: `npm run lab -- restore`, after
 * `npm run build`.
 *
 * Three broker processes run a consumer group, two queues and three transforms. Two of those form a
 * chain, whose first handler also adds jobs and appends events. Each topic has its own upload
 * interval, and the S3 server fails one request in twenty. At a random moment all brokers are
 * killed and their disks are deleted. In every second run one broker has crashed before that.
 *
 * After the restore, each restored order must get all of its results, and the plan must have named
 * every group and queue that repeats one. Every third run gives its results ids, and must not
 * repeat any.
 *
 *   --runs 10  number of runs
 *   --seed 1   seed of the first run; it chooses the intervals and the moment
 *
 * The exit code is 1 when a run fails.
 */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { SeededRandom, silentLogger } from "@stratalog/base";
import type { RestoreReport } from "@stratalog/broker";
import { connect, type Stratalog } from "@stratalog/client";
import { must } from "@stratalog/simulator";
import { toolOptions } from "../../scripts/tool-options.ts";
import { BrokerProcess } from "../../test/kit/clusters/broker-process.ts";
import { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";
import { crash, start } from "../../test/kit/faults/broker-faults.ts";
import { FakeS3 } from "../../test/kit/faults/fake-s3.ts";
import {
  createPipeline,
  isPipelineIdle,
  PIPELINE_GROUPS,
  pipelineResults,
  RESULT_WRITERS,
  startPipeline,
} from "../../test/kit/loads/order-pipeline.ts";
import { strata } from "../../test/kit/strata/strata-process.ts";
import { eventually } from "../../test/kit/waits/eventually.ts";

const PARTITION_COUNT = 3;
const ORDER_PAUSE_MS = 20;
const ORDERS_PER_BATCH = 5;
const ORDERS_MAX = 20_000;

function clientOf({ addresses }: ProcessCluster): Stratalog {
  return connect({ brokers: addresses, logger: silentLogger, requestTimeoutMs: 120_000 });
}

function dataOf({ plan }: BrokerProcess): string {
  return join(plan.directory, "data");
}

async function sendOrders(log: Stratalog): Promise<void> {
  const producer = log.producer();
  for (let first = 0; first < ORDERS_MAX; first += ORDERS_PER_BATCH) {
    const keys = Array.from({ length: ORDERS_PER_BATCH }, (_, at) => `order ${first + at}`);
    await producer.sendBatch({
      topic: "orders",
      records: keys.map((key) => ({ key, value: key })),
    });
    await delay(ORDER_PAUSE_MS);
  }
}

function pipelineOf(seed: number) {
  return { hasIds: seed % 3 === 0 };
}

/** A plan cannot name a group that no backup knows. */
function areGroupsBackedUp(s3: FakeS3): boolean {
  const backups = [...s3.objects].filter(([name]) => name.includes("/backup/progress-"));
  return backups.some(([, json]) => PIPELINE_GROUPS.every((group) => json.includes(`"${group}"`)));
}

async function loseDisksUnderLoad(
  cluster: ProcessCluster,
  s3: FakeS3,
  seed: number,
): Promise<void> {
  const random = new SeededRandom(seed);
  const between = (min: number, max: number) => Math.floor(min + random.fraction() * (max - min));
  await start(...cluster.brokers);
  const log = clientOf(cluster);
  try {
    await createPipeline(log, PARTITION_COUNT, () => between(1_000, 8_000), pipelineOf(seed));
    await startPipeline(log, pipelineOf(seed));
    await eventually("the groups are backed up", () => areGroupsBackedUp(s3));
    // The sends end with an error when the client is closed.
    sendOrders(log).catch(() => {});
    for (const topic of ["orders", "bookings"]) {
      await eventually(`${topic} are archived`, async () => {
        const partitions = await log.admin().describeTopicArchive(topic);
        return partitions.some(({ archivedBytes = 0 }) => archivedBytes > 0);
      });
    }
    if (seed % 2 === 0) await crash(cluster.broker(between(1, 4)));
    await delay(between(0, 20_000));
    await Promise.all(cluster.brokers.map((broker) => broker.kill()));
  } finally {
    await log.close({ timeoutMs: 0 }).catch(() => {});
  }
  for (const broker of cluster.brokers) await rm(dataOf(broker), { recursive: true });
}

/** Follows docs/operations/backup/restoring-a-cluster.md, and returns the plan. */
async function restoreByGuide(cluster: ProcessCluster, s3: FakeS3) {
  const flags = [...s3.flags(), dataOf(cluster.broker(1)), "--json", "--execute", "--take-over"];
  const { code, stdout, stderr: notes } = await strata(["cluster", "restore", ...flags]);
  must(code === 0, `the restore failed: ${notes}`);
  cluster.brokers = cluster.brokers.map(({ plan }) => {
    return new BrokerProcess({ ...plan, seeds: plan.id === 1 ? [] : plan.seeds.slice(0, 1) });
  });
  await start(cluster.broker(1));
  await start(...cluster.brokers.slice(1));
  const { consumers } = JSON.parse(stdout) as RestoreReport;
  return { notes, repeats: new Map(consumers.map((one) => [one.name, one.repeats])) };
}

async function run(seed: number): Promise<string> {
  await using s3 = await FakeS3.start();
  s3.failOneIn(20);
  await using cluster = await ProcessCluster.create({ brokers: 3, settings: s3.settings() });
  await loseDisksUnderLoad(cluster, s3, seed);
  const { notes, repeats } = await restoreByGuide(cluster, s3);
  await using log = clientOf(cluster);
  const { hasIds } = pipelineOf(seed);
  await startPipeline(log, { hasIds });
  await eventually("all work is done", () => isPipelineIdle(log));
  const { orderCount, results } = await pipelineResults(log);
  const checks = Object.entries(results).map(([topic, { missing, repeated }]) => {
    const writer = RESULT_WRITERS[topic] ?? "";
    const planned = repeats.get(writer);
    const isNamed = planned !== undefined && new RegExp(`(group|queue) ${writer}\\b`).test(notes);
    return {
      isRight: missing === 0 && (repeated === 0 || (isNamed && !hasIds)),
      text: `${topic}: ${missing} missing, ${repeated} repeated; repeats by ${writer} were ${planned ?? "not planned"}`,
    };
  });
  const head = `${orderCount} orders${hasIds ? " with ids" : ""}, ${s3.failureCount} S3 failures`;
  const summary = [head, ...checks.map(({ text }) => text)].join("\n  ");
  must(orderCount > 0 && checks.every(({ isRight }) => isRight), `${summary}\n${notes}`);
  return summary;
}

const { runs, seed: firstSeed } = toolOptions({ runs: 10, seed: 1 });
let passedCount = 0;
for (let seed = firstSeed; seed < firstSeed + runs; seed++) {
  try {
    console.log(`seed ${seed}: ${await run(seed)}`);
    passedCount++;
  } catch (error) {
    console.log(`seed ${seed}: FAILED`, error);
    process.exitCode = 1;
  }
}
console.log(`${passedCount} of ${runs} runs passed`);
