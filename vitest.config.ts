import { readdirSync, readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { defaultExclude, defineConfig } from "vitest/config";
import { BaseSequencer, type TestSpecification } from "vitest/node";
import { COMPILED_MODULES, COMPILED_PATH, SOURCE_MODULES } from "./scripts/test-modules.ts";

/** The unit tests whose text matches. */
function unitTestsWith(pattern: RegExp): string[] {
  return readdirSync("packages")
    .flatMap((name) =>
      readdirSync(`packages/${name}/src`, { recursive: true, encoding: "utf8" }).map(
        (path) => `packages/${name}/src/${path}`,
      ),
    )
    .filter((path) => path.endsWith(".test.ts") && pattern.test(readFileSync(path, "utf8")));
}

/** Tests that replace functions or timers, which other files in the same process could see. */
const replacing = unitTestsWith(/\bvi\s*\.(?:spyOn|stub|useFake)/);

/** Tests that replace modules, which takes a process of their own and the source. */
const mocking = unitTestsWith(/\bvi\s*\.mock\(/);

/** Tests that measure the memory of their own process. */
const measuring = ["test/catalogue/*.test.ts", "test/integration/client-memory.test.ts"];

/** Tests of half a minute and more. */
const LONG =
  /\/(?:other-clients|tools|moving-groups|node-clients|own-project|rolling-upgrade|released-programs|joining|full-disk|readme|dev|object-store\/contract)\.test\.ts$/;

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

/** `npm test` has just built, and passes `--mode compiled`. */
function projects(mode: string) {
  const modules = mode === "compiled" ? COMPILED_MODULES : SOURCE_MODULES;
  return [
    {
      ...modules,
      test: {
        name: "packages",
        include: ["packages/*/src/**/*.test.ts", "bench/report/*.test.ts"],
        exclude: [...replacing, ...mocking],
        sequence: { groupOrder: 0 },
        // Vitest would leave one core free, and the client's tests wait for real timers.
        maxWorkers: availableParallelism() + 1,
      },
    },
    {
      ...modules,
      test: {
        ...withProcesses,
        name: "system",
        include: ["test/**/*.test.ts", "lab/**/*.test.ts", "examples/**/*.test.ts"],
        exclude: [...measuring, ...defaultExclude],
      },
    },
    {
      ...modules,
      test: {
        ...withProcesses,
        name: "isolated",
        include: [...replacing, ...measuring],
        exclude: mocking,
        isolate: true,
      },
    },
    {
      ...SOURCE_MODULES,
      test: { ...withProcesses, name: "mocked", include: mocking, isolate: true },
    },
  ].map((project) => ({ ...project, extends: true as const }));
}

export default defineConfig(({ mode }) => ({
  test: {
    pool: "forks",
    // Inlining costs V8 more than a test gains by it. Runs from source may use threads, which
    // refuse the flag.
    execArgv: mode === "compiled" ? ["--no-turbo-inlining"] : [],
    server: { deps: { external: [COMPILED_PATH] } },
    // Files share a process: loading the modules again for each costs more than most tests.
    isolate: false,
    sequence: { sequencer: LongFirst },
    testTimeout: 30_000,
    hookTimeout: 30_000,
    // The default of one second is less than a pause of a busy machine.
    expect: { poll: { timeout: 20_000 } },
    projects: projects(mode),
  },
}));
