import { type BrokerId, brokerId, groupNumber } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { describe, expect, it } from "vitest";
import { ReplicaReports } from "./replica-reports.ts";

const GROUP = groupNumber(4);

/** Brokers 1 and 2 report what `troubled` has for them, and 3 listens. */
function createFixture() {
  const time = new ManualTime();
  const state = { leader: 1, troubled: new Map<number, readonly number[]>() };
  let receive: (from: BrokerId, body: Uint8Array) => void = () => {};
  const start = (id: number): ReplicaReports => {
    const reports = new ReplicaReports({
      channel: {
        broadcast: (_topic, body) => {
          if (id !== 3) receive(brokerId(id), body);
        },
        on: (_topic, handler) => {
          if (id === 3) receive = handler;
        },
      },
      timers: time,
      troubled: () =>
        (state.troubled.get(id) ?? []).map((each) => ({ group: GROUP, brokerId: brokerId(each) })),
      leaderOf: () => brokerId(state.leader),
    });
    reports.start();
    return reports;
  };
  return { time, state, first: start(1), second: start(2), listener: start(3) };
}

describe("ReplicaReports", () => {
  it("tell who lags and who is damaged, and when that is over", () => {
    const { time, state, listener } = createFixture();
    const heard = () => [listener.laggingBrokers(GROUP), listener.damagedBrokers(GROUP)];
    state.troubled.set(1, [2, 3]).set(2, [2]);
    time.advance(2_000);
    expect(heard()).toEqual([[2, 3], [2]]);
    state.troubled.clear();
    time.advance(1_000);
    expect(heard()).toEqual([[], []]);
  });

  it("hold across an election until the new leader reports, and ignore the old one", () => {
    const { time, state, second, listener } = createFixture();
    state.troubled.set(1, [3]);
    time.advance(1_000);
    state.leader = 2;
    second.stop();
    state.troubled.set(1, [2]);
    time.advance(1_000);
    expect(listener.laggingBrokers(GROUP)).toEqual([3]);
    second.start();
    time.advance(1_000);
    expect(listener.laggingBrokers(GROUP)).toEqual([]);
  });
});
