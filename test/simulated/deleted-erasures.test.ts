// What becomes of an unfinished erasure when its topic is deleted, and of that topic's backup.
import { encodeUtf8 } from "@stratalog/base";
import { testSeed } from "@stratalog/base/testing";
import { topicByName } from "@stratalog/metadata";
import { MemoryObjectStore, StoreFailure } from "@stratalog/object-store";
import { BatchBuilder, ERASE_HEADER } from "@stratalog/record-batch";
import { describe, expect, it, onTestFailed, onTestFinished } from "vitest";
import { CALL } from "../kit/simulation/changing-cluster.ts";
import { OperatedCluster } from "./operated-cluster.ts";

const HOUR_MS = 3_600_000;
const WITHIN_MS = 60_000;
const SECRET = "the street of ann";
const SETTINGS = ["remote.storage.url=file:///archive", "log.cleaner.backoff.ms=500"];

/** Three brokers, whose topic `orders` has erasure, and a backup with a record of ann. */
async function found({ withinMs = WITHIN_MS, replicationFactor = 3, queue } = {}) {
  const [seed, store] = [testSeed(), new MemoryObjectStore()];
  const cluster = new OperatedCluster({ seed, founders: 3, joiners: 0, settings: SETTINGS });
  onTestFailed(() => console.log([`seed ${seed}`, ...cluster.lines.slice(-40)].join("\n")));
  onTestFinished(() => cluster[Symbol.dispose]());
  for (const machine of cluster.machines) machine.store = store;
  await cluster.start(1, 2, 3);
  await cluster.pass(3_000);
  const config = {
    "index.keys": "true",
    "erasure.ms": String(withinMs),
    "remote.upload.interval.ms": "1000",
    "segment.compression.delay.ms": "-1",
  };
  const creation = { name: "orders", partitionCount: 1, replicationFactor, config };
  await cluster.settled(cluster.services.topics.create({ ...creation, isDryRun: false }, CALL));
  if (queue !== undefined) {
    const mail = { name: "mail", topic: "orders", from: "earliest", ...queue };
    await cluster.settled(cluster.services.queues.create(mail, CALL));
  }
  const { topicId } = topicByName(cluster.image, "orders");
  const rig = {
    cluster,
    store,
    /** A value of null erases the key. */
    async write(key: string, value: string | null) {
      const builder = new BatchBuilder();
      builder.append({
        key: encodeUtf8(key),
        value: value === null ? null : encodeUtf8(value),
        headers: value === null ? [{ key: ERASE_HEADER, value: null }] : [],
        timestampMs: Math.floor(cluster.serving[0].node.clock.wallMs()),
      });
      const request = { batch: builder.build(), acks: "all", timeoutMs: 5_000 } as const;
      await cluster.retried(0, (leader) => leader.produce(request));
    },
    remove: (isFinal = false) =>
      cluster.settled(cluster.services.topics.delete({ name: "orders", isFinal }, CALL)),
    alter: (set: Record<string, string>) =>
      cluster.settled(
        cluster.services.topics.alterConfig({ name: "orders", set, reset: [] }, CALL),
      ),
    isRestorable: () => cluster.image.deletedTopics.has(topicId),
    hasBackup: () => store.names().some((name) => name.includes(topicId)),
    filesWithSecret: () =>
      [1, 2, 3].flatMap((id) =>
        [...cluster.diskOf(id).fileSystem.files()]
          .filter(([, bytes]) => Buffer.from(bytes).includes(SECRET))
          .map(([path]) => path),
      ),
  };
  await rig.write("ann", SECRET);
  await rig.write("bob", "the street of bob");
  await cluster.pass(5_000);
  expect(rig.hasBackup()).toBe(true);
  return rig;
}

describe("the backup of a topic that is gone for good", () => {
  it.each(["at once", "after its deletion"])(
    "goes by the deadline of an unfinished erasure, and no sooner, if it is purged %s",
    async (when) => {
      const { cluster, ...rig } = await found();
      await rig.write("ann", null);
      if (when !== "at once") await rig.remove();
      await rig.remove(true);
      await cluster.pass(WITHIN_MS / 2);
      expect(rig.hasBackup()).toBe(true);
      await cluster.crashAndRestart();
      await cluster.until(() => !rig.hasBackup(), WITHIN_MS / 3);
      expect(rig.hasBackup()).toBe(false);
    },
  );

  it("takes the results of the topic's queues with it", async () => {
    const { cluster, store, ...rig } = await found({ queue: { keepResultsMs: HOUR_MS } });
    await rig.write("ann", null);
    await rig.remove(true);
    const ids = [...cluster.image.deletedArchives.keys()];
    const left = () => ids.filter((id) => store.names().some((name) => name.includes(id)));
    expect(left()).toHaveLength(2);
    await cluster.pass(WITHIN_MS);
    expect(left()).toEqual([]);
  });

  it.each(["never had one", "has finished it", "has finished it while it was deleted"])(
    "stays if the topic needs no erasure, because it %s",
    async (history) => {
      const { cluster, ...rig } = await found();
      if (history !== "never had one") await rig.write("ann", null);
      if (history.endsWith("deleted")) await rig.remove();
      await cluster.pass(WITHIN_MS);
      // No erasure could be confirmed now, and that must not cost the backup.
      cluster.crash(cluster.machines.find(({ id }) => id !== cluster.leaderId(0)).id);
      await rig.remove(true);
      await cluster.pass(2 * WITHIN_MS);
      expect(rig.hasBackup()).toBe(true);
    },
  );

  it("stays if a partition has no leader, and its last replica knows of no erasure", async () => {
    const { cluster, ...rig } = await found({ replicationFactor: 2 });
    cluster.crash(cluster.leaderId(0));
    await cluster.pass(10_000);
    await rig.remove(true);
    await cluster.pass(2 * WITHIN_MS);
    expect(rig.hasBackup()).toBe(true);
  });

  it("stays for a quarter of the deadline if no replica can tell", async () => {
    const { cluster, ...rig } = await found({ replicationFactor: 1 });
    cluster.crash(cluster.leaderId(0));
    await cluster.pass(10_000);
    await rig.remove(true);
    await cluster.pass(WITHIN_MS / 6);
    expect(rig.hasBackup()).toBe(true);
    await cluster.pass(WITHIN_MS / 6);
    expect(rig.hasBackup()).toBe(false);
  });
});

describe("a deleted topic with an unfinished erasure", () => {
  it.each(["an unfinished job", "paused uploads"])(
    "is purged from the disks and the archive in time, if the erasure waits for %s",
    async (obstacle) => {
      const isJob = obstacle === "an unfinished job";
      const { cluster, ...rig } = await found(isJob ? { queue: {} } : {});
      await rig.write("ann", null);
      await cluster.pass(3_000);
      if (!isJob) await rig.alter({ "remote.log.copy.disable": "true" });
      await rig.remove();
      await cluster.pass(0.6 * WITHIN_MS);
      expect(rig.isRestorable()).toBe(true);
      await cluster.pass(0.3 * WITHIN_MS);
      expect([rig.isRestorable(), rig.hasBackup()]).toEqual([false, false]);
      expect(rig.filesWithSecret()).toEqual([]);
    },
  );

  it("is not purged at once for an erasure that was late before the deletion", async () => {
    const { cluster, ...rig } = await found({ queue: {} });
    await rig.write("ann", null);
    await cluster.pass(2 * WITHIN_MS);
    await rig.remove();
    await cluster.pass(WITHIN_MS / 6);
    expect(rig.isRestorable()).toBe(true);
    await cluster.pass(WITHIN_MS / 6);
    expect(rig.isRestorable()).toBe(false);
  });

  it("is not purged while more than an hour of the deadline is left", async () => {
    const { cluster, ...rig } = await found({ withinMs: 40 * HOUR_MS, queue: {} });
    const passHours = async (hours: number) => {
      for (const machine of cluster.machines) machine.aheadMs += hours * HOUR_MS;
      await cluster.pass(5_000);
    };
    await rig.write("ann", null);
    await passHours(1);
    await passHours(30);
    await rig.remove();
    await passHours(1);
    await passHours(6.5);
    expect(rig.isRestorable()).toBe(true);
    await passHours(1);
    expect(rig.isRestorable()).toBe(false);
  });

  it("waits for an unreachable store, which a purge could not empty either", async () => {
    const { cluster, store, ...rig } = await found({ withinMs: 4_000 });
    store.put = () => Promise.reject(new StoreFailure("unreachable", "the store is away"));
    await rig.write("ann", null);
    await rig.remove();
    await cluster.pass(20_000);
    expect(rig.isRestorable()).toBe(true);
    delete store.put;
    await cluster.reach(rig.filesWithSecret);
    expect(rig.isRestorable()).toBe(true);
  });
});
