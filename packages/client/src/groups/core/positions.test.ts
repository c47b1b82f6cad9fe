import { SeededRandom } from "@stratalog/base";
import { describe, expect, test } from "vitest";
import { backoffMs, RETRY_BACKOFF } from "../../connection/core/backoff.ts";
import { Positions } from "./positions.ts";
import { planReplay } from "../../replay/core/replay-plan.ts";
import { groupByTopic, ungroup, without } from "../../core/topic-partition.ts";

describe("positions", () => {
  test("commit each passed offset once", () => {
    const positions = new Positions();
    const position = positions.add({ topic: "t", partition: 0 }, 5, 5);
    position.deliver(5);
    position.deliver(6);
    expect(positions.uncommitted()).toEqual([]);
    position.pass(6);
    expect(positions.uncommitted()).toEqual([position]);
    position.markCommitted(6);
    expect(positions.uncommitted()).toEqual([]);
  });

  test("commit the start offset without a committed one", () => {
    const positions = new Positions();
    const position = positions.add({ topic: "t", partition: 0 }, 7, -1);
    expect(positions.uncommitted()).toEqual([position]);
  });

  test("refuse to deliver an offset twice, except after a seek", () => {
    const position = new Positions().add({ topic: "t", partition: 0 }, 5, -1);
    position.deliver(5);
    expect(() => position.deliver(5)).toThrow("delivered already");
    position.moveTo(0);
    position.deliver(0);
    expect(position).toMatchObject({ delivered: 1, passed: 0 });
  });

  test("never have more done than delivered", () => {
    const position = new Positions().add({ topic: "t", partition: 0 }, 5, -1);
    position.deliver(7);
    expect(() => position.pass(9)).toThrow("not delivered");
    position.pass(8);
    position.takeBack(6);
    expect(position).toMatchObject({ delivered: 6, passed: 6 });
    position.passAtLeast(12);
    position.passAtLeast(10);
    expect(position).toMatchObject({ delivered: 12, passed: 12 });
  });
});

describe("a replay's plan", () => {
  const partition = { topic: "t", partition: 0, earliest: 10, latest: 20 };

  test.each([
    [10, 100, [10, 20]],
    [12, 15, [12, 15]],
    [20, 30, [20, 20]],
    [15, 15, [15, 15]],
    [15, 12, [15, 15]],
  ])("from %i to %i", (wantedStart, wantedEnd, range) => {
    const plan = planReplay([{ ...partition, wantedStart, wantedEnd }]);
    expect(plan.ok && plan.ranges.map(({ start, end }) => [start, end])).toEqual([range]);
  });

  test.each([9, 21])("refuses to begin at %i, where the partition has nothing", (wantedStart) => {
    const wanted = { ...partition, wantedStart, wantedEnd: 20 };
    expect(planReplay([wanted])).toEqual({ ok: false, outOfRange: wanted });
  });
});

describe("partitions by topic", () => {
  test("are grouped and taken apart again", () => {
    const all = [
      { topic: "a", partition: 0 },
      { topic: "b", partition: 1 },
      { topic: "a", partition: 2 },
    ];
    expect(groupByTopic(all)).toEqual([
      { topic: "a", partitions: [0, 2] },
      { topic: "b", partitions: [1] },
    ]);
    expect(ungroup(groupByTopic(all))).toHaveLength(3);
    expect(without(all, [{ topic: "a", partition: 2 }])).toEqual(all.slice(0, 2));
  });
});

describe("back-off", () => {
  test("doubles to its limit, jittered by a fifth", () => {
    const random = new SeededRandom(1);
    for (const [attempt, plain] of [
      [1, 100],
      [2, 200],
      [4, 800],
      [5, 1_000],
      [500, 1_000],
    ] as const) {
      const waitMs = backoffMs(RETRY_BACKOFF, attempt, random);
      expect(waitMs).toBeGreaterThanOrEqual(plain * 0.8);
      expect(waitMs).toBeLessThanOrEqual(Math.min(plain * 1.2, RETRY_BACKOFF.maxMs));
    }
  });
});
