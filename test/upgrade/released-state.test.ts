import { cp, mkdir, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { deferred } from "@stratalog/base";
import { connect, type Stratalog } from "@stratalog/client";
import { BUILD_FEATURE_LEVELS, LEVEL } from "@stratalog/metadata";
import { describe, expect, it, onTestFinished } from "vitest";
import { replayAll } from "../kit/loads/acknowledged-load.ts";
import { ProcessCluster } from "../kit/clusters/process-cluster.ts";
import { STRATA } from "../kit/strata/strata-program.ts";
import { RunningProgram, strata } from "../kit/strata/strata-process.ts";
import { RELEASES, releasedClient, releasedProgram } from "../kit/repository/releases.ts";

// A release's SDK and broker write queues, transactions, a key index, message ids and an archive.
// This build opens them, at the release's feature level and at its own.

const HOUR_MS = 3_600_000;
const ARCHIVED = { "remote.storage.enable": "true", "remote.upload.interval.ms": "1000" };
const TOPICS = {
  history: { ...ARCHIVED, "segment.bytes": "1048576", "local.retention.ms": "1" },
  carts: { ...ARCHIVED, "index.keys": "true", "message.id.window.ms": `${HOUR_MS}` },
  payments: { ...ARCHIVED, "message.id.window.ms": `${HOUR_MS}` },
  ledger: {},
};
/** Three segments of `history`. */
const HISTORY = Array.from({ length: 30 }, (_, index) => `${index} `.padEnd(100_000, "x"));

async function valuesOf(log: Stratalog, topic: string): Promise<readonly string[]> {
  return [...(await replayAll(log, topic)).values()];
}

async function writeArchived(log: Stratalog): Promise<void> {
  await using producer = log.producer();
  for (const value of HISTORY) await producer.send({ topic: "history", value });
  await producer.send({ topic: "payments", value: "paid", id: "payment-1" });
  await using carts = log.stream({ topic: "carts" });
  await carts.append("cart-1", ["opened"], { id: "event-1" });
  await carts.append("cart-2", ["opened"]);
  await carts.append("cart-1", ["paid"]);
  const archiveOf = async (topic: string) => (await log.admin().describeTopicArchive(topic))[0];
  for (const topic of ["history", "carts", "payments"]) {
    await expect.poll(async () => (await archiveOf(topic))?.pendingBytes).toBe(0);
  }
  // From then on the first records can only come from the archive.
  await expect.poll(async () => (await archiveOf("history"))?.localStartOffset).toBeGreaterThan(0);
}

async function expectArchived(log: Stratalog): Promise<void> {
  const history = await valuesOf(log, "history");
  expect(history.map((value, index) => value === HISTORY[index])).toEqual(HISTORY.map(() => true));
  await using producer = log.producer();
  const again = await producer.send({ topic: "payments", value: "paid", id: "payment-1" });
  expect(again).toMatchObject({ offset: 0n, duplicate: true });
  await using carts = log.stream({ topic: "carts" });
  expect(await carts.read("cart-1")).toMatchObject({ events: ["opened", "paid"], revision: 2n });
  const repeated = await carts.append("cart-1", ["opened"], { id: "event-1" });
  expect(repeated).toMatchObject({ duplicate: true });
  await expect(carts.append("cart-2", ["opened"], { expected: "none" })).rejects.toMatchObject({
    code: "WRONG_EXPECTED_REVISION",
  });
}

/** Leaves a job in every state. The lock of one lasts until the client is closed. */
async function writeJobs(log: Stratalog): Promise<void> {
  await log.admin().createQueue({ name: "mail", partitions: 1, attempts: 7, lockMs: HOUR_MS });
  const queue = log.queue({ name: "mail" });
  for (const value of ["dead", "done", "retrying"]) await queue.add({ value });
  for await (const job of queue.jobs()) {
    if (job.text() === "dead") await job.fail(new Error("no such address"));
    if (job.text() === "done") await job.done();
    if (job.text() !== "retrying") continue;
    await job.retry({ delayMs: HOUR_MS, error: new Error("mailbox full") });
    break;
  }
  await queue.add({ value: "locked" });
  await queue.jobs().next();
  await queue.add({ value: "delayed", delayMs: HOUR_MS });
  await queue.pause();
  await queue.add({ value: "waiting" });
  await queue.add({ value: "urgent", priority: 9 });
}

async function expectJobs(log: Stratalog): Promise<void> {
  const queue = log.queue({ name: "mail" });
  expect(await queue.settings()).toMatchObject({ attempts: 7, isPaused: true });
  const jobs = await queue.peek();
  expect(Object.fromEntries(jobs.map((job) => [job.record?.text(), job]))).toMatchObject({
    dead: { state: "dead", error: { message: "no such address" } },
    retrying: { state: "retrying", failedCount: 1, error: { message: "mailbox full" } },
    locked: { state: "locked", failedCount: 0 },
    delayed: { state: "delayed" },
    waiting: { state: "waiting" },
    urgent: { state: "waiting", priority: 9 },
  });
  expect(jobs).toHaveLength(6);
}

/** Aborts one transaction, commits one and leaves one open. Returns a function that commits it. */
async function writeTransactions(log: Stratalog): Promise<() => Promise<void>> {
  const producer = log.producer({ transactionalId: "clerk", transactionTimeoutMs: 600_000 });
  const write = (value: string, then: () => unknown = () => {}) =>
    producer.transaction(async (tx) => {
      await tx.send({ topic: "ledger", value });
      await then();
    });
  await expect(write("aborted", () => Promise.reject(new Error("on purpose")))).rejects.toThrow(
    "on purpose",
  );
  await write("committed");
  const [stored, decided] = [deferred<void>(), deferred<void>()];
  const open = write("open", () => (stored.resolve(), decided.promise));
  await Promise.race([stored.promise, open]);
  return () => (decided.resolve(), open);
}

/** Waits until the archive has a backup of the metadata that knows the archived topics. */
async function awaitBackup(old: string, url: string, directory: string): Promise<void> {
  const plan = async () => {
    const args = [old, "cluster", "restore", "--from", url, directory];
    return (await new RunningProgram(process.execPath, args).finished).stdout;
  };
  await expect.poll(plan, { interval: 1_000 }).toMatch(/carts\/0.*history\/0.*payments\/0/s);
}

describe.for(RELEASES.filter(({ level }) => level >= LEVEL.queues))(
  "what release $version stored",
  ({ version, level }) => {
    const old = releasedProgram(version, `queues, streams and archives of ${version}`) ?? "";

    it.skipIf(old === "")("is whole after an upgrade, and after a restore", async () => {
      const folder = await mkdtemp(join(tmpdir(), "stratalog-released-"));
      onTestFinished(() => rm(folder, { recursive: true, force: true }));
      const [store, copy] = [join(folder, "store"), join(folder, "copy")];
      await mkdir(store);
      const clusterOn = (path: string) =>
        ProcessCluster.create({
          brokers: 1,
          settings: { "remote.storage.url": pathToFileURL(path).href },
        });

      await using cluster = await clusterOn(store);
      const broker = cluster.broker(1);
      broker.program = old;
      await broker.start();
      await using writer = await releasedClient(old, cluster.addresses);
      for (const [name, config] of Object.entries(TOPICS)) {
        await writer.admin().createTopic({ name, partitions: 1, config });
      }
      await writeArchived(writer);
      await writeJobs(writer);
      await awaitBackup(old, pathToFileURL(store).href, join(folder, "unused"));
      const commit = await writeTransactions(writer);
      await broker.kill();
      await cp(store, copy, { recursive: true });

      broker.program = STRATA;
      await broker.start();
      await using log = connect({ brokers: cluster.addresses });
      expect(await log.admin().describeUpgrade()).toMatchObject({ featureLevel: level });
      await expectArchived(log);
      await expectJobs(log);
      expect(await log.admin().listTransactions()).toMatchObject([{ transactionalId: "clerk" }]);

      const finished = await log.admin().changeUpgrade("finish");
      expect(finished.featureLevel).toBe(BUILD_FEATURE_LEVELS.max);
      await commit();
      await broker.stop();
      await broker.start();
      await expectArchived(log);
      await expectJobs(log);
      expect(await valuesOf(log, "ledger")).toEqual(["committed", "open"]);
      const verified = await log.admin().verifyArchive("history", { deep: true });
      expect(verified).toMatchObject({ isIntact: true, unchecked: [] });
      const queue = log.queue({ name: "mail" });
      expect(await queue.revive({ max: 10 })).toMatchObject({ count: 1 });
      await queue.resume();
      const handled: string[] = [];
      await queue.work({ handler: (job) => handled.push(job.text() ?? "") });
      await expect.poll(() => handled.toSorted()).toEqual(["dead", "urgent", "waiting"]);

      await using restored = await clusterOn(copy);
      const data = join(restored.broker(1).plan.directory, "data");
      const from = ["--from", pathToFileURL(copy).href];
      const restore = await strata(["cluster", "restore", ...from, data, "--execute"]);
      expect(restore).toMatchObject({ code: 0 });
      await restored.startAll();
      await using reader = connect({ brokers: restored.addresses });
      await expectArchived(reader);
    });
  },
);
