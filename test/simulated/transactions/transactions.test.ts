import { expect, test } from "vitest";
import { runPreset } from "../../kit/simulation/presets.ts";

/** Between them they have a pipeline, a queue, compaction and retention. */
const SEEDS = [19, 36];

test(`transactions and transform keep their promises through faults (seeds ${SEEDS.join(", ")})`, async () => {
  const seen = new Set<string>();
  for (const seed of SEEDS) {
    const { covered } = await runPreset("transactions", seed);
    for (const [name, count] of covered) if (count > 0) seen.add(name);
  }
  const wanted = [
    "committed",
    "aborted",
    "output of a pipeline",
    "job",
    "round of compaction",
    "repeated announcement",
  ];
  expect(wanted.filter((name) => !seen.has(name))).toEqual([]);
});
