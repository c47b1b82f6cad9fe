import { existsSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { packageFolders } from "../../../scripts/packages.mjs";
import { splitByCost } from "../../../scripts/tests/costs.mjs";
import { patternOf, readFeatures } from "../../../scripts/tests/feature-table.mjs";
import { COMPILED_PATH } from "../../../scripts/tests/modules.ts";
import {
  affectsTestToolTypes,
  isSourceFile,
  OTHER_CHECKS,
  selectChecks,
  selectTests,
} from "../../../scripts/tests/selection.mjs";
import { LONG_TESTS, STATIC_CHECKS, testFiles } from "../../../scripts/tests/tiers.mjs";
import { root } from "../../../scripts/tools.mjs";
import { listFiles } from "../../kit/repository/source-tree.ts";

const SDK = "packages/client/src/";
const FEATURES = readFeatures(`### Where each feature lives

| feature | own package | \`client\` | elsewhere | system tests |
| --- | --- | --- | --- | --- |
| \`a\` | \`queues\`, \`base\` | \`a\`, \`{b,c}-*\` | none | [a](../test/a), [b/1](../test/b/1.test.ts) |

| part | source | system tests |
| --- | --- | --- |
| b | \`raft-ts\`; \`client\`: \`a\`, \`*.ts\` | [b](../test/b) |

## Another section

| c | \`cli\` | [c](../test/c) |
`);
const TESTS = [
  "test/a/1.test.ts",
  "test/ab/1.test.ts",
  "test/b/1.test.ts",
  "test/b/2.test.ts",
  `${SDK}z/1.test.ts`,
  `${SDK}z/2.slow.test.ts`,
];

it("the tables name whole packages, and paths in the package of a column or before a colon", () => {
  expect(FEATURES).toEqual([
    {
      name: "a",
      sources: [
        "packages/features/queues/src",
        "packages/formats/base/src",
        `${SDK}a`,
        `${SDK}b-*`,
        `${SDK}c-*`,
      ],
      tests: ["test/a", "test/b/1.test.ts"],
    },
    { name: "b", sources: ["packages/raft-ts/src", `${SDK}a`, `${SDK}*.ts`], tests: ["test/b"] },
  ]);
});

it("a change selects the tests of its package and of each of its features, each once", () => {
  expect(selectTests([`${SDK}a/core/x.ts`], TESTS, FEATURES)).toEqual({
    folders: [SDK],
    features: ["a", "b"],
    system: ["test/a/1.test.ts", "test/b/1.test.ts", "test/b/2.test.ts", `${SDK}z/2.slow.test.ts`],
  });
});

it.each([`${SDK}ab/x.ts`, `${SDK}a/x.test.ts`, `${SDK}a/README.md`])(
  "a change to %s selects only the tests of the package",
  (path) => {
    expect(selectTests([path], TESTS, FEATURES)).toEqual({
      folders: [SDK],
      features: [],
      system: [`${SDK}z/2.slow.test.ts`],
    });
  },
);

it("the cheapest tests fill the budget, and a new test counts as an ordinary one", () => {
  expect(splitByCost(["a", "b", "new", "c"], 20, { a: 11, b: 10, c: 6 })).toEqual({
    cheapest: ["new", "c", "b"],
    rest: ["a"],
  });
});

describe("the tables of features in packages/README.md", () => {
  const features = readFeatures();
  const sources = listFiles(root).filter(isSourceFile);

  it("have a row with system tests for every source file", () => {
    const tested = features.filter(({ tests }) => tests.length > 0);
    const pattern = patternOf(tested.flatMap((feature) => feature.sources));
    expect(sources.filter((path) => !pattern.test(path))).toEqual([]);
  });

  it.each([
    ["sources", sources],
    ["tests", testFiles()],
  ])("name only %s that exist", (column, files) => {
    const isEmpty = (place: string) => {
      const pattern = patternOf([place]);
      return !files.some((path) => pattern.test(path));
    };
    expect(features.flatMap((feature) => feature[column]).filter(isEmpty)).toEqual([]);
  });
});

it.each([
  ["docs/reference/settings.md", "test/repository/docs/generated-pages.test.ts"],
  ["packages/cli/src/main.ts", "test/repository/docs/generated-pages.test.ts"],
  ["docs/guides/producing.md", "test/repository/docs/examples.test.ts"],
  ["proto/stratalog/v1/admin.proto", "test/upgrade/released-contract.test.ts"],
  ["packages/log/partition/src/index.ts", "lab/mutants/planted.test.ts"],
])("a change to %s selects the check %s", (path, check) => {
  expect(selectChecks([path])).toContain(check);
});

it("each listed long test exists", () => {
  const paths = testFiles();
  const isThere = (end: string) => paths.some((path) => path.endsWith(`${end}.test.ts`));
  expect(LONG_TESTS.filter((end) => !isThere(end))).toEqual([]);
});

it("a change to any package selects its tests", () => {
  const sources = packageFolders().map((folder) => `${folder}/src/`);
  const changed = sources.map((folder) => `${folder}io/a.ts`);
  expect(selectTests(changed, [], []).folders).toEqual(sources);
});

it("the tests load every package in one form", () => {
  const compiled = packageFolders().map((folder) => join(root, folder, "dist/index.js"));
  expect(compiled.filter((path) => !COMPILED_PATH.test(path.replaceAll("\\", "/")))).toEqual([]);
});

it.each([
  ["packages/log/partition/src/index.ts", true],
  ["test/kit/skips.ts", true],
  ["lab/soak/main.ts", true],
  ["bench/canonical.ts", true],
  ["scripts/tool-options.ts", true],
  ["tsconfig.base.json", true],
  ["test/kit/skips.test.ts", false],
  ["bench/README.md", false],
])("a change to %s needs a check of the test tools' types: %s", (path, isNeeded) => {
  expect(affectsTestToolTypes([path])).toBe(isNeeded);
});

it("each listed check exists", () => {
  const paths = Object.keys({ ...STATIC_CHECKS, ...OTHER_CHECKS });
  expect(paths.filter((path) => !existsSync(join(root, path)))).toEqual([]);
});
