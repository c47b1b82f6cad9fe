import { expect, test } from "vitest";
import { FOUND_SEEDS } from "./found-seeds.ts";
import { runSeeded } from "./seeded-run.ts";

// A process has one TEST_SEED, so each of these starts a vitest of its own.
test.for(FOUND_SEEDS)("seed $seed passes in $path", async (found, { signal }) => {
  const { seed, path, test: testName } = found;
  const outcome = await runSeeded({ seed, files: [path], testName, workerCount: 1, signal });
  expect(outcome.findings).toEqual([]);
  expect(outcome.passedCount, `${path} has no test named "${testName}"`).toBeGreaterThan(0);
});

test("a found seed reaches the test that it names, and no other test runs", async ({ signal }) => {
  const outcome = await runSeeded({
    seed: 77,
    files: ["packages/server/services/src/groups/expression-reach.test.ts"],
    testName: "beyond its reach (seed 77)",
    workerCount: 1,
    signal,
  });
  expect(outcome).toEqual({ fileCount: 1, passedCount: 1, findings: [], interrupted: [] });
});
