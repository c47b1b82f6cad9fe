import { testSeeds } from "@stratalog/base/testing";
import { expect, test } from "vitest";
import { runStreams } from "../../kit/simulation/streams/streams-preset.ts";
import { runTransfers } from "../../kit/simulation/streams/transfers-preset.ts";

const SEEDS = testSeeds(3);

test.each([
  ["entities and message ids", runStreams, ["appended", "read", "run written", "run read"]],
  ["transfers", runTransfers, ["transferred", "shared batch", "cached state", "view changed"]],
])(`%s keep their promises through faults (seeds ${SEEDS.join(", ")})`, async (_, run, wanted) => {
  const seen = new Set<string>();
  for (const seed of SEEDS) {
    const { covered } = await run(seed);
    for (const [name, count] of covered) if (count > 0) seen.add(name);
  }
  expect(wanted.filter((name) => !seen.has(name))).toEqual([]);
});
