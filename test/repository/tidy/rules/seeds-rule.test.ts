import { expect, it } from "vitest";
import { checkSeeds } from "./seeds-rule.ts";

const check = (path, text) => checkSeeds({ files: [{ path, text }] });

it.each([
  ["packages/log/src/a.test.ts", "const first = Math.floor(Math.random() * 100);"],
  ["packages/log/src/testing/fake.ts", "const ports = { random: machineRandom };"],
  ["test/kit/faults/a.ts", "const victim = randomInt(3);"],
  ["lab/fuzz/a.test.ts", "const first = Date.now() % 1e6;"],
  ["examples/a.test.ts", "const seed = Date.now();"],
  ["test/a.test.ts", "const random = new SeededRandom(Date.now());"],
  ["test/a.test.ts", 'const first = Number(process.env["SOAK_SEED"] ?? 1);'],
])("the seeds rule refuses in %s: %s", (path, text) => {
  const problem = expect.stringContaining("does not follow TEST_SEED");
  expect(check(path, `\n${text}`)).toEqual([{ path, line: 2, problem }]);
});

it.each([
  ["test/a.test.ts", "const random = new SeededRandom(testSeed()); // not Math.random()"],
  ["test/a.test.ts", "const id = randomUUID(), startMs = Date.now();"],
  ["test/a.test.ts", 'const text = process.env["TEST_SEED"];'],
  ["lab/fuzz/main.ts", "const seed = randomInt(100);"],
  ["packages/broker/src/environment.ts", "const random = machineRandom;"],
])("the seeds rule allows in %s: %s", (path, text) => {
  expect(check(path, text)).toEqual([]);
});
