import { rm } from "node:fs/promises";
import { join } from "node:path";
import { silentLogger } from "@stratalog/base";
import { connect } from "@stratalog/client";
import { expect, test } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { FakeS3 } from "../../kit/faults/fake-s3.ts";
import { firedTimes, nextTick, startTicking, TICKS } from "../../kit/loads/ticking-schedule.ts";
import { runStrata } from "../../kit/strata/in-process-strata.ts";
import { COMMAND_POLL_MS, eventually } from "../../kit/waits/eventually.ts";

test("a restored cluster has its schedules, and repeats none of their times", async () => {
  await using s3 = await FakeS3.start();
  await using cluster = await ProcessCluster.create({ brokers: 1, settings: s3.settings() });
  const broker = cluster.broker(1);
  const data = join(broker.plan.directory, "data");
  const restore = (...words: string[]) =>
    runStrata(["cluster restore", ...s3.flags(), ...words].join(" "), {});
  await broker.start();
  await using log = connect({ brokers: cluster.addresses, logger: silentLogger });
  await startTicking(log);
  await nextTick(log);
  // A backup that has this setting has the schedule too.
  await log.admin().alterConfig(TICKS, {
    set: { "remote.storage.enable": "true", "remote.upload.interval.ms": "1000" },
  });
  const hasJob = async () => {
    const { code, stdout } = await restore(`${data}-unused`, "--json");
    return (
      code === 0 &&
      JSON.parse(stdout).partitions.some(({ topic, endOffset }) => topic === TICKS && endOffset > 0)
    );
  };
  await eventually("the backup has a job", hasJob, { pollMs: COMMAND_POLL_MS });
  const [first] = await firedTimes(log);
  await log.close();
  await broker.kill();
  await rm(data, { recursive: true });

  expect(await restore(data, "--execute", "--take-over")).toMatchObject({ code: 0 });
  await broker.start();
  await using restored = connect({ brokers: cluster.addresses, logger: silentLogger });
  const queue = restored.queue({ name: TICKS });
  await queue.work({ handler: () => {} });
  await nextTick(restored);
  expect(await firedTimes(restored)).toContain(first);
  const [tick] = await queue.schedules();
  expect([tick?.name, tick?.cron, tick?.job?.text()]).toEqual(["tick", "* * * * * *", "tock"]);
  expect(await queue.unschedule("tick")).toBe(true);
});
