import { SeededRandom } from "@stratalog/base";
import { expect, it } from "vitest";
import { explore } from "./exploration.ts";
import { runSeeded } from "./seeded-run.ts";
import { seededTests } from "./seeded-tests.ts";

const FILES = Array.from({ length: 30 }, (_, at) => `${at}.test.ts`);

/** Explores for some rounds, whose outcomes `change` may alter. */
async function exploreFor(roundCount, change = (_seed) => ({})) {
  const stop = new AbortController();
  const rounds = [];
  const lines = [];
  const code = await explore({
    files: FILES,
    random: new SeededRandom(1),
    signal: stop.signal,
    print: (line) => lines.push(line),
    run: async (seed, files) => {
      if (rounds.push({ seed, files }) === roundCount) stop.abort();
      const counts = { fileCount: files.length, passedCount: files.length };
      return { ...counts, findings: [], interrupted: [], ...change(seed) };
    },
  });
  return { code, rounds, text: lines.join("\n") };
}

it("runs every file before it repeats one, with a new seed in each round", async () => {
  const { code, rounds, text } = await exploreFor(4);
  const ran = rounds.flatMap(({ files }) => files);
  expect(new Set(ran.slice(0, 30))).toEqual(new Set(FILES));
  expect(new Set(ran.slice(30))).toEqual(new Set(FILES));
  expect(new Set(rounds.map(({ seed }) => seed)).size).toBe(4);
  expect(text).toContain("60 tests passed and 0 failed");
  expect(code).toBe(0);
});

it("goes on after a failure, and reports how to repeat it and how to keep it", async () => {
  const failure = {
    path: "a.test.ts",
    test: 'is "safe"',
    error: "lost a \u001b[31mrecord",
    output: "",
  };
  const { code, rounds, text } = await exploreFor(2, (seed) => ({
    findings: [{ ...failure, seed }],
  }));
  expect(rounds).toHaveLength(2);
  for (const { seed } of rounds) {
    expect(text).toContain(`TEST_SEED=${seed} npm run unit -- a.test.ts`);
    expect(text).toContain(`{ seed: ${seed}, path: "a.test.ts", test: "is \\"safe\\"" },`);
  }
  expect(text).toContain("lost a record");
  expect(code).toBe(1);
});

it("gives up when vitest cannot start", async () => {
  const { code, rounds } = await exploreFor(5, (seed) => ({
    fileCount: 0,
    findings: [{ seed, error: "No test was run.", output: "" }],
  }));
  expect([code, rounds.length]).toEqual([1, 1]);
});

it("a run that is stopped has found nothing", async () => {
  const stop = new AbortController();
  const files = ["test/smoke/simulations.test.ts"];
  const running = runSeeded({ seed: 1, files, workerCount: 1, signal: stop.signal });
  stop.abort();
  expect(await running).toMatchObject({ fileCount: 0, findings: [] });
});

it("finds the tests that use the seed, directly or through test support", () => {
  const texts = {
    "packages/a/src/property.test.ts": 'import * as fc from "fast-check";',
    "packages/a/src/seeds.test.ts": 'import {\n  settle,\n  testSeeds,\n} from "base/testing";',
    "packages/a/src/testing/contract.ts":
      'import * as fc from "fast-check";\nexport function holds() {}',
    "test/kit/checked.ts": 'import { holds } from "a/testing";\nexport class Checked {}',
    "test/indirect.test.ts": 'import { Checked as Cluster } from "./kit/checked.ts";',
    "test/same-index.test.ts": 'import { fixture } from "a/testing";',
    "test/plain.test.ts": "// It needs neither fast-check nor testSeed.",
  };
  const files = Object.entries(texts).map(([path, text]) => ({ path, text }));
  expect(seededTests({ files })).toEqual([
    "packages/a/src/property.test.ts",
    "packages/a/src/seeds.test.ts",
    "test/indirect.test.ts",
  ]);
});
