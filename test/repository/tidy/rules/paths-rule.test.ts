import { expect, it } from "vitest";
import { checkPaths } from "./paths-rule.ts";

const PATHS = ["packages/log/store/src/wal.ts", "test/a/b.test.ts", "examples/shop/test/c.ts"];

it.each([
  ['"packages/log/store/src/wal.ts"', []],
  ["See test/a/b.test.ts.", []],
  ['check("test/a/b")', []],
  ["packages/**/src/*.ts and test/c.ts", []],
  ['"packages/store/src/"', ["packages/store/src/"]],
  ["packages/*/src/**", ["packages/*/src/**"]],
  ["packages/log/{store,host}", ["packages/log/host"]],
])("in %s, these paths match nothing: %j", (text, missing) => {
  const violations = checkPaths({ files: [{ path: "examples/shop/a.md", text }] }, PATHS);
  expect(violations.map(({ problem }) => problem.split(" ")[0])).toEqual(missing);
});
