import { BackupWriter, Bucket } from "@stratalog/archive";
import { randomUuid, silentLogger, type TopicId } from "@stratalog/base";
import { ManualTime, settle, testRandom } from "@stratalog/base/testing";
import { type MetadataImage, recordsOf } from "@stratalog/metadata";
import { modelOf } from "@stratalog/metadata/testing";
import { MemoryObjectStore } from "@stratalog/object-store";
import { expect, test, vi } from "vitest";
import { OtherClusters } from "./other-clusters.ts";

/** The clusters of a store, each with those that it was restored from. */
const ORIGINS: Record<string, readonly string[]> = {
  original: [],
  rehearsal: ["original"],
  restored: ["original"],
  recovered: ["restored", "original"],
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

async function setUp(clusterId: string, ignoredClusters: readonly string[] = []) {
  const [store, time, warn] = [new MemoryObjectStore(), new ManualTime(), vi.fn<() => void>()];
  const logger = { ...silentLogger, warn };
  const machine = { store, clock: time, timers: time, random: testRandom, logger };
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
  const others = new OtherClusters({ ...machine, clusterId, ignoredClusters });
  const reportedAfter = async (waitMs: number) => {
    time.advance(waitMs);
    others.step(imageOf(clusterId));
    await settle();
    return others.warnings.map((text) => /another cluster, (\w+)/.exec(text)?.[1]);
  };
  return { store, warn, reportedAfter };
}

function namesOf(store: MemoryObjectStore, id: string): readonly string[] {
  return [...store.objects.keys()].filter((name) => name.startsWith(`${id}/backup/`));
}

test.each(["original", "rehearsal", "recovered"])(
  "the %s cluster reports neither its relatives nor a cluster without topics",
  async (id) => {
    const { reportedAfter } = await setUp(id);
    expect(await reportedAfter(0)).toEqual([]);
  },
);

test("a new cluster reports each other one, until that is ignored or removed", async () => {
  const { store, warn, reportedAfter } = await setUp("empty", ["rehearsal", "recovered"]);
  expect(await reportedAfter(0)).toEqual(["original", "restored"]);
  for (const name of namesOf(store, "restored")) store.objects.delete(name);
  expect(await reportedAfter(15_000)).toEqual(["original"]);
  expect(await reportedAfter(3_600_000)).toEqual(["original"]);
  expect(warn).toHaveBeenCalledTimes(2);
});

test("a damaged backup is reported, even if the first search fails", async () => {
  const { store, reportedAfter } = await setUp("original");
  for (const name of namesOf(store, "empty")) await store.put(name, [new Uint8Array(20)]);
  vi.spyOn(store, "get").mockRejectedValueOnce(new Error("the store is down"));
  expect(await reportedAfter(0)).toEqual([]);
  expect(await reportedAfter(1_000)).toEqual(["empty"]);
});
