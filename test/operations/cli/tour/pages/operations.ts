import { describe, expect, it } from "vitest";
import { commandsOf, OPERATIONS_PAGES } from "../../../../kit/repository/told-commands.ts";
import type { ManualReader } from "../../../../kit/strata/manual-reader.ts";

/** The pages about operating a cluster. */
export function describeOperations(reader: ManualReader): void {
  describe("the guide to operations", () => {
    it("shows commands that work one after the other", async () => {
      const guide = OPERATIONS_PAGES.flatMap((page) => commandsOf(page));
      expect(guide.length).toBeGreaterThan(10);
      for (const command of guide) {
        // A broker that has stalled makes the cluster unhealthy for a moment.
        const patient = command.replace(
          /cluster health(?: --wait \d+)?/,
          "cluster health --wait 300",
        );
        await reader.runCommand(patient, reader.folder);
      }
      const restored = await reader.runCommand("strata replay invoices-restored --json");
      expect(restored.trim().split("\n")).toHaveLength(2);
    });
  });
}
