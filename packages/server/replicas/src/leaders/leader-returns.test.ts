import { type BrokerId, brokerId, type GroupNumber } from "@stratalog/base";
import { describe, expect, it } from "vitest";
import { type AwayGroup, LeaderReturns } from "./leader-returns.ts";

const STABLE_AFTER_MS = 30_000;
const [second, third] = [brokerId(2), brokerId(3)];

/** A group that broker 1 leads, with replicas on all three; broker 2 is preferred. */
function away(group: number, changes: Partial<AwayGroup> = {}): AwayGroup {
  return {
    group: group as GroupNumber,
    term: 1,
    preferred: second,
    followers: [second, third],
    caughtUp: new Set([second, third]),
    isCoordinator: false,
    ...changes,
  };
}

/** Asks for the next return. Brokers are stable since the given times. */
function returns(stable: ReadonlyMap<BrokerId, number>) {
  const core = new LeaderReturns(STABLE_AFTER_MS);
  return (nowMs: number, ...groups: readonly AwayGroup[]): number | undefined =>
    core.next(groups, (broker) => stable.get(broker), nowMs)?.group;
}

describe("a leadership goes back", () => {
  it("to a stable preferred leader that has the log, after this broker led for a while", () => {
    const next = returns(new Map([[second, 0]]));
    const groups = [away(1, { preferred: third }), away(2, { caughtUp: new Set() }), away(3)];
    expect(next(0, ...groups)).toBeUndefined();
    expect(next(STABLE_AFTER_MS - 1, ...groups)).toBeUndefined();
    expect(next(STABLE_AFTER_MS, ...groups)).toBe(3);
  });

  it("once, until the preferred leader has been away or five minutes have passed", () => {
    const stable = new Map([[second, 0]]);
    const next = returns(stable);
    next(0, away(1));
    expect(next(40_000, away(1))).toBe(1);
    expect(next(41_000, away(1))).toBeUndefined();
    // It was elected here again, although the preferred leader was ready all the time.
    expect(next(200_000, away(1, { term: 3 }))).toBeUndefined();
    expect(next(340_000, away(1, { term: 3 }))).toBe(1);
    stable.set(second, 350_000);
    expect(next(380_000, away(1, { term: 3 }))).toBe(1);
  });

  it("without that pause when a move has made another broker the preferred one", () => {
    const next = returns(new Map([second, third].map((broker) => [broker, 0])));
    next(0, away(1));
    expect(next(40_000, away(1))).toBe(1);
    const moved = away(1, { term: 3, preferred: third });
    next(50_000, moved);
    expect(next(80_000, moved)).toBe(1);
    expect(next(81_000, moved)).toBeUndefined();
  });

  it("last for groups that coordinate, and only while all of their replicas are stable", () => {
    const stable = new Map([[second, 0]]);
    const next = returns(stable);
    const coordinator = away(1, { isCoordinator: true });
    const groups = [coordinator, away(2)];
    next(0, ...groups);
    expect(next(STABLE_AFTER_MS, ...groups)).toBe(2);
    expect(next(STABLE_AFTER_MS, coordinator)).toBeUndefined();
    stable.set(third, 0);
    expect(
      next(STABLE_AFTER_MS, away(1, { isCoordinator: true, caughtUp: new Set([second]) })),
    ).toBe(undefined);
    expect(next(STABLE_AFTER_MS, coordinator)).toBe(1);
  });
});
