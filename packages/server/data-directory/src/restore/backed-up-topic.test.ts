import { namedBackup, sealJson, seriesPrefix } from "@stratalog/archive/testing";
import { emptyImage, recordsOf, replayMetadata } from "@stratalog/metadata";
import { MemoryObjectStore } from "@stratalog/object-store";
import { expect, test, vi } from "vitest";
import { backedUpTopic } from "./backed-up-topic.ts";

const [CLUSTER, FIRST, SECOND] = [1, 2, 3].map(
  (digit) => `00000000-0000-4000-8000-00000000000${digit}`,
);
const BACKUP_COUNT = 1_000;
const ARCHIVED = { "remote.storage.enable": "true" };
const PREFIX = seriesPrefix(CLUSTER, "metadata");

const partitionOf = (partition, group) => {
  return { partition, group, replicas: [{ brokerId: 1, replicaEpoch: 1 }] };
};
const created = (topicId, group) => {
  const topic = { topicId, name: "orders", kind: "clients", replicationFactor: 1 };
  const partitions = [partitionOf(0, group)];
  return [{ type: "topic-created", ...topic, config: ARCHIVED, partitions }];
};
const deleted = (topicId) => [
  { type: "topic-deleted", topicId },
  { type: "deleted-archive-noted", deleted: { topicId, name: "orders" } },
];
const backupName = (second) =>
  namedBackup(PREFIX, { number: second, term: 1, takenMs: second * 1_000 }).name;
const time = (ms) => new Date(ms).toISOString();

/** A store with one backup for each second. `changes` has the metadata's records by second. */
function storeOf(changes) {
  const store = new MemoryObjectStore();
  let image = [
    { type: "feature-level-raised", level: 8 },
    { type: "cluster-formed", clusterId: CLUSTER, voters: [1] },
  ].reduce(replayMetadata, emptyImage());
  for (let second = 1; second <= BACKUP_COUNT; second++) {
    image = (changes[second] ?? []).reduce(replayMetadata, image);
    store.objects.set(backupName(second), sealJson({ records: recordsOf(image) }));
  }
  const find = (second) =>
    backedUpTopic(store, { name: "orders", clusterId: CLUSTER, metadataAtMs: second * 1_000 });
  return { store, find, get: vi.spyOn(store, "get") };
}

test("a topic that still exists takes three downloads", async () => {
  const { find, get } = storeOf({ 1: created(FIRST, 1) });
  expect(await find(500)).toMatchObject({ lifetimes: [`from ${time(1_000)} to now`] });
  expect(get).toHaveBeenCalledTimes(3);
});

test("a deleted topic gets the partitions and the erasure of its very last backup", async () => {
  const config = { ...ARCHIVED, "erasure.ms": "1000" };
  const { find, get } = storeOf({
    1: created(FIRST, 1),
    776: [
      { type: "partitions-added", topicId: FIRST, partitions: [partitionOf(1, 2)] },
      { type: "topic-config-changed", topicId: FIRST, config },
    ],
    777: deleted(FIRST),
  });
  expect(await find(5)).toMatchObject({
    topic: { config, partitions: [{}, {}] },
    metadataAtMs: 776_000,
  });
  expect(get.mock.calls.length).toBeLessThanOrEqual(13);
});

test("a topic that was in a single backup is found, and named beside its successor", async () => {
  const changes = { 300: created(FIRST, 1), 301: deleted(FIRST), 900: created(SECOND, 2) };
  const { find, get } = storeOf(changes);
  const lifetimes = [`from ${time(300_000)} to ${time(300_999)}`, `from ${time(900_000)} to now`];
  expect(await find(950)).toMatchObject({ topic: { topicId: SECOND }, lifetimes });
  expect(get.mock.calls.length).toBeLessThanOrEqual(33);
  await expect(find(500)).rejects.toThrow(`Give --at a time ${lifetimes.join(", or ")}`);
  expect(await find(300)).toMatchObject({ topic: { topicId: FIRST } });
});

test("damaged backups at both ends and beside a change are passed over", async () => {
  const { store, find } = storeOf({ 1: created(FIRST, 1), 501: deleted(FIRST) });
  for (const second of [1, 499, 500, 501, 1_000])
    store.objects.set(backupName(second), new Uint8Array(20));
  expect(await find(500)).toMatchObject({
    metadataAtMs: 498_000,
    lifetimes: [`from ${time(2_000)} to ${time(501_999)}`],
    damagedBackups: [backupName(500), backupName(499)],
  });
});
