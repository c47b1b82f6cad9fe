import { mkdir, mkdtemp, rename, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { silentLogger } from "@stratalog/base";
import { connect } from "@stratalog/client";
import { expect, onTestFinished, test } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { runStrata } from "../../kit/strata/in-process-strata.ts";
import { eventually } from "../../kit/waits/eventually.ts";

const RECORD_COUNT = 6;
const CONFIG = {
  "remote.storage.enable": "true",
  "remote.upload.interval.ms": "1000",
  "local.retention.bytes": "0",
  "segment.bytes": "16384",
  "message.id.window.ms": "0",
};

test("a waiting group and queue continue once the lost store is replaced", async () => {
  const folder = await mkdtemp(join(tmpdir(), "stratalog-lost-store-"));
  onTestFinished(() => rm(folder, { recursive: true, force: true }));
  const store = join(folder, "store");
  const url = pathToFileURL(store).href;
  await mkdir(store);
  await using cluster = await ProcessCluster.create({
    brokers: 3,
    settings: { "remote.storage.url": url },
  });
  await cluster.startAll();
  const strata = (line: string) =>
    runStrata(line, { STRATALOG_BROKERS: cluster.addresses.join(), XDG_CONFIG_HOME: folder });
  await using log = connect({ brokers: cluster.addresses, logger: silentLogger });
  const admin = log.admin();
  await admin.createTopic({ name: "orders", partitions: 1, replicationFactor: 1, config: CONFIG });
  await admin.createQueue({ name: "mail", topic: "orders", deletionProtection: true });
  await using producer = log.producer();
  const send = () => producer.send({ topic: "orders", value: JSON.stringify("x".repeat(20_000)) });
  for (let count = 0; count < RECORD_COUNT; count++) await send();
  await eventually("the replica has dropped records", async () => {
    const [archive] = await admin.describeTopicArchive("orders");
    return archive?.pendingBytes === 0 && archive.localStartOffset > 1n;
  });
  await admin.commitOffsets("billing", [{ topic: "orders", partition: 0, offset: 1n }]);

  await rename(store, join(folder, "lost"));
  expect((await strata("archive replace --execute")).stderr).toContain("cannot be replaced");
  await mkdir(store);
  await send();
  const [read, worked] = [new Set<number>(), new Set<number>()];
  await using consumer = log.consumer({
    group: "billing",
    topics: ["orders"],
    autoOffsetReset: "earliest",
  });
  const reading = (async () => {
    for await (const { offset } of consumer) if (read.add(Number(offset)).has(RECORD_COUNT)) break;
  })();
  await using _worker = await log
    .queue({ name: "mail" })
    .work({ handler: (job) => void worked.add(Number(job.offset)) });

  expect((await strata("archive replace")).stderr).toContain("nothing was changed");
  expect((await strata("archive replace --execute")).stderr).toContain("has deletion protection");
  await admin.alterConfig("orders", { deletionProtection: false });
  const { stdout } = await strata("archive replace --execute");
  const [, lastGone, firstKept] = /orders\/0 +0 to (\d) +(\d) to 6/.exec(stdout) ?? [];
  const kept = [...Array(RECORD_COUNT + 1).keys()].slice(Number(lastGone) + 1);
  expect(kept[0]).toBe(Number(firstKept));
  await reading;
  expect([...read]).toEqual(kept);
  await eventually("the kept jobs are done", () => worked.size >= kept.length);
  expect(worked).toEqual(new Set(kept));

  await eventually("the new store restores the kept records", async () => {
    const plan = await strata(`cluster restore --from ${url} ${join(folder, "unused")}`);
    return plan.stdout.includes(`${firstKept} to 6`);
  });
  expect(await admin.verifyArchive("orders", { deep: true })).toMatchObject({ isIntact: true });
  await eventually(
    "the cluster is healthy",
    async () => (await strata("cluster health")).code === 0,
  );
  expect((await strata("archive replace --execute")).stderr).toContain("nothing to replace");

  await log.close();
  const broker = cluster.broker(1);
  await broker.kill();
  const recover = (from: string) =>
    strata(`cluster recover --from ${from} ${join(broker.plan.directory, "data")}`);
  expect(await recover(url)).toMatchObject({ code: 0 });
  const lostUrl = pathToFileURL(join(folder, "lost")).href;
  expect((await recover(lostUrl)).stderr).toContain("is not the archive of cluster");
});
