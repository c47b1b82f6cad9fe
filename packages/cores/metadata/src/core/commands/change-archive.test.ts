import { randomUuid } from "@stratalog/base";
import { expect, test } from "vitest";
import { ModelCluster } from "../../testing/model-cluster.ts";
import { hasDefaultBackup, isArchived } from "../archive-topic-config.ts";
import { topicByName } from "../image.ts";
import { RESTORE_SOURCE } from "../restored-topics.ts";
import { metadataFormat } from "../snapshot.ts";
import { staysWhole } from "./change-archive.ts";

const ON = { "remote.storage.enable": "true" };
const OFF = { "remote.storage.enable": "false", "remote.log.delete.on.disable": "true" };
const ENABLE = "remote.storage.enable";

function clusterWith(archive) {
  const cluster = new ModelCluster([undefined]);
  if (archive) cluster.run({ type: "change-archive", isConfigured: true, ...archive });
  cluster.createTopic("orders", 1);
  const alter = (set, reset = []) =>
    cluster.run({ type: "alter-topic-config", name: "orders", set, reset });
  return { cluster, alter, orders: () => topicByName(cluster.image, "orders") };
}

test("a topic is archived only in a cluster with a store", () => {
  const { alter } = clusterWith(undefined);
  expect(() => alter(ON)).toThrow("set remote.storage.url");
});

test("turning it off needs consent, and begins a generation that a snapshot keeps", () => {
  const { cluster, alter, orders } = clusterWith({ isDefault: false });
  alter(ON);
  expect(() => alter({ "remote.storage.enable": "false" })).toThrow("deletes all its archived");
  alter(OFF);
  alter(OFF);
  expect(orders().archiveGeneration).toBe(1);
  const { value: image } = metadataFormat.decodeSnapshot(
    metadataFormat.encodeSnapshot(cluster.image),
  );
  expect(topicByName(image, "orders")).toEqual(orders());
  expect(image.archive).toEqual(cluster.image.archive);
});

test("an archived topic gets no setting that needs its records on the disks", () => {
  const { alter } = clusterWith({ isDefault: false });
  alter(ON);
  expect(() => alter({ "cleanup.policy": "compact" })).toThrow("compaction cannot");
  expect(() => alter({ "index.keys": "true" })).toThrow("before archiving");
});

test("only a deleted topic that was archived leaves a record, until its folders are empty", () => {
  const { cluster, alter, orders } = clusterWith({ isDefault: false });
  const { topicId } = orders();
  alter(ON);
  cluster.createTopic("plain", 1);
  for (const name of ["orders", "plain"])
    cluster.run({ type: "delete-topic", name, isFinal: true });
  for (const deletedMs of [5, 9]) cluster.run({ type: "change-archive", deletedMs });
  const { value } = metadataFormat.decodeSnapshot(metadataFormat.encodeSnapshot(cluster.image));
  expect([...value.deletedArchives.values()]).toEqual([{ topicId, name: "orders", sinceMs: 5 }]);
  cluster.run({ type: "change-archive", emptied: topicId });
  expect(cluster.image.deletedArchives.size).toBe(0);
});

test("only a new store is the default without being asked", () => {
  expect(clusterWith({}).cluster.image.archive.isDefault).toBe(true);
  const { cluster } = clusterWith({ isDefault: false });
  cluster.run({ type: "change-archive", isConfigured: true });
  expect(cluster.image.archive.isDefault).toBe(false);
});

test("a default backup allows an index and compaction, and outlasts a reset and the default", () => {
  const { cluster, alter, orders } = clusterWith({});
  cluster.run({ type: "change-archive", isDefault: false });
  for (const policy of ["compact", "delete"]) alter({ "cleanup.policy": policy });
  alter({ "index.keys": "true" });
  alter({}, ["index.keys", ENABLE]);
  cluster.run({ type: "alter-replication-factor", name: "orders", replicationFactor: 1 });
  expect([isArchived(orders().config), staysWhole(orders().config)]).toEqual([true, true]);
  expect(orders().archiveGeneration).toBeUndefined();
});

test("a restored topic gets its default backup again, wherever there is a store", () => {
  const restoredIn = (archive, source = `${RESTORE_SOURCE}of orders`) => {
    const { cluster } = clusterWith(archive);
    const topic = { topicId: randomUuid(cluster.random), name: "back", partitionCount: 1 };
    cluster.run({ type: "create-topic", ...topic, config: { "import.source": source } });
    cluster.run({ type: "alter-topic-config", name: "back", set: {}, reset: ["import.source"] });
    return hasDefaultBackup(topicByName(cluster.image, "back").config);
  };
  expect(restoredIn({ isDefault: false })).toBe(true);
  expect(restoredIn({ isDefault: false }, "kafka cluster a")).toBe(false);
  expect(restoredIn(undefined)).toBe(false);
});

test("a default backup ends without consent, and begins again when the opt-out is reset", () => {
  const { alter, orders } = clusterWith({});
  alter({ [ENABLE]: "false" });
  expect(orders()).toMatchObject({ config: { [ENABLE]: "false" }, archiveGeneration: 1 });
  alter({}, [ENABLE]);
  expect([isArchived(orders().config), staysWhole(orders().config)]).toEqual([true, true]);
});

test("a local retention turns a default backup into tiered storage for good", () => {
  const { alter, orders } = clusterWith({});
  alter({ "local.retention.ms": "1000" });
  alter({}, ["local.retention.ms"]);
  expect(orders().config).toEqual(ON);
  expect(() => alter({ "remote.storage.by.default": "true" })).toThrow("unknown topic config");
  expect(() => alter({}, [ENABLE])).toThrow("deletes all its archived");
});

test("older topics get a default backup, unless they have opted out", () => {
  const { cluster, alter, orders } = clusterWith(undefined);
  alter({ [ENABLE]: "false" });
  cluster.createTopic("older", 1);
  const backsUp = [...cluster.image.topics.keys()];
  cluster.run({ type: "change-archive", isConfigured: true, backsUp });
  expect(isArchived(topicByName(cluster.image, "older").config)).toBe(true);
  expect(isArchived(orders().config)).toBe(false);
});
