import { accessRecordsOf } from "@stratalog/access";
import { recoverCluster, surveyDirectories } from "@stratalog/broker";
import { topicByName } from "@stratalog/metadata";
import { describe, expect, it } from "vitest";
import { enforce } from "./administrator.ts";
import { CALL } from "../kit/simulation/changing-cluster.ts";
import { OperatedCluster } from "./operated-cluster.ts";
import { directoryOf, recover } from "./stopped-directories.ts";

// Recovery from a lost majority, on the disks of simulated brokers.

const NO_BALANCE = "auto.replica.rebalance.enable=false";
/** One in so many syncs of a recovery is interrupted. */
const CUT_STRIDE = Number(process.env["CUT_STRIDE"] ?? 12);

function commit(cluster: OperatedCluster, offset: number): Promise<unknown> {
  const offsets = [{ topic: "orders", partition: 0, offset, metadata: "" }];
  return cluster.atCoordinator((groups) =>
    groups.commitOffsets({ groupId: "billing", offsets }, CALL),
  );
}

async function committed(cluster: OperatedCluster): Promise<number | undefined> {
  const offsets = await cluster.atCoordinator((groups) =>
    groups.fetchOffsets("billing", "all", CALL),
  );
  return offsets[0]?.offset;
}

function create(
  cluster: OperatedCluster,
  name: string,
  replicationFactor: number,
): Promise<unknown> {
  const creation = { name, partitionCount: 3, replicationFactor, config: {}, isDryRun: false };
  return cluster.settled(cluster.services.topics.create(creation, CALL));
}

/** Three stopped brokers. Broker 3 has a group's commit of "c", but not the record. */
async function stoppedCluster(): Promise<OperatedCluster> {
  const cluster = await OperatedCluster.found(3, 0);
  await create(cluster, "single", 1);
  await cluster.produce(0, ["a", "b"]);
  await commit(cluster, 3);
  await cluster.pass(200);
  cluster.crash(3);
  await cluster.produce(0, ["c"]);
  await create(cluster, "unseen", 1);
  for (const id of [1, 2]) cluster.crash(id);
  return cluster;
}

describe("a recovery", () => {
  it("keeps users, rights and the mode, and reports no secret", async () => {
    using cluster = await OperatedCluster.found(3, 0);
    await enforce(cluster);
    const { access } = cluster.image;
    for (const id of [1, 2, 3]) cluster.crash(id);
    expect(JSON.stringify(await recover(cluster, [3]))).not.toContain(access.secret);
    await cluster.start(3);
    expect(accessRecordsOf(cluster.image.access)).toEqual(accessRecordsOf(access));
  });

  it("keeps the unique keys and the limits of a queue", async () => {
    using cluster = await OperatedCluster.found(3, 0);
    const rate = { max: 10, perMs: 1_000 };
    const settings = { isUniqueByKey: true, rate, maxRunning: 3, keepDeadMs: 60_000 };
    await cluster.settled(cluster.services.queues.create({ name: "hooks", ...settings }, CALL));
    await cluster.pass(200);
    for (const id of [1, 2, 3]) cluster.crash(id);
    await recover(cluster, [3]);
    await cluster.start(3);
    expect(topicByName(cluster.image, "hooks")?.queues).toMatchObject([settings]);
  });

  it("from one of three says what is missing, serves the rest, and gets its copies back", async () => {
    using cluster = await stoppedCluster();
    const former = cluster.machine(1).services!.metadata.image;
    const report = await recover(cluster, [3], true);
    expect(report.logs.find(({ name }) => name === "orders/0")).toMatchObject({
      left: "minority",
      endOffset: 2,
      committedOffset: 3,
    });
    const single = report.logs.filter(({ name }) => name.startsWith("single"));
    expect(single.map(({ left }) => left).toSorted()).toEqual(["majority", "none", "none"]);
    expect(report).toMatchObject({ mayTearTransactions: false, maySkipWork: true });
    expect(await cluster.tryStart(3)).toBe("waits");
    const done = await recover(cluster, [3]);
    expect(await recover(cluster, [3])).toEqual(done);

    // The lost majority turns up again, and is a cluster of its own.
    await cluster.start(1, 2);
    await cluster.start(3);
    expect(await cluster.until(() => cluster.network.isUp(1, 3), 3_000)).toBe(false);
    for (const id of [1, 2]) cluster.wipe(id);
    expect(cluster.image.clusterId).toBe(done.clusterId);
    expect(done.clusterId).not.toBe(former.clusterId);
    for (const counter of ["nextGroup", "nextEpoch", "nextProducerId"] as const) {
      expect(cluster.image[counter]).toBeGreaterThan(former[counter] + 1_000);
    }
    expect(await committed(cluster)).toBe(2);
    await cluster.produce(0, ["d"]);
    await cluster.start(1, 2);
    await cluster.healed();
    cluster.wipe(3);
    expect(await cluster.read(0)).toEqual(["a", "b", "d"]);
    expect(await committed(cluster)).toBe(2);
  });

  it("keeps the files of a damaged last copy", async () => {
    using cluster = await OperatedCluster.found(3, 0);
    await cluster.produce(0, ["a", "b"]);
    await cluster.pass(5_000);
    for (const id of [1, 2, 3]) cluster.crash(id);
    const files = (): readonly string[] => [...cluster.diskOf(3).fileSystem.files().keys()];
    const segment = files().find((path) => /\/1-\d+\/\d+\.seg$/.test(path))!;
    cluster.diskOf(3).fileSystem.damage(segment, 0, new Uint8Array(200));
    await recover(cluster, [3]);
    await cluster.start(3);
    await cluster.pass(5_000);
    expect(files().filter((path) => /\.kept\/\d+\.seg$/.test(path))).not.toEqual([]);
  });

  it("changes nothing while every majority is there", async () => {
    using cluster = await OperatedCluster.found(3, 0);
    const { clusterId } = cluster.image;
    await cluster.pass(500);
    for (const id of [1, 2, 3]) cluster.crash(id);
    expect(await recover(cluster, [1, 2])).toMatchObject({ isNeeded: false });
    await cluster.start(1, 2, 3);
    expect(cluster.image.clusterId).toBe(clusterId);
  });

  it("brings back a single broker whose controller's log is damaged", async () => {
    using cluster = await OperatedCluster.found(1, 0);
    await cluster.produce(0, ["a"]);
    await cluster.damageController(1);
    expect(await cluster.tryStart(1)).toContain("strata cluster recover");
    await recover(cluster, [1]);
    await cluster.start(1);
    expect(await cluster.read(0)).toEqual(["a"]);
  });

  it("takes the most recent log where a majority is left", async () => {
    using cluster = await stoppedCluster();
    await recover(cluster, [2, 3]);
    cluster.wipe(1);
    await cluster.start(1, 2, 3);
    await cluster.healed();
    expect(await cluster.read(0)).toEqual(["a", "b", "c"]);
    expect(await committed(cluster)).toBe(3);
  });

  it("works on machines of their own without any voter, and keeps a topic that only logs know", async () => {
    using cluster = await OperatedCluster.found(3, 2, [NO_BALANCE]);
    await cluster.start(4, 5);
    await cluster.pass(2_000);
    await cluster.settled(cluster.services.topics.delete({ name: "orders", isFinal: true }, CALL));
    await create(cluster, "orders", 5);
    await cluster.produce(0, ["a"]);
    await cluster.pass(50);
    cluster.crash(4);
    await cluster.produce(0, ["b"]);
    await cluster.pass(50);
    cluster.crash(5);
    for (const id of [1, 2, 3]) cluster.wipe(id);
    const surveys = [
      ...(await surveyDirectories([directoryOf(cluster, 5)])),
      ...(await surveyDirectories([directoryOf(cluster, 4)])),
    ];
    const on = (id: number) =>
      recoverCluster({ directories: [directoryOf(cluster, id)], surveys, isDryRun: false });
    // Started by mistake, the two meet and count a start.
    for (const id of [4, 5]) cluster.launch(id);
    await cluster.pass(1_000);
    for (const id of [4, 5]) cluster.crash(id);
    expect(await on(4)).toMatchObject({ rebuiltTopics: ["orders"] });
    await cluster.start(4);
    expect(await cluster.tryStart(5)).toBe("waits");
    await on(5);
    cluster.setSeeds(1, [5]);
    await cluster.start(5, 1);
    await cluster.decommission(2, 3);
    await cluster.healed();
    expect(await cluster.read(0)).toEqual(["a", "b"]);
    expect(topicByName(cluster.image, "orders")?.replicationFactor).toBe(3);
    cluster.crash(4);
    await expect(on(4)).rejects.toThrow("broker 4 has run since its survey");
  });

  it.each(["adding", "promoting", "leaving-joint"])(
    "ends a change of members that was %s",
    async (at) => {
      using cluster = await OperatedCluster.found(3, 1, [NO_BALANCE]);
      await cluster.start(4);
      await cluster.produce(0, ["a", "b"]);
      let isReached = false;
      cluster.onStep = ({ name, step }) => void (isReached ||= name === "orders/0" && step === at);
      await cluster.decommission(1);
      expect(await cluster.until(() => isReached)).toBe(true);
      await cluster.pass(cluster.random.below(6));
      for (const id of [1, 2, 4]) cluster.wipe(id);
      cluster.crash(3);
      await recover(cluster, [3]);
      await cluster.start(2, 3, 4);
      await cluster.healed();
      cluster.wipe(3);
      expect(await cluster.read(0)).toEqual(["a", "b"]);
    },
  );

  it("is completed after a power cut, and no broker runs in between", async () => {
    using cluster = await stoppedCluster();
    const before = cluster.copyDisk(3);
    const report = await recover(cluster, [3], true);
    let refusalCount = 0;
    for (let cutAt = cluster.random.below(CUT_STRIDE); ; cutAt += CUT_STRIDE) {
      cluster.putDisk(3, before);
      cluster.putDisk(3, cluster.copyDisk(3));
      if (!(await recoverUntil(cluster, cutAt))) break;
      cluster.crash(3);
      const interrupted = cluster.copyDisk(3);
      if ((await cluster.tryStart(3)).includes("was interrupted")) refusalCount++;
      cluster.putDisk(3, interrupted);
      expect(await recover(cluster, [3]), `sync ${cutAt}`).toEqual(report);
      await cluster.start(3);
      expect(await cluster.read(0)).toEqual(["a", "b"]);
      expect(await committed(cluster)).toBe(2);
      cluster.crash(3);
    }
    expect(refusalCount).toBeGreaterThan(0);
  });
});

/** Recovers broker 3 up to a sync, which never ends. False when there were fewer syncs. */
function recoverUntil(cluster: OperatedCluster, cutAt: number): Promise<boolean> {
  return new Promise((resolve, reject) => {
    let count = 0;
    const directory = directoryOf(cluster, 3, () => {
      if (count++ < cutAt) return Promise.resolve();
      resolve(true);
      return new Promise(() => {});
    });
    recoverCluster({ directories: [directory], surveys: [], isDryRun: false }).then(
      () => resolve(false),
      reject,
    );
  });
}
