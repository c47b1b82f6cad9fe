import { expect, test } from "vitest";
import { runRollback, STORIES, storyOf } from "./rollback-run.ts";

// `npm run lab -- rolled-back-disks` runs many more seeds.
test.each(STORIES.map((_, seed) => [storyOf(seed), seed] as const))(
  "a disk goes back in time: %s (seed %i)",
  async (_, seed) => {
    await expect(runRollback(seed)).resolves.toBeTypeOf("string");
  },
);
