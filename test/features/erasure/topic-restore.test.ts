import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { expect, test } from "vitest";
import { needsS3Server, S3Server } from "../../kit/outside/s3-server.ts";
import { canRun } from "../../kit/skips.ts";
import { runStrata } from "../../kit/strata/in-process-strata.ts";
import { startStrata } from "../../kit/strata/strata-process.ts";
import { COMMAND_POLL_MS, eventually } from "../../kit/waits/eventually.ts";
import { Bank } from "./bank.ts";
import { ErasingCluster } from "./erasing-cluster.ts";
import { findInFiles, findInObjects } from "./find-text.ts";

/** Three brokers and the archive. */
const EVERYWHERE = 4;
const WAIT = { pollMs: COMMAND_POLL_MS };

async function recordsOf({ log }: ErasingCluster, topic: string): Promise<string[]> {
  const lines = [];
  for await (const record of log.replay({ topic })) {
    const { partition, offset, timestamp, value } = record;
    lines.push(`${partition}/${offset} ${timestamp} ${record.keyText()} ${value && record.text()}`);
  }
  return lines.toSorted();
}

async function uploaded({ log }: ErasingCluster, topic: string): Promise<void> {
  const ends = await log.admin().listOffsets({ topic, at: "latest" });
  const isDone = async () => {
    const archived = await log.admin().describeTopicArchive(topic);
    return ends.every(({ partition, offset }) => archived[partition]?.endOffset === offset);
  };
  await eventually(`the upload of ${topic}`, isDone, WAIT);
}

test.skipIf(!canRun(needsS3Server("the restore of single topics from an S3 bucket")))(
  "one command each brings back a deleted event store and a topic that retention has cut",
  async () => {
    await using server = await S3Server.start();
    const store = server.settings();
    await using cluster = await ErasingCluster.start(3, {
      ...store,
      "remote.backup.retention.ms": "3600000",
    });
    const { log, processes } = cluster;
    const admin = log.admin();
    await using producer = log.producer();
    const config = { "segment.bytes": "65536", "remote.upload.interval.ms": "1000" };
    await admin.createTopic({ name: "orders", partitions: 3, tieredStorage: true, config });
    await admin.createTopic({ name: "other", partitions: 1, tieredStorage: false });
    await cluster.createTopic("bank");
    for (let round = 0; round < 10; round++) {
      const records = Array.from({ length: 30 }, (_, at) => ({
        key: `order-${at}`,
        value: randomBytes(500).toString("hex"),
      }));
      await Promise.all(records.map((record) => producer.send({ topic: "orders", ...record })));
    }
    await admin.commitOffsets("billing", [{ topic: "orders", partition: 0, offset: 7 }]);
    const bank = await Bank.fill(cluster, "bank", EVERYWHERE);
    await uploaded(cluster, "orders");
    const orders = await recordsOf(cluster, "orders");
    const brokers = ["--brokers", processes.addresses.join(",")];
    const from = [
      "--from",
      store["remote.storage.url"],
      "--endpoint",
      server.endpoint,
      "--keys-file",
      server.keysFile,
    ];
    const command = (line: string) => ["topic restore", line, ...from, ...brokers].join(" ");
    const restore = (line: string) => startStrata(command(line).split(" "));
    const plan = (topic: string) => runStrata(command(`${topic} --at -0s`), {});
    for (const [topic, text] of [
      ["orders", "billing"],
      ["bank", "erasure.ms"],
    ]) {
      const isPlanned = async () => (await plan(topic)).stderr.includes(text);
      await eventually(`a backup with ${text}`, isPlanned, WAIT);
    }
    const at = new Date().toISOString();

    await admin.alterConfig("orders", { set: { "retention.ms": "30" } });
    await cluster.expectErased(await bank.erase(log), bank.texts);
    const events = await recordsOf(cluster, "bank");
    await admin.deleteTopic("bank", { now: true });
    const starts = () => admin.listOffsets({ topic: "orders", at: "earliest" });
    await eventually(
      "the cut",
      async () => (await starts()).every(({ offset }) => offset > 0n),
      WAIT,
    );
    const isCutInStore = async () => !(await plan("orders")).stdout.includes(" 0 to ");
    await eventually("the cut in the archive", isCutInStore, WAIT);

    const restoreBoth = async () => {
      expect(await restore(`bank --at ${at} --execute`).finished).toMatchObject({ code: 0 });
      const line = `orders --at ${at} --as orders-back --group billing --execute`;
      await using member = log.consumer({ group: "billing", topics: ["other"], from: "latest" });
      void member.run({ handler: () => {} });
      await eventually("a member", () => member.assignment.length > 0);
      const runs = await Promise.all([restore(line).finished, restore(line).finished]);
      expect(runs).toContainEqual(expect.objectContaining({ code: 0 }));
      for (const { stderr } of runs) expect(stderr).toMatch(/done:|has finished|has members/);
      return true;
    };
    const restoring = restoreBoth();
    let sentCount = 0;
    while (!(await Promise.race([restoring, sleep(200)]))) {
      await producer.send({ topic: "other", value: String(sentCount++) });
    }

    expect(await recordsOf(cluster, "other")).toHaveLength(sentCount);
    expect(await recordsOf(cluster, "orders-back")).toEqual(orders);
    expect(await recordsOf(cluster, "bank")).toEqual(events);
    expect(await admin.describeTopic("bank")).toMatchObject({ replicationFactor: 3 });
    await bank.expectNeighboursOnly(log);
    await using accounts = log.stream({ topic: "bank" });
    const { revision: expected } = await accounts.last("bob");
    await accounts.append("bob", ["again"], { expected });
    await expect(accounts.append("bob", ["stale"], { expected })).rejects.toMatchObject({
      code: "WRONG_EXPECTED_REVISION",
    });
    for (const topic of ["bank", "orders-back"]) await uploaded(cluster, topic);
    expect(await runStrata(`archive verify --deep ${brokers.join(" ")}`, {})).toMatchObject({
      code: 0,
    });
    expect(await findInFiles(processes.directory, bank.texts)).toEqual([]);
    expect(await findInObjects(cluster.store, bank.texts)).toEqual([]);
  },
);
