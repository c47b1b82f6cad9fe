// Goal: whatever members do and whichever messages are lost, two members never read the same
// partition, and finally one member reads each. Of the offsets that are committed, plainly or by a
// transaction, the one that was sent last counts.
//
// Method: a model of members with their own view of what they own, messages in both directions that
// may be late or lost, coordinators that fail over, and topics that are created, grow and are
// deleted. Members have assignments pushed to them, or poll for the latest one.
// `npm run lab -- group-histories` runs many more histories.
import { SeededRandom } from "@stratalog/base";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import {
  CLUSTER_HAPPENINGS,
  drawHappening,
  type Happening,
  HAPPENINGS,
  POLLER_HAPPENINGS,
  runHistory,
} from "./group-history.ts";
import { leastLost } from "./sticky-oracle.ts";

const HISTORIES = 80;

function historyOf(weights: Readonly<Record<string, number>>): fc.Arbitrary<Happening[]> {
  const happening = fc.record({
    what: fc.oneof(
      ...Object.entries(weights).map(([name, weight]) => ({
        weight: Math.ceil(weight * 2),
        arbitrary: fc.constant(name as Happening["what"]),
      })),
    ),
    member: fc.nat(3),
    choice: fc.nat(59),
    count: fc.integer({ min: 1, max: 9 }),
  });
  return fc.array(happening, { minLength: 10, maxLength: 120, size: "max" });
}

describe.each(["uniform", "range"] as const)("a group with the %s assignor", (assignor) => {
  it.each([
    ["both kinds of members", HAPPENINGS],
    ["members that poll", { ...POLLER_HAPPENINGS, ...CLUSTER_HAPPENINGS }],
  ])(
    "and %s never has two readers of a partition, and ends with one of each",
    async (_, weights) => {
      let settledMembers = 0;
      await fc.assert(
        fc.property(historyOf(weights), (history) => {
          settledMembers += runHistory(assignor, history).settledMembers;
        }),
        { numRuns: HISTORIES },
      );
      expect(settledMembers).toBeGreaterThan(HISTORIES / 2);
    },
  );
});

describe("histories drawn from seeds", () => {
  it("contain every kind of event", () => {
    const random = new SeededRandom(1);
    const drawn = new Set(Array.from({ length: 1_000 }, () => drawHappening(random).what));
    expect([...drawn].toSorted()).toEqual(Object.keys(HAPPENINGS).toSorted());
  });
});

describe("the oracle of the fewest moves", () => {
  it("takes only what is above an even share", () => {
    expect(leastLost([5, 0], 5)).toBe(2);
    expect(leastLost([3, 2, 0], 5)).toBe(1);
    expect(leastLost([2, 2, 1], 5)).toBe(0);
  });
});
