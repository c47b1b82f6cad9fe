import { MemoryKeyValueStore } from "@stratalog/base/testing";
import { expect, test } from "vitest";
import { ArchiveHarness } from "../testing/archive-harness.ts";

test("an archive is turned off and on while a window of ids needs some records", async () => {
  const harness = await ArchiveHarness.open({ archiveLimits: { resweepMs: 2_000 } });
  harness.firstNeededOffset = 4;
  harness.append(8);
  await harness.run(12);
  harness.update({ isOn: false, generation: 1 });
  harness.append(2);
  await harness.run(2);
  await harness.time.advanceAsync(100_000);
  expect(harness.status.isOverdue).toBe(false);

  harness.update({ isOn: true });
  await harness.run(17);
  expect(harness.part.state).toMatchObject({ turn: 1, startOffset: 4, endOffset: 10 });
  expect(harness.status).toMatchObject({ isOverdue: false, trouble: undefined });
  expect(harness.ranges()).toEqual([]);
  harness.firstNeededOffset = undefined;
  harness.partition.replica.forgetBelow(8);
  expect(await harness.replay(4)).toEqual([4, 5, 6, 7, 8, 9]);
});

test("a topic that got a key index while its archive was off keeps its records on disk", async () => {
  const harness = await ArchiveHarness.open();
  harness.firstNeededOffset = 4;
  harness.append(8);
  await harness.run(12);
  harness.update({ generation: 1, keepsLocalCopy: true });
  await harness.run(3);
  harness.firstNeededOffset = undefined;
  harness.isDiskShort = true;
  harness.append(8);
  await harness.run(20);
  expect(harness.part.state).toMatchObject({ turn: 1, isWhole: true, endOffset: 16 });
  expect(harness.status.localStartOffset).toBe(8);
});

test("a renewed archive deletes its old objects under an earlier cluster id too", async () => {
  const snapshots = { store: new MemoryKeyValueStore(), key: "partition/1" };
  const first = await ArchiveHarness.open({ snapshots });
  first.append(8);
  await first.run(12);
  await first.partition.replica.close();
  const takenOver: string[] = [];
  const { objects, time, partition } = first;
  const same = { objects, time, snapshots, log: partition.log };
  const archiveLimits = { resweepMs: 2_000 };
  const harness = await ArchiveHarness.open({
    ...same,
    clusterId: "new",
    takenOver,
    archiveLimits,
  });
  harness.firstNeededOffset = 4;
  harness.update({ generation: 1 });
  await harness.run(6);
  expect(harness.ranges("cluster")).toEqual(["0-4", "4-8"]);
  takenOver.push("cluster");
  await harness.run(4);
  expect(harness.ranges("cluster")).toEqual([]);
});
