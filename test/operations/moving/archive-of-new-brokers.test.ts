import { readFileSync } from "node:fs";
import { DEADLINES } from "@stratalog/base/testing";
import { loadBrokerConfig } from "@stratalog/broker";
import { connect } from "@stratalog/client";
import { expect, test } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { FakeS3 } from "../../kit/faults/fake-s3.ts";
import { runStrata } from "../../kit/strata/in-process-strata.ts";
import { eventually } from "../../kit/waits/eventually.ts";

test("`cluster add` prints the archive's settings, and `decommission` warns of a broker without them", async () => {
  await using s3 = await FakeS3.start();
  const settings = {
    ...s3.settings(),
    "remote.storage.default": "true",
    "remote.backup.retention.ms": "3d",
  };
  await using cluster = await ProcessCluster.start({ brokers: 1, settings });
  const run = (line: string) => runStrata(`${line} --brokers ${cluster.broker(1).address}`, {});
  await using log = connect({ brokers: cluster.addresses, requestTimeoutMs: DEADLINES.requestMs });
  await log.admin().createTopic({ name: "orders" });

  const added = await run("cluster add 2 --host 127.0.0.1");
  const archiveOf = (text: string) =>
    loadBrokerConfig({ file: { path: "broker.yaml", text } }).archive;
  const ofFirst = readFileSync(`${cluster.broker(1).plan.directory}/broker.yaml`, "utf8");
  expect(archiveOf(added.stdout)).toEqual(archiveOf(ofFirst));
  expect(archiveOf(added.stdout)).toMatchObject({
    isDefault: true,
    backupRetentionMs: 259_200_000,
  });
  expect(added.stderr).toContain(`copy ${s3.keysFile} to the new broker's machine`);

  const second = await cluster.add(2, [`1@127.0.0.1:${cluster.broker(1).plan.peerPort}`]);
  for (const name of Object.keys(settings)) Reflect.deleteProperty(second.plan.settings, name);
  await second.start();
  await eventually("broker 2 is in", async () => {
    return (await log.admin().describeCluster()).brokers.length === 2;
  });
  // A busy broker may not report on its archive in time.
  await expect
    .poll(() => run("cluster decommission 1 --dry-run"), { interval: 500 })
    .toMatchObject({
      code: 0,
      stderr: expect.stringContaining(
        "warning: broker 2 cannot use the archive, so the backup stops",
      ),
    });
  expect((await run("cluster decommission 2 --dry-run")).stderr).not.toContain("cannot use");
});
