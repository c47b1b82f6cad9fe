import { testSeeds } from "@stratalog/base/testing";
import { expect, test } from "vitest";
import { runPreset } from "../../kit/simulation/presets.ts";

const SEEDS = testSeeds(3);

test.each([
  ["entities and message ids", "streams", ["appended", "read", "run written", "run read"]],
  ["transfers", "transfers", ["transferred", "shared batch", "cached state", "view changed"]],
])(
  `%s keep their promises through faults (seeds ${SEEDS.join(", ")})`,
  async (_, preset, wanted) => {
    const seen = new Set<string>();
    for (const seed of SEEDS) {
      const { covered } = await runPreset(preset, seed);
      for (const [name, count] of covered) if (count > 0) seen.add(name);
    }
    expect(wanted.filter((name) => !seen.has(name))).toEqual([]);
  },
);
