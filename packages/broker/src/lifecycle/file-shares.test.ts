import { expect, it } from "vitest";
import { limitSettings } from "../config/limit-settings.ts";
import { fileShares } from "./file-shares.ts";

it.each([256, 1_024, 4_096, 10_000])(
  "connections leave most of %i descriptors to the rest",
  (limit) => {
    const { segmentFiles, connections } = fileShares(limit);
    expect(connections).toBeGreaterThanOrEqual(limit / 4);
    expect(connections).toBeLessThan(limit / 2);
    expect(segmentFiles + connections).toBeLessThan(0.85 * limit);
  },
);

it("the defaults admit 500 clients with eight connections each from one address", () => {
  const names = ["max.connections", "max.connections.per.ip"];
  const limits = names.map((name) => limitSettings[name].parse(undefined));
  expect(Math.min(...limits, fileShares(10_000).connections)).toBeGreaterThanOrEqual(500 * 8);
});
