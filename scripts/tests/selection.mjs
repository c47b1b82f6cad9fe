// Which tests `npm run check` runs for a change.
import { PACKAGE_SOURCE } from "../packages.mjs";
import { patternOf } from "./feature-table.mjs";
import { isIn, STATIC_CHECKS, tierOf } from "./tiers.mjs";

/** @param {string} path */
export function isSourceFile(path) {
  return PACKAGE_SOURCE.test(path) && !/\.test\.ts$|\.md$/.test(path);
}

/**
 * The folders of the changed packages, the names of the changed features, and the files of system
 * tests for both.
 * @param {string[]} changed paths, relative to the repository
 * @param {string[]} tests the test files to choose from
 * @param {import("./feature-table.mjs").Feature[]} allFeatures
 */
export function selectTests(changed, tests, allFeatures) {
  const folders = [...new Set(changed.flatMap((path) => PACKAGE_SOURCE.exec(path) ?? []))];
  const sources = changed.filter(isSourceFile);
  const features = allFeatures.filter((feature) => {
    const pattern = patternOf(feature.sources);
    return sources.some((path) => pattern.test(path));
  });
  const ofFeatures = patternOf(features.flatMap((feature) => feature.tests));
  return {
    folders,
    features: features.map(({ name }) => name),
    system: [
      ...tests.filter((path) => ofFeatures.test(path)),
      ...tests.filter((path) => isIn(path, folders) && tierOf(path) === "system"),
    ],
  };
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
