import { type BrokerId, brokerId, silentLogger } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { expect, test } from "vitest";
import { BrokerDrain } from "./broker-drain.ts";

type Receive = (from: BrokerId, body: Uint8Array) => void;

const [one, two] = [brokerId(1), brokerId(2)] as const;

/** Two connected brokers. The first leads groups, which the other takes unless it refuses. */
function neighbours() {
  const time = new ManualTime();
  const ears = new Map<BrokerId, Receive>();
  const state = { leads: 3, refuses: false, offers: 0, isConnected: true };
  const drains = [one, two].map(
    (broker) =>
      new BrokerDrain({
        broker,
        channel: {
          on: (_topic, receive) => ears.set(broker, receive),
          broadcast: (_topic, body) => {
            if (state.isConnected) ears.get(broker === one ? two : one)?.(broker, body);
          },
        },
        incarnationOf: () => "start",
        leaderships: () => ({ leaderCount: broker === one ? state.leads : 0, stuck: [] }),
        handOver: () => {
          if (state.leads > 0) state.offers++;
          if (!state.refuses) state.leads = 0;
          return Promise.resolve({ notTaken: state.leads });
        },
        wallClock: time,
        clock: time,
        timers: time,
        logger: silentLogger,
      }),
  );
  return { time, state, drain: drains[0]!, other: drains[1]! };
}

test("a drained broker gives away what it leads, also what it gets later, until its time is over", async () => {
  const { time, state, drain, other } = neighbours();
  drain.change(60_000);
  await time.advanceAsync(0);
  expect(state.leads).toBe(0);
  expect(other.untilMs(one)).toBe(drain.untilMs(one));
  state.leads = 1;
  await time.advanceAsync(1_000);
  expect(state.leads).toBe(0);
  await time.advanceAsync(58_000);
  expect([drain.isDrained(one), other.isDrained(one)]).toEqual([true, true]);
  await time.advanceAsync(1_000);
  expect([drain.isDrained(one), other.isDrained(one)]).toEqual([false, false]);
  state.leads = 1;
  await time.advanceAsync(60_000);
  expect(state.leads).toBe(1);
});

test("a drain ends early, and the other brokers hear of it", async () => {
  const { time, drain, other } = neighbours();
  drain.change(60_000);
  await time.advanceAsync(2_000);
  expect(drain.change(0).untilMs).toBeUndefined();
  expect(other.isDrained(one)).toBe(false);
});

test("a drained broker that falls silent counts as drained no more", async () => {
  const { time, state, drain, other } = neighbours();
  drain.change(3_600_000);
  state.isConnected = false;
  await time.advanceAsync(6_000);
  expect(other.isDrained(one)).toBe(false);
});

test("a leadership that nobody takes is offered again after a pause", async () => {
  const { time, state, drain } = neighbours();
  state.refuses = true;
  drain.change(60_000);
  await time.advanceAsync(9_000);
  expect(state.offers).toBe(1);
  state.refuses = false;
  await time.advanceAsync(3_000);
  expect(state).toMatchObject({ offers: 2, leads: 0 });
});
