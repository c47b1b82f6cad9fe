// What brokers go on doing for a deleted topic, and when they purge it.
import { testSeed } from "@stratalog/base/testing";
import { findArchivedTopic, recoverCluster, restoreCluster } from "@stratalog/broker";
import { MemoryObjectStore } from "@stratalog/object-store";
import { expect, it, onTestFailed, onTestFinished } from "vitest";
import { CALL } from "../kit/simulation/changing-cluster.ts";
import { OperatedCluster } from "./operated-cluster.ts";
import { directoryOf } from "./stopped-directories.ts";

const HOUR_MS = 3_600_000;
const MIB = 1024 * 1024;

/** A cluster whose topic `orders` has two records in partition 0. */
async function found({ founders = 3, joiners = 0, settings = [], prepare = () => {} } = {}) {
  const seed = testSeed();
  const cluster = new OperatedCluster({ seed, founders, joiners, settings });
  onTestFailed(() => console.log([`seed ${seed}`, ...cluster.lines.slice(-40)].join("\n")));
  onTestFinished(() => cluster[Symbol.dispose]());
  cluster.machines.forEach(prepare);
  await cluster.start(...cluster.machines.slice(0, founders).map(({ id }) => id));
  await cluster.pass(3_000);
  await cluster.createTopic();
  await cluster.produce(0, ["a", "b"]);
  return cluster;
}

async function foundWithStore() {
  const store = new MemoryObjectStore();
  const settings = ["remote.storage.url=file:///archive"];
  const cluster = await found({ settings, prepare: (machine) => (machine.store = store) });
  await cluster.pass(5_000);
  return { cluster, store };
}

const remove = (cluster, name = "orders", more = {}) =>
  cluster.settled(cluster.services.topics.delete({ name, ...more }, CALL));
const deletedNames = (cluster) =>
  cluster.services.topics.listDeleted("", CALL).map(({ name }) => name);
const logged = (cluster, text) => cluster.lines.filter((line) => line.includes(text));

async function restoredValues(cluster) {
  await cluster.settled(cluster.services.topics.undelete({ name: "orders" }, CALL));
  await cluster.pass(500);
  return await cluster.read(0);
}

it("survives a power cut, and moves away from a decommissioned broker", async () => {
  const cluster = await found({ joiners: 1 });
  await remove(cluster);
  await cluster.crashAndRestart();
  await cluster.start(4);
  await cluster.pass(2_000);
  await cluster.decommission(1);
  await cluster.reach(() => (cluster.image.brokers.has(1) ? ["broker 1 is still there"] : []));
  await cluster.healed();
  expect(await restoredValues(cluster)).toEqual(["a", "b"]);
});

it("is purged if it has lost its only replica, and holds up no replacement", async () => {
  const cluster = await found();
  const lone = { name: "lone", placement: [[3]], config: {}, isDryRun: false };
  await cluster.settled(cluster.services.topics.create(lone, CALL));
  for (const name of ["lone", "orders"]) await remove(cluster, name);
  cluster.wipe(3);
  await cluster.replace(3);
  await cluster.start(3);
  await cluster.healed();
  expect(deletedNames(cluster)).toEqual(["orders"]);
  expect(logged(cluster, "purged deleted topic lone early: its replicas are lost")).not.toEqual([]);
});

it("keeps its day when all clocks are set forward, also while the brokers are down", async () => {
  const cluster = await found();
  await remove(cluster);
  for (const { node } of cluster.machines) node.skew.wallMs = 48 * HOUR_MS;
  await cluster.pass(20_000);
  for (const id of [1, 2, 3]) cluster.crash(id);
  for (const { node } of cluster.machines) node.skew.wallMs = 96 * HOUR_MS;
  await cluster.start(1, 2, 3);
  await cluster.pass(20_000);
  expect(deletedNames(cluster)).toEqual(["orders"]);
});

it("is purged with its files after a day, which a restart does not begin again", async () => {
  const cluster = await found();
  await remove(cluster);
  for (const machine of cluster.machines) machine.aheadMs += 23 * HOUR_MS;
  await cluster.pass(120_000);
  await cluster.crashAndRestart();
  await cluster.pass(10_000);
  expect(deletedNames(cluster)).toEqual(["orders"]);
  for (const machine of cluster.machines) machine.aheadMs += 2 * HOUR_MS;
  await cluster.reach(() => deletedNames(cluster));
  await cluster.healed();
});

it("gives way before a disk is full, and takes no small topic with it", async () => {
  const cluster = await found({ settings: [`disk.reserve.bytes=${MIB}`] });
  const large = Array(10).fill("x".repeat(10_000));
  await remove(cluster);
  await cluster.createTopic({ "segment.compression.delay.ms": "-1" });
  for (let count = 0; count < 40; count++) await cluster.produce(0, large);
  await cluster.pass(60_000);
  await remove(cluster);
  await cluster.createTopic();
  const { fileSystem } = cluster.diskOf(2);
  fileSystem.capacityBytes = fileSystem.usedBytes() + 4 * MIB;
  await cluster.pass(5_000);
  expect(deletedNames(cluster)).toHaveLength(2);

  fileSystem.capacityBytes = fileSystem.usedBytes() + 1.5 * MIB;
  await cluster.pass(3_000);
  expect(logged(cluster, "orders early: a broker needs the disk space")).toHaveLength(1);
  await remove(cluster, "orders", { isFinal: true });
  expect(await restoredValues(cluster)).toEqual(["a", "b"]);
});

it("is still uploaded after a deletion while the store was unreachable", async () => {
  const { cluster, store } = await foundWithStore();
  const metadataAtMs = Math.floor(cluster.machine(1).node.clock.wallMs());
  store.put = () => Promise.reject(new Error("unreachable"));
  await cluster.produce(0, ["c", "d", "e"]);
  await remove(cluster);
  delete store.put;
  await cluster.pass(120_000);
  await remove(cluster, "orders", { isFinal: true });
  await cluster.pass(5_000);
  const { clusterId } = cluster.image;
  const choice = { name: "orders", clusterId, metadataAtMs, nowMs: metadataAtMs };
  const { ranges } = await findArchivedTopic({ store }, choice);
  expect(ranges[0].endOffset).toBe(5);
});

it("can be restored after a recovery from a minority", async () => {
  const cluster = await found();
  await remove(cluster);
  await cluster.pass(5_000);
  cluster.crash(1);
  for (const id of [2, 3]) cluster.wipe(id);
  await recoverCluster({ directories: [directoryOf(cluster, 1)], surveys: [], isDryRun: false });
  await cluster.start(1);
  expect(await restoredValues(cluster)).toEqual(["a", "b"]);
});

it("is kept by a recovery whose metadata is older than the deletion", async () => {
  const cluster = await found({ joiners: 1, settings: ["auto.replica.rebalance.enable=false"] });
  await cluster.start(4);
  await cluster.pass(2_000);
  const create = () => {
    const creation = { name: "orders", placement: [[4]], config: {}, isDryRun: false };
    return cluster.settled(cluster.services.topics.create(creation, CALL));
  };
  await remove(cluster, "orders", { isFinal: true });
  await create();
  await cluster.produce(0, ["old"]);
  for (const machine of cluster.machines) machine.aheadMs += 48 * HOUR_MS;
  await cluster.pass(120_000);
  await remove(cluster);
  await create();
  await cluster.produce(0, ["new"]);
  await cluster.pass(50);
  cluster.crash(4);
  for (const id of [1, 2, 3]) cluster.wipe(id);
  const directories = [directoryOf(cluster, 4)];
  const report = await recoverCluster({ directories, surveys: [], isDryRun: false });
  expect(report.rebuiltTopics).toEqual(["orders"]);
  await cluster.start(4);
  await cluster.pass(10_000);
  expect(await cluster.read(0)).toEqual(["new"]);
  await remove(cluster, "orders", { isFinal: true });
  expect(await restoredValues(cluster)).toEqual(["old"]);
});

it("does not keep a restarted broker from having caught up while it has no leader", async () => {
  const cluster = await found();
  const pair = { name: "pair", placement: [[2, 3]], config: {}, isDryRun: false };
  await cluster.settled(cluster.services.topics.create(pair, CALL));
  await remove(cluster, "pair");
  await cluster.pass(5_000);
  for (const id of [2, 3]) cluster.crash(id);
  await cluster.start(2);
  await cluster.pass(8_000);
  expect(deletedNames(cluster)).toEqual(["pair"]);
  const answer = await cluster
    .machine(2)
    .pages["/readyz"](new URLSearchParams("replicas=caught-up"));
  expect(answer.status).toBe(200);
});

it("is left in the archive by the restore of a cluster", async () => {
  const { cluster, store } = await foundWithStore();
  await remove(cluster);
  await cluster.pass(5_000);
  for (const id of [1, 2, 3]) cluster.wipe(id);
  await restoreCluster({ store, directory: directoryOf(cluster, 1), isDryRun: false });
  await cluster.start(1);
  expect(deletedNames(cluster)).toEqual([]);
  expect([...cluster.image.deletedArchives.values()]).toMatchObject([{ name: "orders" }]);
});
