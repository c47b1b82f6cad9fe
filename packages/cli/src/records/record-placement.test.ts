import { partitionOfKey } from "@stratalog/client";
import { expect, it } from "vitest";
import { RecordPlacement, type PlacementOptions } from "./record-placement.ts";

/** Places one key's records from these partitions of "old" in a topic of three, as from a pipe. */
async function place(
  partitions: readonly number[],
  options: PlacementOptions = {},
  oldCount?: number,
  { isKeyBound = false, highestInFile = undefined as number | undefined } = {},
) {
  const notes: string[] = [];
  const placement = new RecordPlacement("new", options, {
    target: async () => ({ partitionCount: 3, isKeyBound }),
    otherPartitionCount: async () => oldCount,
    highestInInput: async () => highestInFile,
    note: (text) => notes.push(text),
  });
  const chosen: (number | undefined)[] = [];
  for (const [index, partition] of partitions.entries()) {
    const record = { key: Buffer.from("k"), value: null, origin: { topic: "old", partition } };
    await placement.prepare(record);
    chosen.push(placement.partitionOf(record, index + 1));
  }
  placement.end();
  return { chosen, notes };
}

it("keeps partitions without a word when the topics are of one size", async () => {
  expect(await place([0, 1], {}, 3)).toEqual({ chosen: [0, 1], notes: [] });
  expect(await place([0, 1, 2])).toEqual({ chosen: [0, 1, 2], notes: [] });
});

it("warns when the input may come from a smaller topic", async () => {
  expect(await place([0, 1])).toEqual({
    chosen: [0, 1],
    notes: [expect.stringContaining("--repartition")],
  });
});

it("refuses to guess where compaction or deduplication needs a key in one partition", async () => {
  const bound = { isKeyBound: true };
  const own = partitionOfKey(Buffer.from("k"), 3);
  const other = (own + 1) % 3;
  await expect(place([own, other], {}, undefined, bound)).rejects.toThrow(
    /^line 2 .*--repartition .*--keep-partitions/,
  );
  const kept = { chosen: [other], notes: [] };
  expect(await place([other], { keepPartitions: true }, undefined, bound)).toEqual(kept);
  expect(await place([other], {}, 3, bound)).toEqual(kept);
  expect(await place([other], {}, undefined, { ...bound, highestInFile: 2 })).toEqual(kept);
});

it("says once that records of missing partitions move", async () => {
  const { chosen, notes } = await place([3, 4]);
  expect(chosen).toEqual([undefined, undefined]);
  expect(notes).toEqual([expect.stringMatching(/^line 1 belongs to partition 3, .* move/)]);
});

it("follows its flags", async () => {
  expect(await place([0, 1], { repartition: true })).toEqual({
    chosen: [undefined, undefined],
    notes: [],
  });
  expect(await place([0, 7], { partition: 2 })).toEqual({ chosen: [2, 2], notes: [] });
  expect(await place([0, 1], { keepPartitions: true }, 2)).toEqual({ chosen: [0, 1], notes: [] });
  await expect(place([0, 3], { keepPartitions: true })).rejects.toThrow(
    "line 2 of the input belongs to partition 3",
  );
});
