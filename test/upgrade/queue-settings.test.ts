import { connect } from "@stratalog/client";
import { Kafka, logLevel } from "kafkajs";
import { expect, it } from "vitest";
import { ProcessCluster } from "../kit/clusters/process-cluster.ts";
import { releasedClient, releasedProgram } from "../kit/repository/releases.ts";
import { STRATA } from "../kit/strata/strata-program.ts";
import { eventually } from "../kit/waits/eventually.ts";

const OLD = releasedProgram("0.3.0", "queue settings during an upgrade from 0.3.0") ?? "";
const FOURTH = releasedProgram("0.4.0", "queue settings during an upgrade from 0.4.0") ?? "";
const HOUR_MS = 3_600_000;
const LIMITS = { rate: { max: 10, perMs: 1_000 }, maxRunning: 3, keepDeadMs: 60_000 };
const REFUSED = { code: "UNSUPPORTED_VERSION", message: expect.stringContaining("level 4") };

async function expectRefusals(brokers: string[], name: string): Promise<void> {
  await using log = connect({ brokers });
  const admin = log.admin();
  await admin.createQueue({ name, unique: "none", rate: null });
  const state = async () => [await admin.listQueues(), await admin.listTopics()];
  const before = await state();
  await expect(admin.createQueue({ name: "new", unique: "key" })).rejects.toMatchObject(REFUSED);
  for (const [setting, value] of Object.entries(LIMITS)) {
    const changes = { [setting]: value, attempts: 9 };
    await expect(admin.createQueue({ name: "new", ...changes })).rejects.toMatchObject(REFUSED);
    await expect(admin.createQueue({ name, ...changes, ifNotExists: true })).rejects.toMatchObject(
      REFUSED,
    );
    await expect(admin.alterQueue(name, changes)).rejects.toMatchObject(REFUSED);
  }
  expect(await state()).toEqual(before);
  const queue = log.queue({ name });
  await queue.add({ value: "job" });
  for await (const job of queue) {
    await expect(job.release({ delayMs: HOUR_MS, holdQueue: true })).rejects.toMatchObject(REFUSED);
    break;
  }
  await queue.resume();
  expect(await queue.counts()).toMatchObject({ retrying: 1 });
}

it.skipIf(OLD === "")("queue settings wait for level 4, and then bind older clients", async () => {
  await using cluster = await ProcessCluster.create({ brokers: 1, servesKafka: true });
  const broker = cluster.broker(1);
  // The way back shows that this build has stored nothing that 0.3.0 cannot read.
  for (const [round, program] of [OLD, STRATA, OLD].entries()) {
    broker.program = program;
    await cluster.startAll();
    await expectRefusals(cluster.addresses, `mail-${round}`);
    await broker.stop();
  }
  broker.program = STRATA;
  await cluster.startAll();
  await using log = connect({ brokers: cluster.addresses });
  await log.admin().changeUpgrade("finish");
  await log.admin().alterQueue("mail-0", LIMITS);

  await using released = await releasedClient(OLD, cluster.addresses);
  await released.admin().alterQueue("mail-0", { attempts: 2 });
  expect(await log.admin().describeQueue("mail-0")).toMatchObject({ ...LIMITS, attempts: 2 });
  await log.admin().createQueue({ name: "slow", rate: { max: 2, perMs: HOUR_MS } });
  const slow = released.queue({ name: "slow" });
  await slow.addBatch([{ value: "a" }, { value: "b" }, { value: "c" }]);
  await slow.work({ concurrency: 5, handler: () => {} });
  await eventually("the older worker has used up the rate", async () => {
    const { counts, throttle } = await log.admin().describeQueue("slow");
    return counts.waiting === 1 && counts.locked === 0 && throttle?.reason === "rate";
  });
  const kafka = new Kafka({ brokers: cluster.kafkaAddresses, logLevel: logLevel.NOTHING }).admin();
  await kafka.connect();
  await using _connection = { [Symbol.asyncDispose]: () => kafka.disconnect() };
  const growth = kafka.createPartitions({ topicPartitions: [{ topic: "mail-0", count: 2 }] });
  await expect(growth).rejects.toMatchObject({
    type: "INVALID_PARTITIONS",
  });
});

it.skipIf(FOURTH === "")("results and fairness wait for level 5", async () => {
  await using cluster = await ProcessCluster.create({ brokers: 1 });
  const broker = cluster.broker(1);
  const refused = { code: "UNSUPPORTED_VERSION", message: expect.stringContaining("level 5") };
  for (const [round, program] of [FOURTH, STRATA, FOURTH].entries()) {
    broker.program = program;
    await cluster.startAll();
    await using log = connect({ brokers: cluster.addresses });
    const [admin, name] = [log.admin(), `mail-${round}`];
    await admin.createQueue({ name, fairBy: "none", keepResultsMs: null, deduplication: true });
    await log.queue({ name }).add({ id: "once", value: "job" });
    const before = await admin.listQueues();
    for (const setting of [
      { fairBy: "key" },
      { keepResultsMs: HOUR_MS },
      { maxRunningPerKey: 2 },
      { keepFirst: true },
    ]) {
      const changes = { ...setting, maxRunning: 9 };
      for (const queue of [{ name: "new" }, { name, ifNotExists: true }]) {
        await expect(admin.createQueue({ ...queue, ...changes })).rejects.toMatchObject(refused);
      }
      if ("fairBy" in setting) continue;
      await expect(admin.alterQueue(name, changes)).rejects.toMatchObject(refused);
    }
    expect(await admin.listQueues()).toEqual(before);
    await broker.stop();
  }
});
