import { CONTROLLER_GROUP } from "@stratalog/base";
import { testSeed } from "@stratalog/base/testing";
import { findArchivedTopic } from "@stratalog/broker";
import { MemoryObjectStore } from "@stratalog/object-store";
import { describe, expect, it, onTestFailed, onTestFinished } from "vitest";
import { CALL } from "../kit/simulation/changing-cluster.ts";
import { OperatedCluster } from "./operated-cluster.ts";

const RESERVE_BYTES = 1024 * 1024;
const KEEPS_RECORDS = "remote.backup.retention.ms=7d";

/** Three brokers with default intervals, and a young topic of which nothing is uploaded. */
async function found(config = {}, settings = [KEEPS_RECORDS]) {
  const seed = testSeed();
  const store = new MemoryObjectStore();
  const all = [
    "remote.storage.url=file:///archive",
    `disk.reserve.bytes=${RESERVE_BYTES}`,
    ...settings,
  ];
  const cluster = new OperatedCluster({ seed, founders: 3, joiners: 0, settings: all });
  onTestFailed(() => console.log([`seed ${seed}`, ...cluster.lines.slice(-40)].join("\n")));
  onTestFinished(() => cluster[Symbol.dispose]());
  const warnings = [];
  for (const machine of cluster.machines) {
    const { onLine } = machine;
    machine.store = store;
    machine.onLine = (fields, message) => {
      if (message === "the backup before a deletion is incomplete") warnings.push(fields);
      onLine(fields, message);
    };
  }
  await cluster.start(1, 2, 3);
  await cluster.pass(3_000);
  await cluster.createTopic({ "remote.storage.enable": "true", ...config });
  await cluster.pass(2_000);
  await cluster.produce(0, ["a", "b", "c"]);
  await cluster.produce(1, ["d"]);
  const nowMs = Math.floor(cluster.machine(1).node.clock.wallMs());
  const { clusterId } = cluster.image;
  return {
    cluster,
    store,
    warnings,
    async deleteTopic(call = CALL) {
      const { services } = cluster.serving.find(({ id }) => id !== cluster.leaderId(0));
      await cluster.settled(services.topics.delete({ name: "orders" }, call));
      expect(services.metadata.image.topicIds.has("orders")).toBe(false);
    },
    async deleteRecords(call = CALL) {
      const { offsets } = cluster.machine(cluster.leaderId(0)).services;
      const deletion = offsets.deleteRecords(
        [{ topic: "orders", partition: 0, before: "end" }],
        call,
      );
      expect(await cluster.settled(deletion)).toEqual([{ ok: true, result: 3 }]);
    },
    /** The offsets of each partition that a restore to before the deletion gives back. */
    async restorable() {
      await cluster.pass(5_000);
      const choice = { name: "orders", clusterId, metadataAtMs: nowMs, nowMs, allowsGaps: false };
      const { ranges } = await findArchivedTopic({ store }, choice);
      return ranges.map(({ startOffset, endOffset }) => [startOffset, endOffset].join("-"));
    },
  };
}

describe.each([
  ["deleteTopic", ["0-3", "0-1"]],
  ["deleteRecords", ["0-3", "0-0"]],
])("%s", (deletion, ranges) => {
  it("uploads the records and the groups' offsets first", async () => {
    const rig = await found();
    const offsets = [{ topic: "orders", partition: 0, offset: 1, metadata: "" }];
    await rig.cluster.atCoordinator((groups) =>
      groups.commitOffsets({ groupId: "billing", offsets }, CALL),
    );
    await rig[deletion]();
    const progress = rig.store.names().findLast((name) => name.includes("/progress-"));
    expect(Buffer.from(rig.store.objects.get(progress)).toString()).toContain("billing");
    expect(await rig.restorable()).toEqual(ranges);
    expect(rig.warnings).toEqual([]);
  });

  it("uploads from full disks, and repeats an upload that fails once", async () => {
    const rig = await found();
    for (const id of [1, 2, 3]) {
      const { fileSystem } = rig.cluster.diskOf(id);
      fileSystem.capacityBytes = fileSystem.usedBytes() + RESERVE_BYTES - 100_000;
    }
    await rig.cluster.pass(10_000);
    rig.store.put = async () => {
      delete rig.store.put;
      throw new Error("slow down");
    };
    await rig[deletion]();
    // A partition that got a new leader meanwhile has uploaded its records without any deletion.
    const untouched = deletion === "deleteRecords" ? expect.any(String) : ranges[1];
    expect(await rig.restorable()).toEqual([ranges[0], untouched]);
  });

  it.each([
    ["fail", "no access", () => Promise.reject(new Error("no access"))],
    ["hang", "the time ran out", () => new Promise(() => {})],
    ["are paused", "remote.log.copy.disable has paused the uploads", undefined],
  ])("goes ahead in time if uploads %s, and logs what is lost", async (_, reason, put) => {
    const rig = await found({ "remote.log.copy.disable": String(put === undefined) });
    if (put !== undefined) rig.store.put = put;
    const startMs = rig.cluster.kernel.monotonicMs();
    await rig[deletion]({ ...CALL, timeoutMs: 4_000 });
    expect(rig.cluster.kernel.monotonicMs() - startMs).toBeLessThan(3_000);
    expect(rig.warnings[0]).toMatchObject({
      topic: "orders",
      partition: 0,
      lacks: "offsets 0 to 2",
      reason,
    });
  });

  it("uploads nothing that the backup would not keep", async () => {
    const rig = await found({}, ["remote.delete.delay.ms=0", "remote.backup.retention.ms=0"]);
    await rig[deletion]();
    expect(rig.store.names().filter((name) => name.includes("/0/0"))).toEqual([]);
    expect(rig.warnings).toEqual([]);
  });
});

it.each(["partition", "controller"])("a deletion waits for the %s's next leader", async (lost) => {
  const rig = await found();
  const { cluster } = rig;
  const controller = cluster.services.leaders.leaderOf(CONTROLLER_GROUP).leader;
  cluster.crash(lost === "partition" ? cluster.leaderId(0) : controller);
  await rig.deleteTopic();
  expect(await rig.restorable()).toEqual(["0-3", "0-1"]);
  expect(rig.warnings).toEqual([]);
});

it("records that arrive during a slow upload are uploaded before the topic is deleted", async () => {
  const rig = await found();
  const { cluster, store } = rig;
  const [put, stored] = [store.put.bind(store), Promise.withResolvers()];
  store.put = (...request) => stored.promise.then(() => put(...request));
  const deletion = cluster.services.topics.delete({ name: "orders" }, CALL);
  await cluster.pass(500);
  await cluster.produce(1, ["late"]);
  stored.resolve();
  await cluster.settled(deletion);
  expect(await rig.restorable()).toEqual(["0-3", "0-2"]);
});

it("a topic is deleted while one of its partitions has no leader", async () => {
  const { cluster, warnings } = await found();
  const config = { "remote.storage.enable": "true" };
  const creation = { name: "lone", placement: [[3]], config, isDryRun: false };
  await cluster.settled(cluster.services.topics.create(creation, CALL));
  cluster.crash(3);
  await cluster.settled(cluster.services.topics.delete({ name: "lone" }, CALL));
  expect(warnings[0]).toMatchObject({ partition: 0, lacks: "any records since the last upload" });
});

it("a protected topic is not uploaded before its deletion is refused", async () => {
  const rig = await found({ "deletion.protection": "true" });
  await expect(rig.deleteTopic()).rejects.toThrow("it cannot be deleted");
  expect(await rig.restorable()).toEqual(["0-0", "0-0"]);
});

it("a call that is cancelled during the upload deletes nothing", async () => {
  const rig = await found();
  const cancel = new AbortController();
  rig.store.put = () => new Promise(() => cancel.abort());
  await expect(rig.deleteTopic({ ...CALL, signal: cancel.signal })).rejects.toThrow("cancelled");
  expect(await rig.cluster.read(0)).toEqual(["a", "b", "c"]);
});

it("a restore finds a group that first committed just before the deletion", async () => {
  const rig = await found();
  const { cluster, store } = rig;
  const commit = {
    groupId: "new",
    offsets: [{ topic: "orders", partition: 0, offset: 1, metadata: "" }],
  };
  await cluster.atCoordinator((groups) => groups.commitOffsets(commit, CALL));
  const nowMs = Math.floor(cluster.machine(1).node.clock.wallMs());
  await cluster.pass(100);
  await rig.deleteTopic();
  const choice = { name: "orders", clusterId: cluster.image.clusterId, metadataAtMs: nowMs, nowMs };
  const { groups } = await findArchivedTopic({ store }, choice);
  expect(groups).toMatchObject([{ groupId: "new", offsets: [{ partition: 0, offset: 1 }] }]);
});
