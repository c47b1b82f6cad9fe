import type { UpgradeDescription } from "@stratalog/client";
import { describe, expect, it } from "vitest";
import { upgradeText } from "./cluster-upgrade.ts";

const broker = (brokerId: number, max?: number) => ({
  brokerId,
  featureLevels: max === undefined ? undefined : { min: 1, max },
});

const NOW_MS = Date.parse("2027-01-05T08:00:00Z");
const ready: UpgradeDescription = {
  featureLevel: 1,
  isHeld: false,
  risesAtMs: NOW_MS + 5 * 3_600_000 - 1,
  brokers: [broker(1, 2), broker(2, 2)],
  silentVoters: [],
  obstacles: [],
};

const text = (changes: Partial<UpgradeDescription>): string =>
  upgradeText({ ...ready, ...changes }, NOW_MS).join("\n");

describe("strata cluster upgrade", () => {
  it("says until when there is a way back", () => {
    expect(text({})).toMatch(
      /level 1; level 2 begins automatically in 5 h 0 min, at 2027-01-05T12:59/,
    );
    expect(text({})).toContain("you can roll back");
  });

  it("names the level that the wait ends at", () => {
    expect(text({ brokers: [broker(1, 3), broker(2, 3)] })).toContain(
      "level 3 begins automatically",
    );
    expect(text({ brokers: [broker(1, 3), broker(2, 2)] })).toContain(
      "level 2 begins automatically",
    );
  });

  it("names the brokers that the next level waits for", () => {
    const brokers = [broker(1, 2), broker(2, 1), broker(3)];
    expect(text({ brokers, risesAtMs: undefined })).toContain("waits for broker 2, 3 to run");
    const silent = text({ risesAtMs: undefined, silentVoters: [2] });
    expect(silent).toContain("broker 2 has not");
  });

  it("shows a hold, with the commands that end it", () => {
    const held = text({ isHeld: true, risesAtMs: undefined });
    expect(held).toMatch(/`strata cluster upgrade finish` begins it\n.*held.*upgrade resume`/);
  });

  it("names what keeps the level from rising by itself", () => {
    expect(text({ risesAtMs: undefined, obstacles: ["topic bank is cut"] })).toBe(
      "feature level 1; level 2 does not begin automatically:\ntopic bank is cut",
    );
  });

  it("waits for nothing when no broker supports a higher level", () => {
    const latest = text({ featureLevel: 2, risesAtMs: undefined });
    expect(latest).toBe("feature level 2, the highest that the brokers support");
  });
});
