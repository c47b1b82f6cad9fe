import { expect, it } from "vitest";
import { checkSdkLayers } from "./sdk-layers-rule.ts";

function problemsOf(path: string, specifier: string) {
  const text = `import type { A } from "${specifier}";\n`;
  const files = [{ path: `packages/client/src/${path}`, text }];
  return checkSdkLayers({ files }).map(({ problem }) => problem);
}

it.each([
  ["groups/a.ts", "../fetch/b.ts"],
  ["groups/admin/a.ts", "../core/b.ts"],
  ["transactions/a.ts", "../queues/b.ts"],
  ["produce/a.test.ts", "../api/b.ts"],
  ["testing/a.ts", "../api/b.ts"],
  ["index.ts", "./api/b.ts"],
])("%s may import %s", (path, specifier) => {
  expect(problemsOf(path, specifier)).toEqual([]);
});

it.each([
  ["produce/a.ts", "../transactions/b.ts", "produce may not import transactions"],
  ["groups/core/a.ts", "../../api/b.ts", "groups may not import api"],
  ["queues/a.ts", "../transactions/b.ts", "queues may not import transactions"],
  ["api/a.ts", "../index.ts", "api may not import index.ts"],
  ["extras/a.ts", "../core/b.ts", "extras has no layer"],
])("%s may not import %s", (path, specifier, problem) => {
  expect(problemsOf(path, specifier)).toEqual([expect.stringContaining(problem)]);
});
