import { expect, it } from "vitest";
import { checkPortability } from "./portability-rule.ts";

it.each([
  ["packages/broker/src/a.ts", "error instanceof Error", 1],
  ["packages/cli/src/a.ts", "error instanceof Error", 0],
  ["test/a.test.ts", 'new URL("..", import.meta.url).pathname', 1],
  ["test/a.test.ts", "new URL(request.url).pathname", 0],
])("in %s, `%s` has %i problems", (path, text, count) => {
  expect(checkPortability({ files: [{ path, text }] })).toHaveLength(count);
});
