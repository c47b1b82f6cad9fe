import { brokerId, silentLogger } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { modelOf } from "@stratalog/metadata/testing";
import { expect, it, vi } from "vitest";
import type { FeatureLevelGate } from "./feature-level-gate.ts";
import { feedParent } from "./feed-parent.ts";
import { MetadataFeed } from "./metadata-feed.ts";
import { MetadataFollower } from "./metadata-follower.ts";
import { FakeCallNetwork } from "./testing/fake-call-network.ts";

const IDS = Array.from({ length: 16 }, (_, at) => brokerId(at + 1));
const VOTERS = IDS.slice(0, 3);
const { image } = modelOf(IDS.length);

/** Brokers 4 to 6 fetch from voter 1, and 13 to 15 from broker 4. */
async function startTree() {
  const time = new ManualTime();
  const network = new FakeCallNetwork(time);
  const gate = { show: () => undefined } as unknown as FeatureLevelGate;
  const brokers = IDS.map((self) => {
    const calls = network.calls(self);
    const feed = new MetadataFeed({ gate, timers: time, calls });
    void feed.add({ state: image, index: 1, afterIndex: 0, records: undefined });
    const follower = new MetadataFollower({
      self,
      feed,
      voters: () => VOTERS,
      peers: () => IDS.filter((id) => id !== self),
      isNeeded: () => !VOTERS.includes(self),
      calls,
      timers: time,
      logger: silentLogger,
    });
    return { self, feed, follower, call: vi.spyOn(calls, "call") };
  });
  for (const { follower } of brokers) follower.start();
  await time.advanceAsync(10);
  const commit = (): void => {
    const records = [{ type: "producer-ids-allocated", nextProducerId: 9 }] as const;
    for (const { feed } of brokers.slice(0, VOTERS.length)) {
      void feed.add({ state: image, index: 2, afterIndex: 1, records });
    }
  };
  const behind = () => brokers.filter(({ feed }) => feed.newest.index < 2).map(({ self }) => self);
  return { time, network, brokers, commit, behind };
}

it("a change reaches all brokers at once, and none sends it to more than three", async () => {
  const { time, brokers, commit, behind } = await startTree();
  commit();
  await time.advanceAsync(10);
  expect(behind()).toEqual([]);
  const asked = brokers.flatMap(({ call }) => [...new Set(call.mock.calls.map(([peer]) => peer))]);
  expect(Math.max(...IDS.map((id) => asked.filter((peer) => peer === id).length))).toBe(3);
});

it("a broker gets changes from the voters when its parent answers and has none", async () => {
  const { time, network, commit, behind } = await startTree();
  for (const id of VOTERS) network.cut(id, brokerId(4));
  commit();
  await time.advanceAsync(10);
  expect(behind()).toEqual([4, 13, 14, 15]);
  await time.advanceAsync(5_100);
  expect(behind()).toEqual([4]);
});

it("a parent that is down is skipped", () => {
  const parentWithout = (...down: readonly number[]) =>
    feedParent(
      image,
      brokerId(13),
      IDS.filter((id) => !down.includes(id)),
    );
  expect([parentWithout(), parentWithout(4), parentWithout(4, 1)]).toEqual([4, 1, undefined]);
});
