import { expect, it } from "vitest";
import { checkKit } from "./kit-rule.ts";

function violationsOf(path: string, specifier: string) {
  return checkKit({ files: [{ path, text: `import { a } from "${specifier}";\n` }] });
}

it.each([
  ["test/tls/a.test.ts", "../kit/clusters/b.ts"],
  ["test/tls/deep/a.test.ts", "../b.ts"],
  ["test/kit/loads/a.ts", "../waits/b.ts"],
  ["test/kit/a.ts", "../../packages/cli/src/main.ts"],
  ["lab/soak/main.ts", "../../test/kit/b.ts"],
  ["lab/soak/main.ts", "../queues/b.ts"],
  ["bench/a.ts", "../test/kit/b.ts"],
  ["bench/a.ts", "@stratalog/client"],
])("%s may import %s", (path, specifier) => {
  expect(violationsOf(path, specifier)).toEqual([]);
});

it.each([
  ["test/kit/a.ts", "../tls/b.ts", "test/tls"],
  ["test/kit/a.ts", "../b.ts", "test"],
  ["test/kit/a.ts", "../../lab/soak/b.ts", "lab"],
  ["test/kit/a.ts", "../../bench/b.ts", "bench"],
  ["test/features/queues/a.test.ts", "../groups/b.ts", "test/features/groups"],
  ["test/tls/a.test.ts", "../access/b.ts", "test/access"],
  ["test/tls/a.test.ts", "../../lab/soak/b.ts", "lab"],
  ["lab/soak/a.mjs", "../../test/tls/b.ts", "test/tls"],
  ["bench/a.ts", "../lab/soak/b.ts", "lab"],
  ["scripts/a.ts", "../test/tls/b.ts", "test/tls"],
])("%s may not import %s", (path, specifier, owner) => {
  const problem = `${specifier}: only ${owner} may import this; move shared code to test/kit`;
  expect(violationsOf(path, specifier)).toEqual([{ path, line: 1, problem }]);
});
