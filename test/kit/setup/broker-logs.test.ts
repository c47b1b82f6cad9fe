import { join } from "node:path";
import { beforeAll, expect, it } from "vitest";
import { repositoryRoot } from "../skips.ts";
import { RunningProgram } from "../strata/strata-process.ts";

const VITEST = join(repositoryRoot, "node_modules/vitest/vitest.mjs");
const CONFIG = join(import.meta.dirname, "fixture/vitest.config.ts");

/** What was printed in a run of the fixture, by the test that printed it. */
const printed = new Map<string, string>();

beforeAll(async () => {
  const run = new RunningProgram(process.execPath, [VITEST, "run", "--config", CONFIG]);
  const { stdout, stderr } = await run.finished;
  expect(stdout, stderr).toMatch(/^\[/);
  for (const line of stdout.trim().split("\n")) {
    const [test, text] = JSON.parse(line) as [string, string];
    printed.set(test, (printed.get(test) ?? "") + text);
  }
});

it("prints only for failures that had a broker", () => {
  expect([...printed.keys()]).toEqual([
    "fails after its process is gone",
    "fails beside a shared cluster",
    "the file",
  ]);
});

it.each(["fails after its process is gone", "fails beside a shared cluster"])(
  "shows the log of its own broker, and no other, for a test that %s",
  (test) => {
    expect(printed.get(test)?.match(/^The log of .*/gm)).toEqual([
      expect.stringContaining("broker 1"),
    ]);
    expect(printed.get(test)).toMatch(/^ {2}[\d:.]+ info \w/m);
  },
);

it("shows the logs of failed hooks with the file", () => {
  expect(printed.get("the file")).toMatch(/warn of beforeAll[^]*warn of afterAll/);
  expect(printed.get("the file")).not.toContain("of a passing test");
});
