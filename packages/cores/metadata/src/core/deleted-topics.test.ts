import { brokerId, randomUuid } from "@stratalog/base";
import { expect, it } from "vitest";
import { ModelCluster } from "../testing/model-cluster.ts";
import { PARTITIONS_MAX, PARTITIONS_PER_TOPIC_MAX } from "./commands/create-topic.ts";
import { purgeCommand } from "./commands/purge-topics.ts";
import { DELETED_TOPIC_LIMITS, deletedTopicsNamed, restorableTopics } from "./deleted-topics.ts";
import { topicByName } from "./image.ts";
import { metadataFormat, recordsOf } from "./snapshot.ts";

const DAY_MS = 86_400_000;

class Cluster extends ModelCluster {
  nowMs = 1_700_000_000_000;

  constructor(brokerCount = 1) {
    super(Array(brokerCount).fill(undefined));
  }

  get deleted(): string[] {
    return restorableTopics(this.image)
      .map(({ name }) => name)
      .toSorted();
  }

  create(name: string, config = {}): void {
    this.run({ type: "create-topic", topicId: randomUuid(this.random), name, config });
  }

  /** Creates a topic, and deletes it after its lifetime. */
  churn(name: string, { partitions = 1, lifetimeMs = 100, sizeBytes = 1_000 } = {}): void {
    this.createTopic(name, partitions);
    this.nowMs += lifetimeMs;
    this.run({ type: "delete-topic", name, sizeBytes });
  }
}

it("keeps deleted topics of one name, and their successor, in a snapshot", () => {
  const cluster = new Cluster();
  for (let count = 0; count < 2; count++) cluster.churn("orders");
  cluster.createTopic("orders", 1);
  const { value: loaded } = metadataFormat.decodeSnapshot(
    metadataFormat.encodeSnapshot(cluster.image),
  );
  expect(recordsOf(loaded)).toEqual(recordsOf(cluster.image));
  expect([loaded.topics.size, loaded.deletedTopics.size]).toEqual([1, 2]);
});

it("knows the latest deletion of a name although the clock was set back", () => {
  const cluster = new Cluster();
  cluster.churn("orders", { partitions: 1 });
  cluster.nowMs -= DAY_MS;
  cluster.churn("orders", { partitions: 2 });
  cluster.run({ type: "undelete-topic", name: "orders" });
  expect(topicByName(cluster.image, "orders")?.partitions).toHaveLength(2);
});

it("keeps a bounded number of minor topics, which push out no other topic", () => {
  const cluster = new Cluster();
  cluster.churn("old", { lifetimeMs: DAY_MS, sizeBytes: 0 });
  cluster.churn("large", { lifetimeMs: 1, sizeBytes: DELETED_TOPIC_LIMITS.minorSizeBytes });
  cluster.churn("young-store", { lifetimeMs: 60_000 });
  for (let count = 0; count < 500; count++) cluster.churn(`test-${count}`);
  expect(cluster.deleted).toHaveLength(DELETED_TOPIC_LIMITS.minorPartitions + 3);
  expect(cluster.deleted).toEqual(
    expect.arrayContaining(["old", "large", "young-store", "test-499"]),
  );
});

it("makes room at the partition limit, with small and short-lived topics first", () => {
  const cluster = new Cluster();
  const partitions = PARTITIONS_PER_TOPIC_MAX;
  cluster.churn("store", { partitions, lifetimeMs: 30 * DAY_MS });
  cluster.churn("trial", { partitions, lifetimeMs: DAY_MS });
  const count = PARTITIONS_MAX / partitions;
  for (let at = 2; at < count; at++) cluster.createTopic(`topic-${at}`, partitions);
  expect(cluster.deleted).toEqual(["store", "trial"]);
  cluster.createTopic("one-more", 1);
  expect(cluster.deleted).toEqual(["store"]);
  cluster.run({ type: "add-partitions", name: "one-more", partitionCount: partitions });
  cluster.createTopic("last", partitions);
  expect(cluster.deleted).toEqual([]);
});

it("spares a topic that was restored and deleted again since a purge was decided", () => {
  const cluster = new Cluster();
  cluster.churn("orders");
  const purge = purgeCommand(deletedTopicsNamed(cluster.image, "orders"), "expired");
  cluster.run({ type: "undelete-topic", name: "orders" });
  cluster.nowMs += DAY_MS;
  cluster.run({ type: "delete-topic", name: "orders" });
  cluster.run(purge);
  expect(cluster.deleted).toEqual(["orders"]);
});

it("refuses every deletion of a protected topic", () => {
  const cluster = new Cluster();
  cluster.create("bank", { "deletion.protection": "true" });
  for (const isFinal of [false, true]) {
    const deletion = { type: "delete-topic", name: "bank", isFinal } as const;
    expect(() => cluster.run(deletion)).toThrow("it cannot be deleted");
  }
});

it("keeps no snapshots that a later erasure of their events would miss", () => {
  const cluster = new Cluster();
  cluster.create("people", { "index.keys": "true", "erasure.ms": String(7 * DAY_MS) });
  cluster.create("orders", { "index.keys": "true" });
  for (const owner of ["people", "orders"]) {
    cluster.create(`${owner}-snapshots`, { "snapshots.of": owner });
    cluster.run({ type: "delete-topic", name: owner });
    cluster.run({ type: "delete-topic", name: `${owner}-snapshots` });
  }
  expect(cluster.deleted).toEqual(["orders", "orders-snapshots", "people"]);
});

it.each(["orders", "renamed"])(
  "purges deleted snapshots when their event topic gets erasure under the name %s",
  (name) => {
    const cluster = new Cluster();
    for (const owner of ["orders", "other"]) {
      cluster.create(owner, { "index.keys": "true" });
      cluster.create(`${owner}-snapshots`, { "snapshots.of": owner });
      cluster.run({ type: "delete-topic", name: `${owner}-snapshots` });
    }
    cluster.run({ type: "delete-topic", name: "orders" });
    cluster.run({ type: "undelete-topic", name: "orders", newName: name });
    expect(cluster.deleted).toEqual(["orders-snapshots", "other-snapshots"]);
    const set = { "erasure.ms": String(7 * DAY_MS) };
    cluster.run({ type: "alter-topic-config", name, set, reset: [] });
    expect(cluster.deleted).toEqual(["other-snapshots"]);
  },
);

it("purges deleted snapshots when a topic with erasure takes the name of their event topic", () => {
  const cluster = new Cluster();
  cluster.create("states", { "snapshots.of": "people" });
  cluster.run({ type: "delete-topic", name: "states" });
  cluster.create("people", { "index.keys": "true", "erasure.ms": String(7 * DAY_MS) });
  expect(cluster.deleted).toEqual([]);
});

it("lets a cluster shrink below the replication factor of a deleted topic", () => {
  const cluster = new Cluster(3);
  cluster.churn("orders");
  cluster.run({ type: "decommission-brokers", brokerIds: [brokerId(3)], isLeaving: true });
  expect(restorableTopics(cluster.image)).toMatchObject([{ replicationFactor: 2 }]);
});
