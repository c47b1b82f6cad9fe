// Which tests `npm run check` runs for a change.
import { PACKAGE_SOURCE } from "../packages.mjs";
import { isIn, STATIC_CHECKS } from "./tiers.mjs";

const SDK = "packages/client/src/";

/** A feature's tests are those that make its calls, regardless of their names. */
export const FEATURES = {
  groups: {
    sources: [`${SDK}groups/`, `${SDK}handlers/`, "packages/cores/groups/"],
    calls: /\.consumer[(<]/,
  },
  replays: { sources: [`${SDK}replay/`], calls: /\.replay[(<]/ },
  queues: {
    sources: [`${SDK}queues/`, `${SDK}handlers/`, "packages/features/queues/"],
    calls: /\.queue[(<]/,
  },
  streams: {
    sources: [`${SDK}streams/`, `${SDK}states/`, "packages/features/key-index/"],
    calls: /\.(?:stream|updateStreams|follow)[(<]/,
  },
  views: { sources: [`${SDK}views/`, `${SDK}states/`, `${SDK}level/`], calls: /\.materialize[(<]/ },
  transactions: {
    sources: [`${SDK}transactions/`, "packages/cores/transactions/"],
    calls: /\.(?:transaction|transform)[(<]/,
  },
  projections: { sources: [`${SDK}projections/`, `${SDK}postgres/`], calls: /\.project[(<]/ },
  http: { sources: [`${SDK}http/`], calls: /@stratalog\/client\/fetch/ },
  tracing: { sources: [`${SDK}tracing/`, `${SDK}opentelemetry/`], calls: /telemetry/i },
};

/** The SDK's other folders. Nearly every test uses them, so the SDK's own tests stand for all. */
export const SHARED_SDK_FOLDERS =
  "access admin api connection core fetch grpc ports produce runtime testing"
    .split(" ")
    .map((name) => `${SDK}${name}/`);

/** The folders whose tests use whole clusters through the SDK. */
export const FEATURE_TEST_FOLDERS = [
  "test/features/admin/",
  "test/features/erasure/",
  "test/features/groups/",
  "test/features/http/",
  "test/features/lifecycle/",
  "test/features/produce/",
  "test/features/projections/",
  "test/features/queues/",
  "test/features/replay/",
  "test/features/streams/",
  "test/features/tracing/",
  "test/features/transactions/",
];
/** Tests with broker processes, or with a part that is opt-in, are too slow for the quick loop. */
const SLOW = /\b(?:ProcessCluster|isRequired|canRun)\b/;

/**
 * The changed packages' folders, the changed features, and the tests of these features.
 * @param {string[]} changed paths, relative to the repository
 * @param {{ path: string, text: string }[]} tests
 */
export function selectTests(changed, tests) {
  const folders = [...new Set(changed.flatMap((path) => PACKAGE_SOURCE.exec(path) ?? []))];
  const sources = changed.filter((path) => /(?<!\.test)\.ts$/.test(path));
  const features = Object.keys(FEATURES).filter((name) =>
    sources.some((path) => isIn(path, FEATURES[name].sources)),
  );
  const files = tests
    .filter(({ path, text }) => isIn(path, FEATURE_TEST_FOLDERS) && !SLOW.test(text))
    .filter(({ text }) => features.some((name) => FEATURES[name].calls.test(text)))
    .map(({ path }) => path);
  return { folders, features, files };
}

/** Like `STATIC_CHECKS`, but these need git, a shell or a broker, or belong to a package. */
export const OTHER_CHECKS = {
  "test/upgrade/released-contract.test.ts": ["proto/"],
  "test/repository/site/pages.test.ts": [/\.md$/, "scripts/site/"],
  "test/operations/metrics/metrics.test.ts": [/metrics/i],
  "packages/client/src/error-codes.test.ts": [/error-codes|errors\.md$/i],
  "test/repository/scripts/ci-run.test.ts": [".ci/"],
  "test/repository/scripts/workflows.test.ts": [".github/", "scripts/tests/stages"],
};

/**
 * The cheap checks of the changed files.
 * @param {string[]} changed
 */
export function selectChecks(changed) {
  const isChanged = (concern) =>
    changed.some((path) =>
      concern instanceof RegExp ? concern.test(path) : isIn(path, [concern]),
    );
  return Object.entries({ ...STATIC_CHECKS, ...OTHER_CHECKS })
    .filter(([, concerns]) => concerns.some(isChanged))
    .map(([path]) => path);
}

/**
 * Whether a change can cause a type error in the test kit, the lab or the benchmarks.
 * @param {string[]} changed
 */
export function affectsTestToolTypes(changed) {
  const sources = changed.filter((path) => /(?<!\.test)\.(?:ts|mjs|json)$/.test(path));
  const starts = ["packages/", "test/kit/", "lab/", "bench/", "scripts/", "tsconfig"];
  return sources.some((path) => isIn(path, starts));
}

/**
 * The changed test files of either tier, without those that `selected` has already.
 * @param {string[]} changed
 * @param {string[]} selected files and folders
 */
export function selectChangedTests(changed, selected) {
  return changed.filter((path) => path.endsWith(".test.ts") && !isIn(path, selected));
}
