import { testSeeds } from "@stratalog/base/testing";
import { expect, test } from "vitest";
import { runStreams } from "../../kit/simulation/streams/stream-run.ts";

const SEEDS = testSeeds(3);

test(`entities and message ids keep their promises through faults (seeds ${SEEDS.join(", ")})`, async () => {
  const seen = new Set<string>();
  for (const seed of SEEDS) {
    const { covered } = await runStreams(seed);
    for (const [name, count] of covered) if (count > 0) seen.add(name);
  }
  const wanted = ["appended", "read", "run written", "run read"];
  expect(wanted.filter((name) => !seen.has(name))).toEqual([]);
});
