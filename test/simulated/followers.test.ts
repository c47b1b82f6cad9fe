import { expect, test } from "vitest";
import { runPreset } from "../kit/simulation/presets.ts";
import { furtherSeeds } from "./further-seeds.ts";

test.each(furtherSeeds(4))(
  "readers in racks get each committed record once, and leave a failed follower (seed %i)",
  async (seed) => {
    const { covered } = await runPreset("followers", seed);
    expect(covered.get("sent to a follower")).toBeGreaterThan(0);
  },
);
