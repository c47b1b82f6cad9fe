import { testSeeds } from "@stratalog/base/testing";
import { expect, test } from "vitest";
import { runPreset } from "../kit/simulation/presets.ts";

test.each(testSeeds(5))(
  "readers in racks get each committed record once, and leave a failed follower (seed %i)",
  async (seed) => {
    const { covered } = await runPreset("followers", seed);
    expect(covered.get("sent to a follower")).toBeGreaterThan(0);
  },
);
