import { type BrokerId, brokerId, groupNumber } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { describe, expect, it } from "vitest";
import { LeaderGossip } from "./leader-gossip.ts";
import type { LedGroup } from "./led-groups.ts";
import { LeaderTable } from "./leader-table.ts";

/** Two brokers on one channel: 1 leads the groups in `leaderships`, 2 receives. */
async function createFixture() {
  const time = new ManualTime();
  let receive: (from: BrokerId, body: Uint8Array) => void = () => {};
  const sent: Uint8Array[] = [];
  const silent = { broadcast: () => {}, on: () => {} };
  const leaderships: LedGroup[] = [];
  const ownTable = new LeaderTable(time);
  const speaker = new LeaderGossip({
    broker: brokerId(1),
    channel: {
      ...silent,
      broadcast: (_topic, body) => {
        sent.push(body);
        receive(brokerId(1), body);
      },
    },
    table: ownTable,
    ledGroups: () => leaderships,
    timers: time,
  });
  const table = new LeaderTable(time);
  const listener = new LeaderGossip({
    broker: brokerId(2),
    channel: {
      ...silent,
      on: (_topic, fn) => {
        receive = fn;
      },
    },
    table,
    ledGroups: () => [],
    timers: time,
  });
  await listener.start();
  await speaker.start();
  return {
    time,
    leaderships,
    speaker,
    ownTable,
    table,
    sent,
    receive: (body: Uint8Array) => receive(brokerId(1), body),
  };
}

describe("LeaderGossip", () => {
  it("publishes all changes of a turn in one message at its end", async () => {
    const { time, leaderships, speaker, table, sent } = await createFixture();
    leaderships.push({ group: groupNumber(4), term: 2 }, { group: groupNumber(5), term: 3 });
    for (const gained of leaderships) speaker.announceSoon(gained);
    time.advance(0);
    expect(sent).toHaveLength(1);
    expect(table.leaderOf(groupNumber(5))).toEqual({ leader: 1, term: 3 });
  });

  it("publishes the full list every second until it is stopped", async () => {
    const { time, leaderships, speaker, ownTable, table, sent } = await createFixture();
    leaderships.push({ group: groupNumber(4), term: 2 });
    time.advance(1_000);
    // The broker records itself as well, so it stays the current leader while it publishes.
    expect(ownTable.currentLeaderOf(groupNumber(4))).toEqual({ leader: 1, term: 2 });
    expect(table.leaderOf(groupNumber(4))).toEqual({ leader: 1, term: 2 });
    await speaker.stop();
    speaker.announceSoon({ group: groupNumber(5), term: 3 });
    time.advance(5_000);
    expect(sent).toHaveLength(1);
  });

  it("ignores invalid bytes", async () => {
    const { table, receive } = await createFixture();
    receive(new Uint8Array(13));
    expect(table.leaderOf(groupNumber(0))).toBeUndefined();
  });
});
