import { describe, expect, it } from "vitest";
import { drainText } from "./cluster-drain.ts";

const drained = {
  brokerId: 2,
  untilMs: Date.parse("2027-01-05T08:00:00Z"),
  leaderCount: 0,
  stuckCount: 0,
  stuck: [],
};

describe("strata cluster drain", () => {
  it("says until when the broker leads nothing", () => {
    expect(drainText(drained)).toEqual([
      "broker 2 is drained until 2027-01-05T08:00:00.000Z: it leads nothing",
    ]);
    expect(drainText({ ...drained, untilMs: undefined })[0]).toContain("returns to it");
  });

  it("names what cannot move, and why", () => {
    const [first, why] = drainText({ ...drained, leaderCount: 4, stuckCount: 3, stuck: ["a/0"] });
    expect(first).toMatch(/still leads 4 partitions$/);
    expect(why).toMatch(/^no other in-sync replica .*: a\/0 and 2 more$/);
  });
});
