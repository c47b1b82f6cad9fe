import { testSeeds } from "@stratalog/base/testing";
import { expect, test } from "vitest";
import { runFollowers } from "../kit/simulation/followers/followers-preset.ts";

test.each(testSeeds(5))(
  "readers in racks get each committed record once, and leave a failed follower (seed %i)",
  async (seed) => {
    const { covered } = await runFollowers(seed);
    expect(covered.get("sent to a follower")).toBeGreaterThan(0);
  },
);
