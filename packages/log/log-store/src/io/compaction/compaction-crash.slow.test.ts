import { expect, test } from "vitest";
import { crashCompactionEverywhere } from "../../testing/compaction-crash-run.ts";

test("a crash at any point of compaction leaves the view of the full log (seed 5)", async () => {
  const density = { killEvery: 1_000, failedSyncEvery: 1_000, nestedEvery: 20 };
  const { failures, counts } = await crashCompactionEverywhere({ seed: 5, steps: 32, density });
  expect(failures).toEqual([]);
  expect(Object.keys(counts)).toEqual(
    expect.arrayContaining(["tombstone removals", "aborts", "removals of ends"]),
  );
});

test("nor does a crash lose anything while segments are compressed, or then compacted (seed 1)", async () => {
  const density = { killEvery: 8, failedSyncEvery: 20, nestedEvery: 40 };
  const run = { seed: 1, steps: 32, density, isCompressed: true };
  const { failures, counts } = await crashCompactionEverywhere(run);
  expect(failures).toEqual([]);
  expect(Object.keys(counts)).toEqual(expect.arrayContaining(["compressions", "rounds"]));
});

test("nor while a segment is split at the log start (seed 2)", async () => {
  const density = { killEvery: 8, failedSyncEvery: 20, nestedEvery: 40 };
  const run = { seed: 2, steps: 16, density, isSplit: true };
  const { failures, counts } = await crashCompactionEverywhere(run);
  expect(failures).toEqual([]);
  expect(Object.keys(counts)).toContain("splits");
});
