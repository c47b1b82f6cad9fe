import { expect, test } from "vitest";
import { crashCompactionEverywhere } from "../../testing/compaction-crash-run.ts";

test("a crash at any point of compaction leaves the view of the full log (seed 1)", async () => {
  const density = { killEvery: 1_000, failedSyncEvery: 1_000, nestedEvery: 20 };
  const { failures, counts } = await crashCompactionEverywhere({ seed: 1, steps: 32, density });
  expect(failures).toEqual([]);
  expect(counts["tombstone removals"]).toBeGreaterThan(0);
}, 120_000);
