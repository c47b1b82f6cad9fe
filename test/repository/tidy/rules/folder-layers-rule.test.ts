import { expect, it } from "vitest";
import { checkFolderLayers } from "./folder-layers-rule.ts";

const SDK_INDEX = { path: "packages/client/src/index.ts", text: "" };
const CLI_INDEX = { path: "packages/cli/src/index.ts", text: "" };

function problemsOf(path: string, text: string) {
  const files = [SDK_INDEX, CLI_INDEX, { path: `packages/${path}`, text }];
  return checkFolderLayers({ files }).map(({ problem }) => problem);
}

it.each([
  ["client/src/groups/a.ts", "../fetch/b.ts"],
  ["client/src/groups/admin/a.ts", "../core/b.ts"],
  ["client/src/transactions/a.ts", "../queues/b.ts"],
  ["client/src/produce/a.test.ts", "../api/b.ts"],
  ["client/src/testing/a.ts", "../api/b.ts"],
  ["client/src/index.ts", "./api/b.ts"],
  ["cli/src/topic/a.ts", "../shared/b.ts"],
  ["cli/src/program.ts", "./dev/b.ts"],
])("%s may import %s", (path, specifier) => {
  expect(problemsOf(path, `import type { A } from "${specifier}";\n`)).toEqual([]);
});

it.each([
  ["client/src/produce/a.ts", "../transactions/b.ts", "produce may not import transactions"],
  ["client/src/groups/core/a.ts", "../../api/b.ts", "groups may not import api"],
  ["client/src/queues/a.ts", "../transactions/b.ts", "queues may not import transactions"],
  ["client/src/api/a.ts", "../index.ts", "api may not import index.ts"],
  ["client/src/extras/a.ts", "../core/b.ts", "extras has no layer"],
  ["cli/src/shared/a.ts", "../topic/b.ts", "shared may not import topic"],
  ["cli/src/dev/a.ts", "../program.ts", "dev may not import program.ts"],
  ["cli/src/commands/a.ts", "../shared/b.ts", "commands has no layer"],
])("%s may not import %s", (path, specifier, problem) => {
  const expected = [expect.stringContaining(problem)];
  expect(problemsOf(path, `import type { A } from "${specifier}";\n`)).toEqual(expected);
  expect(problemsOf(path, `await import("${specifier}");\n`)).toEqual(expected);
});

it("fails when a package is no longer where its layers say", () => {
  expect(checkFolderLayers({ files: [SDK_INDEX] })).toEqual([
    { path: "packages/cli/src/", problem: "has layers, but no source files" },
  ]);
});
