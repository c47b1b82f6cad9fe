import { BackupWriter, Bucket } from "@stratalog/archive";
import { randomUuid, silentLogger, type TopicId } from "@stratalog/base";
import { ManualTime, settle, testRandom } from "@stratalog/base/testing";
import { type MetadataImage, recordsOf } from "@stratalog/metadata";
import { modelOf } from "@stratalog/metadata/testing";
import { MemoryObjectStore } from "@stratalog/object-store";
import { expect, test, vi } from "vitest";
import { BackupSearch } from "./backup-search.ts";

/** The clusters of a store, each with those that it was restored from. */
const ORIGINS: Record<string, readonly string[]> = {
  original: [],
  rehearsal: ["original"],
  restored: ["original"],
  empty: [],
};

function imageOf(id: string): MetadataImage {
  const model = modelOf(1);
  const topicId = randomUuid(model.random) as TopicId;
  if (id !== "empty")
    model.run({ type: "create-topic", topicId, name: "orders", partitionCount: 1, config: {} });
  const earlier = ORIGINS[id]!.map((clusterId) => ({ clusterId, isTakenOver: false }));
  return { ...model.image, archive: { isConfigured: true, isDefault: false, earlier } };
}

async function setUp(ignoredClusters: readonly string[]) {
  const [store, time] = [new MemoryObjectStore(), new ManualTime()];
  const machine = { store, clock: time, timers: time, random: testRandom, logger: silentLogger };
  for (const id of Object.keys(ORIGINS)) {
    const bucket = new Bucket({
      ...machine,
      clusterId: id,
      cacheBytes: 1,
      takenOverIds: () => [],
    });
    await bucket.claim();
    const contentOf = () => ({ records: recordsOf(imageOf(id)) });
    new BackupWriter(bucket, "metadata", 1).step(
      { term: 1, state: id, confirm: () => Promise.resolve(), contentOf },
      0,
    );
    await settle();
  }
  const search = new BackupSearch({ ...machine, ignoredClusters });
  const obstacleAfter = async (waitMs: number) => {
    time.advance(waitMs);
    search.obstacle();
    await settle();
    return search.obstacle();
  };
  return { store, obstacleAfter };
}

function namesOf(store: MemoryObjectStore, id: string): readonly string[] {
  return [...store.objects.keys()].filter((name) => name.startsWith(`${id}/backup/`));
}

test("the search names each cluster with topics, until that is ignored or removed", async () => {
  const { store, obstacleAfter } = await setUp(["rehearsal"]);
  expect(await obstacleAfter(0)).toMatch(/ignored\.clusters=original,restored$/);
  for (const name of namesOf(store, "restored")) store.objects.delete(name);
  expect(await obstacleAfter(5_000)).toContain("another cluster (original)");
  for (const name of namesOf(store, "original")) store.objects.delete(name);
  expect(await obstacleAfter(5_000)).toBeUndefined();
});

test("a damaged backup counts, and so does a search that fails", async () => {
  const { store, obstacleAfter } = await setUp(["original", "rehearsal", "restored"]);
  for (const name of namesOf(store, "empty")) await store.put(name, [new Uint8Array(20)]);
  vi.spyOn(store, "get").mockRejectedValueOnce(new Error("the store is down"));
  expect(await obstacleAfter(0)).toContain("the store is down");
  expect(await obstacleAfter(1_000)).toContain("another cluster (empty)");
});
