import { readdirSync, readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { defaultExclude, defineConfig } from "vitest/config";
import { BaseSequencer, type TestSpecification } from "vitest/node";

/**
 * Tests run from source: the `@stratalog/source` export condition points at `src`, so no build is
 * needed. Node gets this list too, so `import` or `module` in it would mislead every `require`.
 */
const conditions = ["@stratalog/source", "node"];

/** Tests that replace functions, timers or modules, which other files in the same process could see. */
const replacing = readdirSync("packages")
  .flatMap((name) =>
    readdirSync(`packages/${name}/src`, { recursive: true, encoding: "utf8" }).map(
      (path) => `packages/${name}/src/${path}`,
    ),
  )
  .filter((path) => path.endsWith(".test.ts"))
  .filter((path) => /\bvi\s*\.(?:spyOn|mock|stub|useFake)/.test(readFileSync(path, "utf8")));

/** Tests that measure the memory of their own process. */
const measuring = ["test/catalogue/*.test.ts", "test/integration/client-memory.test.ts"];

/** Tests of half a minute and more. */
const LONG =
  /\/(?:other-clients|tools|moving-groups|node-clients|own-project|rolling-upgrade|joining|full-disk|readme|dev|object-store\/contract)\.test\.ts$/;

/** Starts the long tests first, so that none of them runs alone at the end. */
class LongFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification): number => (LONG.test(moduleId) ? 0 : 1);
    return (await super.sort(files)).toSorted((a, b) => rank(a) - rank(b));
  }
}

const withProcesses = {
  sequence: { groupOrder: 1 },
  // These tests wait for up to half of their time.
  maxWorkers: availableParallelism() * 2,
  // Bounds and no claims: real processes on a busy machine take many times as long.
  testTimeout: 300_000,
  hookTimeout: 300_000,
  expect: { poll: { timeout: 60_000 } },
};

export default defineConfig({
  resolve: { conditions },
  ssr: { resolve: { conditions } },
  test: {
    pool: "forks",
    // Files share a process: loading the modules again for each costs more than most tests.
    isolate: false,
    sequence: { sequencer: LongFirst },
    testTimeout: 30_000,
    hookTimeout: 30_000,
    // The default of one second is less than a pause of a busy machine.
    expect: { poll: { timeout: 20_000 } },
    projects: [
      {
        extends: true,
        test: {
          name: "packages",
          include: ["packages/*/src/**/*.test.ts", "bench/report/*.test.ts"],
          exclude: replacing,
          sequence: { groupOrder: 0 },
          // Vitest would leave one core free, and the client's tests wait for real timers.
          maxWorkers: availableParallelism() + 1,
        },
      },
      {
        extends: true,
        test: {
          ...withProcesses,
          name: "system",
          include: ["test/**/*.test.ts", "lab/**/*.test.ts", "examples/**/*.test.ts"],
          exclude: [...measuring, ...defaultExclude],
        },
      },
      {
        extends: true,
        test: {
          ...withProcesses,
          name: "isolated",
          include: [...replacing, ...measuring],
          isolate: true,
        },
      },
    ],
  },
});
