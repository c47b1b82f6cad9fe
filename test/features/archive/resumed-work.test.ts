import { rm } from "node:fs/promises";
import { join } from "node:path";
import { silentLogger } from "@stratalog/base";
import { connect, type Stratalog } from "@stratalog/client";
import { expect, onTestFinished, test } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { FakeS3 } from "../../kit/faults/fake-s3.ts";
import {
  createPipeline,
  isPipelineIdle,
  PIPELINE_TOPICS,
  pipelineResults,
  RESULT_WRITERS,
  startPipeline,
} from "../../kit/loads/order-pipeline.ts";
import { runStrata } from "../../kit/strata/in-process-strata.ts";
import { COMMAND_POLL_MS, eventually } from "../../kit/waits/eventually.ts";

/** Each check of the pipeline makes a dozen calls. */
const SELDOM = { pollMs: 300 };
const IDLE = { billing: 0, audit: 0, pricing: 0, booking: 0, mail: 0, shipping: 0 };
const ONCE = { missing: 0, repeated: 0 };
const ALL_ONCE = Object.fromEntries(Object.keys(RESULT_WRITERS).map((topic) => [topic, ONCE]));

function untilTestEnds<T extends AsyncDisposable>(resource: T): T {
  onTestFinished(async () => await resource[Symbol.asyncDispose]());
  return resource;
}

/** One broker with the pipeline. It has processed ten orders, and archived all results. */
async function openShop(pipeline = {}) {
  const s3 = untilTestEnds(await FakeS3.start());
  const settings = { ...s3.settings(), "groups.topic.num.partitions": 2 };
  const cluster = untilTestEnds(await ProcessCluster.create({ brokers: 1, settings }));
  const broker = cluster.broker(1);
  await broker.start();
  const client = () => untilTestEnds(connect({ brokers: cluster.addresses, logger: silentLogger }));
  const restore = (directory: string, ...flags: readonly string[]) =>
    runStrata(
      ["cluster restore", ...s3.flags(), join(broker.plan.directory, directory), ...flags].join(
        " ",
      ),
      {},
    );
  const log = client();
  await createPipeline(log, 1, () => 1_000, pipeline);
  await startPipeline(log, pipeline);
  await processOrders(log, "early", 10, PIPELINE_TOPICS);
  return {
    log,
    /** Waits until a plan leaves these numbers of records to the groups and the queue. */
    async planned(pending: Record<string, number>, ...flags: readonly string[]) {
      const isPlanned = async () => {
        const { consumers } = JSON.parse((await restore("unused", "--json", ...flags)).stdout);
        const met = consumers.filter((one) => one.pendingCount === pending[one.name]);
        return met.length === Object.keys(pending).length;
      };
      await eventually(`the plan leaves ${JSON.stringify(pending)}`, isPlanned, {
        pollMs: COMMAND_POLL_MS,
      });
    },
    async loseDiskAndRestore(...flags: readonly string[]) {
      await log.close();
      await broker.kill();
      await rm(join(broker.plan.directory, "data"), { recursive: true });
      s3.failOneIn(20);
      const finished = await restore("data", "--execute", "--take-over", ...flags);
      expect(finished).toMatchObject({ code: 0 });
      expect(await restore("data", "--execute", "--take-over", ...flags)).toMatchObject({
        code: 0,
        stdout: finished.stdout,
      });
      await broker.start();
      const restored = client();
      await startPipeline(restored, pipeline);
      await eventually("all work is done", () => isPipelineIdle(restored), SELDOM);
      return { notes: finished.stderr, restored, ...(await pipelineResults(restored)) };
    },
  };
}

async function processOrders(
  log: Stratalog,
  name: string,
  count: number,
  archived: readonly string[],
) {
  await using producer = log.producer();
  const records = Array.from({ length: count }, (_, number) => ({ value: `${name} ${number}` }));
  await producer.sendBatch({ topic: "orders", records });
  await eventually("the orders are processed", () => isPipelineIdle(log), SELDOM);
  for (const topic of archived) {
    await eventually(
      `${topic} is archived`,
      async () => (await archiveOf(log, topic))?.pendingBytes === 0,
    );
  }
}

async function archiveOf(log: Stratalog, topic: string) {
  return (await log.admin().describeTopicArchive(topic))[0];
}

async function processWithoutUploadingResults(log: Stratalog, paused = ["invoices", "receipts"]) {
  for (const topic of paused) {
    await log.admin().alterConfig(topic, { set: { "remote.log.copy.disable": "true" } });
    await eventually(
      `${topic} is paused`,
      async () => (await archiveOf(log, topic))?.isPaused === true,
    );
  }
  const archived = PIPELINE_TOPICS.filter((topic) => !paused.includes(topic));
  await processOrders(log, "late", 5, archived);
}

test("a restore repeats the work whose output is lost, but no restored transaction", async () => {
  const shop = await openShop();
  await shop.planned(IDLE);
  await eventually("the done jobs are deleted", async () => {
    const [start] = await shop.log.admin().listOffsets({ topic: "mail", at: "earliest" });
    return start?.offset === 10n;
  });
  await processWithoutUploadingResults(shop.log);
  await shop.planned({ ...IDLE, billing: 5 }, "--keep-newest", "mail", "--keep-newest", "shipping");
  await shop.planned(IDLE, "--keep-newest", "*");

  const { notes, orderCount, results, restored } = await shop.loseDiskAndRestore();
  expect(notes).toContain("group billing: 5 records will be read again\n");
  expect(notes).toContain("queue mail: 5 jobs will run again\n");
  expect(await restored.queue({ name: "mail" }).wait("0/0")).toMatchObject({ outcome: "done" });
  expect(notes).toMatch(/the last records of (invoices|receipts)/);
  expect(notes).not.toMatch(/group audit:|skip/);
  expect(orderCount).toBe(15);
  expect(results).toMatchObject({
    invoices: ONCE,
    bookings: ONCE,
    // The five jobs run again, and the group adds them once more.
    receipts: { missing: 0, repeated: 5 },
    ledger: { missing: 0, repeated: 0 },
  });
});

test("a chain loses no work in a topic that lags, and the plan names its repeats", async () => {
  const shop = await openShop();
  await shop.planned(IDLE);
  await processWithoutUploadingResults(shop.log, ["priced"]);
  await shop.planned(IDLE, "--keep-newest", "*");
  const { notes, results } = await shop.loseDiskAndRestore();
  expect(Object.entries(results).filter(([, { missing }]) => missing > 0)).toEqual([]);
  expect(results.bookings.repeated).toBeGreaterThan(0);
  expect(notes).toMatch(/group booking may repeat results, .* group pricing/);
});

test("with ids, every result exists exactly once after a restore", async () => {
  const shop = await openShop({ hasIds: true });
  await shop.planned(IDLE);
  await processWithoutUploadingResults(shop.log, ["priced", "shipping", "invoices"]);
  const { orderCount, results } = await shop.loseDiskAndRestore();
  expect(orderCount).toBe(15);
  expect(results).toEqual(ALL_ONCE);
});
