import { testSeed } from "@stratalog/base/testing";
import { expect, test } from "vitest";
import { ChangingCluster } from "../kit/simulation/changing-cluster.ts";

// After a crash, each replica replays its log from its last snapshot before it can answer.

/** A broker that was killed when a partition had 12 segments, of one record each. */
async function killedBroker() {
  const cluster = new ChangingCluster({ seed: testSeed(), founders: 1, joiners: 0 });
  await cluster.start(1);
  await cluster.createTopic({ "segment.bytes": "16384" });
  for (let count = 0; count < 12; count++) {
    await cluster.produce(0, ["x".repeat(10_000)]);
    await cluster.pass(2_000);
  }
  await cluster.pass(120_000);
  const disk = cluster.copyDisk(1);
  cluster.crash(1);
  cluster.putDisk(1, disk);
  return cluster;
}

/** Observes the reads of the partition's segments that follow the recovery of the logs. */
function onReplayRead(cluster: ChangingCluster, observe: (path: string) => void | Promise<void>) {
  cluster.onLaunch = (machine, { fileSystem }) => {
    machine.services = undefined;
    fileSystem.observer = ({ operation, path }) => {
      const isReplay = operation === "read" && machine.services !== undefined;
      return isReplay && /\/[1-9]\d*-\d+\/\d+\.seg$/.test(path) ? observe(path) : undefined;
    };
  };
}

async function readiness(cluster: ChangingCluster) {
  return await cluster.machine(1).pages["/readyz"]!(new URLSearchParams());
}

test("a killed broker replays only the open segment of a log", async () => {
  using cluster = await killedBroker();
  const replayed = new Set<string>();
  onReplayRead(cluster, (path) => void replayed.add(path));
  await cluster.start(1);
  const end = await cluster.retried(0, (leader) => leader.listOffset("latest"));
  expect(end.offset).toBe(12);
  expect(replayed.size).toBeLessThanOrEqual(1);
});

test("a broker is not ready while a replica replays its log", async () => {
  using cluster = await killedBroker();
  await cluster.start(1);
  await cluster.produce(0, ["after the last snapshot"]);
  await cluster.pass(120_000);
  cluster.crash(1);

  const slowDisk = Promise.withResolvers<void>();
  onReplayRead(cluster, () => slowDisk.promise);
  await cluster.start(1);
  await cluster.pass(5_000);
  expect(await readiness(cluster)).toMatchObject({
    status: 503,
    body: expect.stringContaining("replicas that are replaying their logs: 1"),
  });
  slowDisk.resolve();
  await cluster.pass(1_000);
  expect(await readiness(cluster)).toMatchObject({ status: 200 });
});
