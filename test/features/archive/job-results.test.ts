import { rm } from "node:fs/promises";
import { join } from "node:path";
import { silentLogger } from "@stratalog/base";
import { connect } from "@stratalog/client";
import { expect, test } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { FakeS3 } from "../../kit/faults/fake-s3.ts";
import { runStrata } from "../../kit/strata/in-process-strata.ts";
import { COMMAND_POLL_MS, eventually } from "../../kit/waits/eventually.ts";

test("a restore keeps results, and a job that runs again gets its new one", async () => {
  await using s3 = await FakeS3.start();
  await using cluster = await ProcessCluster.create({ brokers: 1, settings: s3.settings() });
  const broker = cluster.broker(1);
  const data = join(broker.plan.directory, "data");
  const restore = (...words: string[]) =>
    runStrata(["cluster restore", ...s3.flags(), ...words].join(" "), {});
  await broker.start();
  await using log = connect({ brokers: cluster.addresses, logger: silentLogger });
  for (const name of ["kept", "again"]) {
    await log.admin().createQueue({ name, topic: "jobs", keepResultsMs: 3_600_000, backoffMs: 0 });
    // The second attempt has a higher token than the first one after the restore.
    await log.queue({ name }).work({ handler: (job) => (job.attempt > 1 ? "old" : job.retry()) });
  }
  await log.producer().send({ topic: "jobs", value: "job" });
  for (const name of ["kept", "again"]) expect(await log.queue({ name }).result("0/0")).toBe("old");
  await log.admin().alterConfig("jobs", {
    set: { "remote.storage.enable": "true", "remote.upload.interval.ms": "1000" },
  });
  const isBackedUp = async () => {
    const { code, stdout } = await restore(`${data}-unused`, "--json");
    if (code !== 0) return false;
    const { partitions, consumers } = JSON.parse(stdout);
    const isArchived = partitions.filter(({ endOffset }) => endOffset > 0).length === 3;
    const done = consumers.filter((one) => one.from === "verified" && one.pendingCount === 0);
    return isArchived && done.length === 2;
  };
  await eventually("the backup has the job, its results and the queues' progress", isBackedUp, {
    pollMs: COMMAND_POLL_MS,
  });
  await log.close();
  await broker.kill();
  await rm(data, { recursive: true });

  expect(await restore(data, "--execute", "--rewind", "again")).toMatchObject({ code: 0 });
  await broker.start();
  await using restored = connect({ brokers: cluster.addresses, logger: silentLogger });
  expect(await restored.queue({ name: "kept" }).result("0/0")).toBe("old");
  const again = restored.queue({ name: "again" });
  expect(await again.history()).toEqual([]);
  await again.work({ handler: () => "new" });
  expect(await again.result("0/0")).toBe("new");
  expect(await again.history()).toMatchObject([{ result: "new" }]);
});
