import { brokerId, groupNumber } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { decodeLedGroups, encodeLedGroups } from "./led-groups.ts";
import { LeaderTable } from "./leader-table.ts";

const group = groupNumber(5);
const leader = (id: number, term: number) => ({ leader: brokerId(id), term });

describe("LeaderTable", () => {
  it("keeps the latest term in any order of reports, and calls back for each change", () => {
    const table = new LeaderTable(new ManualTime());
    const changes: number[] = [];
    const stop = table.onChange((changed) => changes.push(changed));
    expect(table.learn(group, leader(1, 3))).toBe(true);
    expect(table.learn(group, leader(2, 2))).toBe(false);
    expect(table.learn(group, leader(3, 4))).toBe(true);
    stop();
    table.learn(group, leader(1, 5));
    expect(table.leaderOf(group)).toEqual(leader(1, 5));
    // The first leader is no change.
    expect(table.changeCount).toBe(2);
    expect(changes).toEqual([5, 5]);
  });

  it("names a leader that falls silent as the last one, and no more as the current one", () => {
    const time = new ManualTime();
    const table = new LeaderTable(time);
    table.learn(group, leader(1, 3));
    for (let second = 0; second < 10; second++) {
      time.advance(1_000);
      table.learn(group, leader(1, 3));
    }
    expect(table.currentLeaderOf(group)).toEqual(leader(1, 3));
    time.advance(4_000);
    // A report with an older term does not extend the entry.
    table.learn(group, leader(2, 2));
    time.advance(1_000);
    expect(table.currentLeaderOf(group)).toBeUndefined();
    expect(table.leaderOf(group)).toEqual(leader(1, 3));
    table.learn(group, leader(1, 3));
    expect(table.currentLeaderOf(group)).toEqual(leader(1, 3));
  });

  it("renews the groups of a repeated list, but not one that another broker has won", () => {
    const time = new ManualTime();
    const table = new LeaderTable(time);
    const lost = groupNumber(6);
    const list = () => encodeLedGroups([group, lost].map((each) => ({ group: each, term: 3 })));
    table.learnAll(brokerId(1), list());
    table.learnAll(brokerId(2), encodeLedGroups([{ group: lost, term: 4 }]));
    time.advance(4_000);
    table.learnAll(brokerId(1), list());
    time.advance(4_000);
    expect(table.currentLeaderOf(group)).toEqual(leader(1, 3));
    expect(table.currentLeaderOf(lost)).toBeUndefined();
    // A list without the group does not renew it.
    table.learnAll(brokerId(1), encodeLedGroups([]));
    time.advance(1_000);
    table.learnAll(brokerId(1), encodeLedGroups([]));
    expect(table.currentLeaderOf(group)).toBeUndefined();
  });

  it("learns a forgotten group again from a repeated list", () => {
    const table = new LeaderTable(new ManualTime());
    table.learnAll(brokerId(1), encodeLedGroups([{ group, term: 3 }]));
    table.retain(() => false);
    table.learnAll(brokerId(1), encodeLedGroups([{ group, term: 3 }]));
    expect(table.leaderOf(group)).toEqual(leader(1, 3));
  });

  it("forgets groups that are gone", () => {
    const table = new LeaderTable(new ManualTime());
    table.learn(group, leader(1, 3));
    table.retain((known) => known !== group);
    expect(table.leaderOf(group)).toBeUndefined();
  });
});

describe("messages with led groups", () => {
  it("come back as they were sent", () => {
    const groups = [
      { group: groupNumber(0), term: 1 },
      { group: groupNumber(0xffff_ffff), term: 2 ** 40 },
    ];
    expect(decodeLedGroups(encodeLedGroups(groups))).toEqual(groups);
    expect(decodeLedGroups(encodeLedGroups([]))).toEqual([]);
  });

  it("of foreign bytes are refused without a throw", async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 60 }), (bytes) => {
        const groups = decodeLedGroups(bytes);
        if (groups !== undefined) expect(groups.length * 12).toBe(bytes.byteLength);
      }),
    );
    expect(decodeLedGroups(new Uint8Array(13))).toBeUndefined();
    expect(decodeLedGroups(new Uint8Array(12))).toBeUndefined();
  });
});
