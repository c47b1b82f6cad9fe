// Which test files there are, and which command runs each.
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path/posix";
import { root } from "../tools.mjs";

const TEST_FOLDERS = ["packages", "bench", "test", "lab", "examples"];
const NOT_SOURCE = new Set(["node_modules", "dist", "lib", "target"]);

/**
 * Tests of the repository's own files, each with the changes after which `npm run check` runs it:
 * beginnings of paths, or a pattern.
 */
export const STATIC_CHECKS = {
  "test/repository/tidy/": [/^/],
  "test/repository/docs/commands.test.ts": [/\.md$/, "package.json"],
  "test/repository/docs/examples.test.ts": [
    /\.md$/,
    "examples/",
    "test/repository/docs/given/",
    "packages/client/",
  ],
  "test/repository/docs/generated-pages.test.ts": [
    "docs/reference/",
    "scripts/docs/",
    "packages/formats/base/",
    "packages/broker/",
    "packages/cli/",
    "packages/client/",
    "packages/testing/",
  ],
  "test/limits/page.test.ts": ["docs/reference/", "test/limits/", "packages/broker/"],
  "lab/mutants/planted.test.ts": ["packages/", "lab/mutants/"],
  "lab/subjects.test.ts": ["lab/"],
};
const QUICK = [
  "packages/",
  "bench/",
  "test/smoke/",
  "test/repository/packaging/older-node.test.ts",
  "test/operations/metrics/metrics.test.ts",
  "test/features/archive/tiered-option.test.ts",
  "test/features/produce/class-records.test.ts",
  "test/features/produce/message-ids.test.ts",
  "test/features/produce/misplaced-words.test.ts",
  "test/features/replay/destroyed-node-streams.test.ts",
  "test/features/streams/readable-streams.test.ts",
];

/** Long tests that only compute: they neither open ports nor wait for real time. */
const SIMULATIONS = [
  "test/simulated/",
  "test/smoke/simulations.",
  "test/kit/simulation/",
  "lab/raft-sim/",
  "lab/explore/found-seeds.",
];
/** The slow tests in these folders are simulations too, and so are all slow property tests. */
const SIMULATING_FOLDERS = [
  "packages/tools/simulator/",
  "packages/log/log-store/",
  "packages/cores/groups/src/testing/",
  "packages/server/coordinators/",
  "packages/log/partition/",
  "packages/server/replicas/",
];

/** How the paths of tests end that take half a minute or more, without ".test.ts". */
export const LONG_TESTS = [
  "/other-clients",
  "/tools",
  "/moving-groups",
  "/node-clients",
  "/own-project",
  "/rolling-upgrade",
  "/released-programs",
  "/joining",
  "/full-disk",
  "/readme",
  "/dev",
  "/object-store/contract",
  "/simulations",
  "/failed-seeds",
  "/found-seeds",
  "/fuzz",
  "/inspect-beside-container.slow",
  "/balancer",
  "/redeploy",
  "/soak",
  "/smoke/cluster",
  "/adding-brokers",
  "/turning-on-tls",
  "-simulation.slow",
  "-faults",
  "crash.slow",
  "-simulation",
];

/** @param {string} path */
export function isStaticCheck(path) {
  return isIn(path, Object.keys(STATIC_CHECKS));
}

/** @param {string} path */
export function isSimulation(path) {
  if (isIn(path, SIMULATIONS) || path.endsWith(".property.slow.test.ts")) return true;
  return path.endsWith(".slow.test.ts") && isIn(path, SIMULATING_FOLDERS);
}

/**
 * @param {string} path
 * @param {string[]} starts folders, or other beginnings of paths
 */
export function isIn(path, starts) {
  return starts.some((start) => path.startsWith(start));
}

/**
 * The tier of a test file: "quick" for `npm test`, "system" for `npm run test:system`.
 * @param {string} path relative to the repository
 */
export function tierOf(path) {
  const isQuick = isStaticCheck(path) || isIn(path, QUICK);
  return isQuick && !path.endsWith(".slow.test.ts") ? "quick" : "system";
}

/**
 * Every test file, relative to the repository.
 * @returns {string[]}
 */
export function testFiles(folders = TEST_FOLDERS) {
  return folders.flatMap((folder) =>
    readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
      const path = join(folder, entry.name);
      if (entry.isDirectory()) return NOT_SOURCE.has(entry.name) ? [] : testFiles([path]);
      return path.endsWith(".test.ts") ? [path] : [];
    }),
  );
}

/**
 * The system tests that run more when STRATALOG_REQUIRE names a need: those that ask for it
 * themselves, or in a file that they import.
 * @param {string} need
 */
export function filesThatNeed(need) {
  const reaches = (path, seen) => {
    if (seen.has(path)) return false;
    seen.add(path);
    const { needs, imported } = summaryOf(path);
    return needs.includes(need) || imported.some((other) => reaches(other, seen));
  };
  return testFiles(["test", "lab", "examples"]).filter((path) => reaches(path, new Set()));
}

/** Hundreds of tests import the same files of the kit, so each file is read only once. */
const summaries = new Map();

/** The needs that a file names, and the files that it imports. */
function summaryOf(path) {
  if (!summaries.has(path)) {
    const text = existsSync(join(root, path)) ? readFileSync(join(root, path), "utf8") : "";
    const all = (pattern) => [...text.matchAll(pattern)].map(([, found]) => found);
    summaries.set(path, {
      needs: all(/(?:isRequired\(|need: )"([^"]+)"/g),
      imported: all(/ from "(\.[^"]+\.ts)";/g).map((name) => join(dirname(path), name)),
    });
  }
  return summaries.get(path);
}
