import { expect, test } from "vitest";
import { runRollback, STORIES, storyOf } from "../../kit/simulation/rollback/rollback-run.ts";

// `npm run lab -- rolled-back-disks` runs many more seeds.
// In seed 52 the older disk has a value of which it does not know that it is committed.
// In seed 209 a query about a log is lost while its leader reconnects.
test.each([...STORIES.keys(), 52, 209].map((seed) => [storyOf(seed), seed] as const))(
  "a disk goes back in time: %s (seed %i)",
  async (_, seed) => {
    await expect(runRollback(seed)).resolves.toBeTypeOf("string");
  },
);
