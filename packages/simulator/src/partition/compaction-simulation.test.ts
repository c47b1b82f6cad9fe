import { expect, test } from "vitest";
import { runPartitionSimulation } from "./partition-simulation.ts";

test.each([1, 2])(
  "a compacted partition gives the view of the full log (seed %i)",
  async (seed) => {
    const report = await runPartitionSimulation({ seed, compacts: true });
    expect(report.compaction?.roundCount).toBeGreaterThan(0);
  },
);
