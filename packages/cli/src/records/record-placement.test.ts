import { expect, it } from "vitest";
import { RecordPlacement, type PlacementOptions } from "./record-placement.ts";

/** Places one key's records from these partitions of "old" in a topic of three, as from a pipe. */
async function place(
  partitions: readonly number[],
  options: PlacementOptions = {},
  oldCount?: number,
) {
  const notes: string[] = [];
  const placement = new RecordPlacement("new", options, {
    partitionCount: async () => 3,
    otherPartitionCount: async () => oldCount,
    highestInInput: async () => undefined,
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
