import {
  brokerId,
  CONTROLLER_GROUP,
  groupNumber,
  type LogFields,
  silentLogger,
} from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { describe, expect, it } from "vitest";
import { LeaderTable } from "./leader-table.ts";
import { LeadershipLog } from "./leadership-log.ts";

/** A log of leaderships over a table of groups and terms that a test writes to. */
function createFixture() {
  const time = new ManualTime();
  const leaders = new LeaderTable(time);
  const leaderships = new Map<number, number>();
  const deleted = new Set<number>();
  const lines: (readonly [string, LogFields])[] = [];
  const log = new LeadershipLog({
    leaders,
    ledGroups: () =>
      Array.from(leaderships, ([group, term]) => ({ group: groupNumber(group), term })),
    isHosted: (group) => !deleted.has(group),
    timers: time,
    logger: { ...silentLogger, info: (fields, message) => void lines.push([message, fields]) },
  });
  const win = (group: number, term: number): void => {
    leaderships.set(group, term);
    log.changed();
  };
  const lose = (group: number): void => {
    leaderships.delete(group);
    log.changed();
  };
  return { time, leaders, leaderships, deleted, lines, log, win, lose };
}

describe("LeadershipLog", () => {
  it("logs all partitions of a burst in one line, even if its elections are spread", () => {
    const { time, lines, win } = createFixture();
    for (let group = 1; group <= 5; group++) {
      win(group, 2);
      time.advance(700);
    }
    expect(lines).toEqual([]);
    time.advance(4_000);
    expect(lines).toEqual([["leads 5 partitions more", { gained: 5, lost: 0, leads: 5 }]]);
    time.advance(60_000);
    expect(lines).toHaveLength(1);
  });

  it("logs the gained and lost leaderships since the last line, and their total", () => {
    const { time, lines, win, lose } = createFixture();
    for (const group of [1, 2, 3]) win(group, 2);
    time.advance(4_000);
    lose(1);
    time.advance(4_000);
    // Lost and won again in between.
    win(2, 5);
    win(4, 2);
    time.advance(4_000);
    expect(lines.slice(1)).toEqual([
      ["leads 1 partition fewer", { gained: 0, lost: 1, leads: 2 }],
      ["leads 2 partitions more and 1 fewer", { gained: 2, lost: 1, leads: 3 }],
    ]);
  });

  it("does not count as lost what was deleted", () => {
    const { time, leaderships, deleted, lines, win } = createFixture();
    win(1, 2);
    win(2, 2);
    time.advance(4_000);
    leaderships.delete(1);
    deleted.add(1);
    win(3, 2);
    time.advance(4_000);
    expect(lines[1]).toEqual(["leads 1 partition more", { gained: 1, lost: 0, leads: 2 }]);
  });

  it("does not wait for the end of a burst that has none", () => {
    const { time, lines, win } = createFixture();
    for (let term = 1; term <= 60; term++) {
      win(1, term);
      time.advance(1_000);
    }
    expect(lines.length).toBeGreaterThan(4);
    expect(lines.length).toBeLessThan(8);
  });

  it("logs pending changes at a stop, and nothing after it", () => {
    const { time, leaders, lines, log, win } = createFixture();
    win(1, 2);
    log.stop();
    expect(lines).toHaveLength(1);
    leaders.learn(CONTROLLER_GROUP, { leader: brokerId(2), term: 8 });
    time.advance(10_000);
    expect(lines).toHaveLength(1);
  });

  it("has a line for every new controller, and none for leaders of partitions elsewhere", () => {
    const { leaders, lines } = createFixture();
    leaders.learn(CONTROLLER_GROUP, { leader: brokerId(2), term: 3 });
    leaders.learn(CONTROLLER_GROUP, { leader: brokerId(2), term: 3 });
    leaders.learn(groupNumber(7), { leader: brokerId(3), term: 3 });
    expect(lines).toEqual([["broker 2 is the controller now", { controller: 2, term: 3 }]]);
  });
});
