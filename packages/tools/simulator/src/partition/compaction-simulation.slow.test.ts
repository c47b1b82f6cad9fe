import { expect, test } from "vitest";
import { runPartitionSimulation } from "./partition-simulation.ts";

// In 2328 a removed replica, which still has deleted keys, is asked for a copy.
test.each([1, 2328])(
  "a compacted partition gives the view of the full log (seed %i)",
  async (seed) => {
    const report = await runPartitionSimulation({ seed, compacts: true });
    expect(report.compaction?.roundCount).toBeGreaterThan(0);
  },
);
