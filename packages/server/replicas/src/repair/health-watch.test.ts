import { brokerId, groupNumber, type ReplicaEpoch } from "@stratalog/base";
import { modelOf } from "@stratalog/metadata/testing";
import { describe, expect, it } from "vitest";
import type { BrokerReport } from "./broker-report.ts";
import { HealthWatch } from "./health-watch.ts";

const MINUTE_MS = 60_000;
const GROUP = groupNumber(1);

const replicaOf = (id: number, epoch = 9) => ({
  brokerId: brokerId(id),
  replicaEpoch: epoch as ReplicaEpoch,
});

function watchOf(brokerCount: number, lostAfterMs = 15 * MINUTE_MS) {
  const { image } = modelOf(brokerCount);
  const watch = new HealthWatch({ lostAfterMs, steadyAfterMs: 0, maintenanceLeftMs: () => 0 });
  let nowMs = 0;
  /** Lets minutes pass in which some brokers do not answer, and the others report these troubles. */
  const pass = (
    minutes: number,
    away: readonly number[],
    troubles: BrokerReport["troubles"] = [],
  ): void => {
    const report = {
      roomBytes: 1,
      isFull: false,
      logCount: 1,
      troubles,
      steps: [],
      copies: [],
      sizes: [],
    };
    const up = [...image.brokers.keys()].filter((id) => !away.includes(id));
    for (const endMs = nowMs + minutes * MINUTE_MS; nowMs <= endMs; nowMs += 1_000) {
      watch.update(image, new Map(up.map((id) => [id, report])), nowMs);
    }
  };
  const verdict = (id: number, epoch?: number): string => {
    const trouble = watch.troubleOf(GROUP, replicaOf(id, epoch));
    return trouble === undefined ? "well" : (trouble.delay ?? "due");
  };
  return { watch, pass, verdict };
}

describe("a broker", () => {
  it("is lost after repair.after.ms, also when it came back for moments", () => {
    const { pass, verdict } = watchOf(4);
    pass(6, [3]);
    expect(verdict(3)).toBe("broker 3 is down; repaired in 9 min");
    pass(0.5, []);
    expect(verdict(3)).toBe("well");
    pass(9, [3]);
    expect(verdict(3)).toBe("due");
  });

  it("that was removed and returns is not steady at once", () => {
    const watch = new HealthWatch({
      lostAfterMs: 1,
      steadyAfterMs: 30,
      maintenanceLeftMs: () => 0,
    });
    const report = { roomBytes: 1, isFull: false, logCount: 0 };
    const lists = { troubles: [], steps: [], copies: [], sizes: [] };
    for (const [nowMs, brokerCount] of [
      [0, 4],
      [100, 3],
      [200, 4],
    ] as const) {
      const { image } = modelOf(brokerCount);
      const reports = [...image.brokers.keys()].map((id) => [id, { ...report, ...lists }] as const);
      watch.update(image, new Map(reports), nowMs);
    }
    expect([3, 4].map((id) => watch.brokerOf(brokerId(id)).state)).toEqual(["steady", "up"]);
  });

  it("gets the whole time again after a minute of work", () => {
    const { pass, verdict } = watchOf(4);
    pass(14, [3]);
    pass(1, []);
    pass(2, [3]);
    expect(verdict(3)).toMatch(/in 13 min/);
  });

  it("is lost also while another is away whose replicas were replaced before", () => {
    const { pass, verdict } = watchOf(5);
    pass(20, [3, 4]);
    expect(verdict(3)).toBe("due");
  });

  it("is not lost while a third of the brokers are away, until an operator says so", () => {
    const { watch, pass, verdict } = watchOf(6);
    pass(20, [2, 3]);
    expect(verdict(3)).toMatch(/network fault/);
    watch.giveUp();
    pass(1, [2, 3, 5]);
    expect([verdict(3), verdict(5)]).toEqual(["due", expect.stringMatching(/network fault/)]);
  });
});

describe("a replica", () => {
  const trouble = (kind: "behind" | "damaged", epoch?: number) => [
    { group: GROUP, replica: replicaOf(3, epoch), kind },
  ];

  it("that stays behind is lost, counted from the return of its broker", () => {
    const { pass, verdict } = watchOf(3);
    pass(20, [3], trouble("behind"));
    pass(1, [], trouble("behind"));
    expect(verdict(3)).toMatch(/in 14 min/);
    pass(14, [], trouble("behind"));
    expect(verdict(3)).toBe("due");
  });

  /** The minute in which a replica with these lags, one a minute, is due; undefined for never. */
  const dueMinute = (minuteCount: number, lagAt: (minute: number) => number) => {
    const { pass, verdict } = watchOf(3);
    for (let minute = 0; minute < minuteCount; minute++) {
      const lagEntries = lagAt(minute);
      pass(59 / 60, [], [{ group: GROUP, replica: replicaOf(3), kind: "behind", lagEntries }]);
      if (verdict(3) === "due") return minute;
    }
    return undefined;
  };

  it("that gains on its leader is left to catch up, also after it first fell further behind", () => {
    expect(dueMinute(100, (minute) => 100_000 - 1_000 * minute)).toBeUndefined();
    const turning = (minute: number) => Math.min(10 + 10_000 * minute, 120_000 - 2_500 * minute);
    expect(dueMinute(48, turning)).toBeUndefined();
  });

  it("that gains too slowly, or loses, is replaced after repair.after.ms", () => {
    expect(dueMinute(60, (minute) => 100_000 - 100 * minute)).toBe(15);
    expect(dueMinute(60, (minute) => 100_000 + 100 * minute)).toBe(15);
  });

  it("that stops gaining, or whose lag swings, gets repair.after.ms from its last gain", () => {
    expect(dueMinute(60, (minute) => (minute < 10 ? 1_000 : 500))).toBe(25);
    expect(dueMinute(60, (minute) => (minute % 2 === 0 ? 1_000 : 500))).toBe(16);
  });

  it("that is damaged is replaced at once, and a damaged successor after a minute", () => {
    const { pass, verdict } = watchOf(3);
    pass(0, [], trouble("damaged"));
    expect(verdict(3)).toBe("due");
    pass(0.5, [], trouble("damaged", 10));
    expect(verdict(3, 10)).toMatch(/in 29 s/);
    pass(0.5, [], trouble("damaged", 10));
    expect(verdict(3, 10)).toBe("due");
  });

  it("that has failed keeps balance from its broker for an hour", () => {
    const { watch, pass } = watchOf(3);
    pass(0, [], trouble("damaged"));
    pass(59, []);
    expect(watch.brokerOf(brokerId(3)).isSuspect).toBe(true);
    pass(1, []);
    expect(watch.brokerOf(brokerId(3)).isSuspect).toBe(false);
  });

  it("is replaced only on command when repair.after.ms is -1", () => {
    const { watch, pass, verdict } = watchOf(3, Number.POSITIVE_INFINITY);
    pass(20, [], trouble("damaged"));
    expect(verdict(3)).toMatch(/repairs --now/);
    watch.giveUp();
    expect(verdict(3)).toBe("due");
  });
});
