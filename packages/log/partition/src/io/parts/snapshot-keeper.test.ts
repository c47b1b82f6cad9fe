import { type KeyValueStore, silentLogger } from "@stratalog/base";
import { expect, it } from "vitest";
import type { PartitionSnapshot } from "../../core/partition-snapshot.ts";
import { SnapshotKeeper } from "./snapshot-keeper.ts";
import { PartStore } from "./part-store.ts";

it("syncs the retry of a snapshot that had to be synced, and no later one", async () => {
  const syncs: boolean[] = [];
  const write: KeyValueStore["write"] = async (_changes, { sync }) => {
    if (syncs.push(sync) === 1) throw new Error("the disk is full");
  };
  const place = { store: { write } as KeyValueStore, key: "snapshot" };
  const keeper = new SnapshotKeeper({
    store: new PartStore(place),
    onStored: () => {},
    everyBytes: 100,
    everyFrames: 100,
    logger: silentLogger,
  });
  const snapshot: PartitionSnapshot = { index: 1, nextOffset: 1, logStartOffset: 0, producers: [] };
  await keeper.save(snapshot, { isSynced: true });
  expect(keeper.isDue).toBe(true);
  await keeper.save(snapshot);
  expect(keeper.isDue).toBe(false);
  await keeper.save(snapshot);
  expect(syncs).toEqual([true, true, false]);
});
