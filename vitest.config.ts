import { readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join, relative } from "node:path";
import { defineConfig } from "vitest/config";
import { BaseSequencer, parseCLI, type TestSpecification } from "vitest/node";
import { DEADLINES } from "./packages/formats/base/src/testing/deadlines.ts";
import { testSeed } from "./packages/formats/base/src/testing/test-seed.ts";
import { readCosts } from "./scripts/tests/costs.mjs";
import {
  BUNDLED_MODULES,
  COMPILED_MODULES,
  COMPILED_PATH,
  SOURCE_MODULES,
} from "./scripts/tests/modules.ts";
import {
  isSimulation,
  isStaticCheck,
  LONG_TESTS,
  testFiles,
  tierOf,
} from "./scripts/tests/tiers.mjs";

const WORKER_PRELOAD = join(import.meta.dirname, "test/kit/setup/worker-preload.cjs");

/**
 * The files that the command line names, if it names nothing else. Vitest compares every folder of
 * the repository with every file of a project, which takes about a second.
 */
function namedOrAll(all: string[]): string[] {
  const { filter } = parseCLI(["vitest", ...process.argv.slice(2)], { allowUnknownOptions: true });
  return filter.length > 0 && filter.every((word) => all.includes(word)) ? filter : all;
}

/** The test commands name their tier. Without one, vitest can run any file. */
const tier = process.env["TEST_TIER"] ?? "";
const files = namedOrAll(testFiles())
  .filter((path) => tier === "" || tierOf(path) === tier)
  .filter((path) => process.env["TEST_STATIC"] !== "false" || !isStaticCheck(path));
const isUnit = (path: string): boolean => /^(?:packages|bench)\//.test(path);

/**
 * How a file is run. Quick unit tests share a process, and so do the tests that only compute,
 * unless they replace functions or timers. A file that mocks or reloads modules needs the source.
 * The rest take the bundle, unless they read stack traces, in which the bundle names no module, or
 * measure their own memory, which depends on how the code was loaded.
 */
function projectOf(path: string): "packages" | "computing" | "bundled" | "isolated" | "mocked" {
  const text = readFileSync(path, "utf8");
  if (isUnit(path) && /\bvi\s*\.(?:mock|resetModules)\(/.test(text)) return "mocked";
  if (/\bvi\s*\.(?:mock|spyOn|stub|useFake)/.test(text)) return "isolated";
  if (isSimulation(path) || isStaticCheck(path)) return "computing";
  if (isUnit(path) && tierOf(path) === "quick") return "packages";
  return /\.stack\b|memoryUsage|heldMiB|WeakRef/.test(text) ? "isolated" : "bundled";
}

const projectByFile = new Map(files.map((path) => [path, projectOf(path)]));
const filesOf = (name: string): string[] =>
  files.filter((path) => projectByFile.get(path) === name);

/** What a test of `LONG_TESTS` counts beyond its CPU time, because it also waits. */
const LONG_SECONDS = 60;
const costs = readCosts();
const costOf = ({ moduleId }: TestSpecification): number =>
  costs[relative(import.meta.dirname, moduleId).replaceAll("\\", "/")] ?? 0;

/** Starts the cheap tests first, so that a failure shows early. */
class CheapFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    return (await super.sort(files)).toSorted((a, b) => costOf(a) - costOf(b));
  }
}

/** Starts the long and the expensive tests first, so that none runs alone at the end of a tier. */
class LongFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = (file: TestSpecification): number => {
      // A shared process ends when the next file belongs to another project.
      if (file.project.name === "packages") return 0;
      const isLong = LONG_TESTS.some((end) => file.moduleId.endsWith(`${end}.test.ts`));
      return costOf(file) + (isLong ? LONG_SECONDS : 0);
    };
    return (await super.sort(files)).toSorted((a, b) => rank(b) - rank(a));
  }
}

/** These files run first, so that they take no processor time from real brokers. */
const inSharedProcess = {
  sequence: { groupOrder: 0 },
  // Loading the modules again for each file costs more than most of these tests.
  isolate: false,
  // Vitest would leave one core free, and the client's tests wait for real timers.
  maxWorkers: availableParallelism() + 1,
};

const withProcesses = {
  sequence: { groupOrder: 1 },
  // In a shared process, the clients, timers and memory of earlier files would pile up.
  isolate: true,
  setupFiles: ["test/kit/setup/ports.ts"],
  // These tests wait for up to half of their time.
  maxWorkers: availableParallelism() * 2,
};

/** The test commands have just built, and pass `--mode compiled`. */
function projects(mode: string) {
  const modules = mode === "compiled" ? COMPILED_MODULES : SOURCE_MODULES;
  const bundled = mode === "compiled" ? BUNDLED_MODULES : SOURCE_MODULES;
  const saving = mode === "compiled" ? ["test/kit/setup/compiled-code.ts"] : [];
  const withBundle = { ...withProcesses, setupFiles: [...withProcesses.setupFiles, ...saving] };
  return [
    {
      ...modules,
      test: { ...inSharedProcess, name: "computing", include: filesOf("computing") },
    },
    { ...modules, test: { ...inSharedProcess, name: "packages", include: filesOf("packages") } },
    { ...bundled, test: { ...withBundle, name: "bundled", include: filesOf("bundled") } },
    { ...modules, test: { ...withProcesses, name: "isolated", include: filesOf("isolated") } },
    { ...SOURCE_MODULES, test: { ...withProcesses, name: "mocked", include: filesOf("mocked") } },
  ].map((project) => ({ ...project, extends: true as const }));
}

export default defineConfig(({ mode }) => ({
  test: {
    pool: "forks",
    setupFiles: [
      "test/kit/setup/steps.ts",
      "test/kit/setup/cpu-time.ts",
      "test/kit/setup/seed.ts",
      "test/kit/setup/broker-logs.ts",
      "test/kit/setup/buffer-pools.ts",
      "test/kit/setup/first-contact.ts",
    ],
    // Reading the seed here reports a bad value once, instead of once for each test file.
    env: { TEST_SEED: String(testSeed()) },
    // Runs from source may measure coverage, which V8 cannot do for cached code.
    execArgv: mode === "compiled" ? ["--require", WORKER_PRELOAD] : [],
    server: { deps: { external: [COMPILED_PATH] } },
    sequence: { sequencer: tier === "" ? CheapFirst : LongFirst },
    // By default the start of a test erases the calls of all mocks, also of a concurrent test's.
    clearMocks: false,
    testTimeout: DEADLINES.testMs,
    hookTimeout: DEADLINES.testMs,
    expect: { poll: { timeout: DEADLINES.waitMs } },
    coverage: {
      reporter: ["text-summary", "html"],
      reportOnFailure: true,
      include: ["packages/**/src/**/*.ts"],
      exclude: ["packages/**/src/{testing,gen}/**", "**/node_modules/**"],
    },
    projects: projects(mode),
  },
}));
