import { brokerId } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { ALL_BROKERS, emptyImage, type MetadataRecord, replayMetadata } from "@stratalog/metadata";
import { expect, it } from "vitest";
import { CopyPacer } from "./copy-pacer.ts";
import { throttleOf } from "./move-throttle.ts";

const NONE = Number.POSITIVE_INFINITY;
const MIB = 1024 * 1024;

function rate(name: string, side: string, value: string): MetadataRecord {
  const settings = { [`${side}.replication.throttled.rate`]: value };
  return { type: "settings-changed", owner: "broker", name, settings };
}

const image = [
  rate("1", "leader", "100"),
  rate("2", "follower", "200"),
  rate(ALL_BROKERS, "follower", "300"),
].reduce(replayMetadata, emptyImage());

it.each([
  [{ leader: "0:1", follower: "0:2" }, 2, 100],
  [{ leader: "0:4", follower: "1:3, 0:2" }, 2, 200],
  [{ leader: "", follower: "*" }, 3, 300],
  [{ leader: "1:1", follower: "0:3" }, 2, NONE],
])("with the lists %j a copy from broker 1 to %i takes %d", (lists, receiver, expected) => {
  const config = {
    "leader.replication.throttled.replicas": lists.leader,
    "follower.replication.throttled.replicas": lists.follower,
  };
  const move = { topic: { config }, partition: 0, source: brokerId(1) };
  expect(throttleOf(image, { ...move, receiver: brokerId(receiver) })).toBe(expected);
});

it("throttled copies share their rate, and a copy beside them gets the rest of the budget", async () => {
  const time = new ManualTime();
  const pacer = new CopyPacer({
    time: { clock: time, timers: time },
    limitBytesPerSecond: 8 * MIB,
    ownLoad: () => "idle",
  });
  const stopped = new AbortController();
  const copies = [MIB, MIB, NONE].map((throttle) => ({ throttle, copiedMib: 0 }));
  const running = copies.map(async (copy) => {
    pacer.follow({ load: "idle", growthBytesPerSecond: 0, refresh: () => {} });
    for (;;) {
      const sizeBytes = await pacer.nextPiece(NONE, copy.throttle, stopped.signal);
      copy.copiedMib += sizeBytes / MIB;
    }
  });
  for (let step = 0; step < 1_000; step++) {
    await new Promise(setImmediate);
    time.advance(10);
  }
  stopped.abort();
  await Promise.allSettled(running);
  const [one = 0, two = 0, free = 0] = copies.map(({ copiedMib }) => copiedMib);
  expect(one + two).toBeGreaterThan(5);
  expect(one + two).toBeLessThan(10.5);
  expect(free).toBeGreaterThan(60);
});
