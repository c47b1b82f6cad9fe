import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { packageFolders } from "../../../scripts/packages.mjs";
import { COMPILED_PATH } from "../../../scripts/tests/modules.ts";
import {
  affectsTestToolTypes,
  FEATURE_TEST_FOLDERS,
  FEATURES,
  OTHER_CHECKS,
  SHARED_SDK_FOLDERS,
  selectChangedTests,
  selectChecks,
  selectTests,
} from "../../../scripts/tests/selection.mjs";
import { LONG_TESTS, STATIC_CHECKS, testFiles } from "../../../scripts/tests/tiers.mjs";
import { root } from "../../../scripts/tools.mjs";

const SDK = "packages/client/src/";
const TESTS = [
  { path: "test/features/replay/a.test.ts", text: "log.stream<Event>({})" },
  { path: "test/features/streams/b.test.ts", text: "log.stream({}); producer.transaction(run)" },
  { path: "test/features/streams/c.test.ts", text: "log.queue({})" },
  {
    path: "test/features/streams/processes.test.ts",
    text: "ProcessCluster.start(); log.stream({})",
  },
  { path: "test/features/streams/opt-in.test.ts", text: "isRequired(need); log.stream({})" },
  { path: "test/upgrade/d.test.ts", text: "log.stream({})" },
];

it("a feature's change selects the quick tests that make its calls, each once", () => {
  expect(selectTests([`${SDK}streams/a.ts`, `${SDK}transactions/core/b.ts`], TESTS)).toEqual({
    folders: [SDK],
    features: ["streams", "transactions"],
    files: ["test/features/replay/a.test.ts", "test/features/streams/b.test.ts"],
  });
});

it("a feature's change selects no test that makes other calls", () => {
  expect(selectTests([`${SDK}queues/a.ts`], TESTS).files).toEqual([
    "test/features/streams/c.test.ts",
  ]);
});

it.each([`${SDK}produce/a.ts`, `${SDK}streams/a.test.ts`, `${SDK}streams/README.md`])(
  "a change to %s selects only the package",
  (path) => expect(selectTests([path], TESTS)).toEqual({ folders: [SDK], features: [], files: [] }),
);

it("every changed test file is selected, once", () => {
  const tests = ["test/new/a.test.ts", "lab/b.test.ts", "examples/c.test.ts", "bench/d.test.ts"];
  expect(selectChangedTests([...tests, `${SDK}e.test.ts`, "lab/b.ts"], [SDK])).toEqual(tests);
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
  expect(selectTests(changed, []).folders).toEqual(sources);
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

it("each folder of the SDK belongs to a feature or is shared, and each listed folder exists", () => {
  const listed = [
    ...Object.values(FEATURES).flatMap(({ sources }) => sources),
    ...SHARED_SDK_FOLDERS,
  ];
  const folders = readdirSync(join(root, SDK), { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map(({ name }) => `${SDK}${name}/`);
  expect(folders.filter((folder) => !listed.includes(folder))).toEqual([]);
  expect(listed.filter((folder) => !existsSync(join(root, folder)))).toEqual([]);
});

it.each(Object.entries(FEATURES))("the repository has tests for %s", (_, { sources }) => {
  const tests = testFiles(FEATURE_TEST_FOLDERS).map((path) => {
    return { path, text: readFileSync(join(root, path), "utf8") };
  });
  expect(selectTests([`${sources[0]}a.ts`], tests).files).not.toEqual([]);
});
