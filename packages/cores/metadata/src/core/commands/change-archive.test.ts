import { expect, test } from "vitest";
import { ModelCluster } from "../../testing/model-cluster.ts";
import { topicByName } from "../image.ts";
import { metadataFormat } from "../snapshot.ts";

const ON = { "remote.storage.enable": "true" };
const OFF = { "remote.storage.enable": "false", "remote.log.delete.on.disable": "true" };

function clusterWith(archive) {
  const cluster = new ModelCluster([undefined]);
  if (archive) cluster.run({ type: "change-archive", isConfigured: true, ...archive });
  cluster.createTopic("orders", 1);
  const alter = (set) =>
    cluster.run({ type: "alter-topic-config", name: "orders", set, reset: [] });
  return { cluster, alter, orders: () => topicByName(cluster.image, "orders") };
}

test("a topic is archived only in a cluster with a store", () => {
  const { alter } = clusterWith(undefined);
  expect(() => alter(ON)).toThrow("set remote.storage.url");
});

test("the default is written into new topics", () => {
  expect(clusterWith({ isDefault: true }).orders().config).toEqual(ON);
  expect(clusterWith({ isDefault: false }).orders().config).toEqual({});
});

test("turning it off needs consent, and begins a generation that a snapshot keeps", () => {
  const { cluster, alter, orders } = clusterWith({ isDefault: true });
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
  const { alter } = clusterWith({ isDefault: true });
  expect(() => alter({ "cleanup.policy": "compact" })).toThrow("compaction cannot");
  expect(() => alter({ "index.keys": "true" })).toThrow("before archiving");
});

test("only a deleted topic that was archived leaves a record, until its folders are empty", () => {
  const { cluster, alter, orders } = clusterWith({ isDefault: false });
  const { topicId } = orders();
  alter(ON);
  cluster.createTopic("plain", 1);
  for (const name of ["orders", "plain"]) cluster.run({ type: "delete-topic", name });
  for (const deletedMs of [5, 9]) cluster.run({ type: "change-archive", deletedMs });
  const { value } = metadataFormat.decodeSnapshot(metadataFormat.encodeSnapshot(cluster.image));
  expect([...value.deletedArchives.values()]).toEqual([{ topicId, name: "orders", sinceMs: 5 }]);
  cluster.run({ type: "change-archive", emptied: topicId });
  expect(cluster.image.deletedArchives.size).toBe(0);
});
