import { encodeJson, type GroupNumber } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { expect, it, vi } from "vitest";
import { KnownBounds } from "./known-bounds.ts";

const GROUPS = Array.from({ length: 3_000 }, (_, group) => group as GroupNumber);
const endsAt = (offset: number) =>
  encodeJson({ offsets: Array(1_000).fill(offset), starts: Array(1_000).fill(0) });

/** Broker 1 of three that lead in turn. It has replicas of the first two groups, which end at 5. */
function broker() {
  const time = new ManualTime();
  const call = vi.fn(async () => endsAt(70));
  const local = {
    brokerId: 1,
    leaders: { leaderOf: (group: number) => ({ leader: 1 + (group % 3) }) },
    isUp: () => true,
    calls: { handle() {}, call },
    steadyTime: { timers: time },
  };
  const own = { replica: { service: { logStartOffset: 0, highWatermark: 5 } } } as never;
  const ends = new KnownBounds(local as never, {
    runningReplica: (group) => (group < 2 ? own : undefined),
  });
  const first = () => GROUPS.slice(0, 3).map((group) => ends.boundsOf(group)?.end);
  return { time, call, first, refresh: (groups = GROUPS) => ends.refresh(new Set(groups)) };
}

it("each leader is asked once, and its answer is kept through failures while it is needed", async () => {
  const { call, first, refresh } = broker();
  await refresh();
  expect(call).toHaveBeenCalledTimes(2);
  call.mockRejectedValueOnce(new Error("down")).mockResolvedValueOnce(endsAt(0));
  await refresh();
  expect(first()).toEqual([5, 70, 70]);
  await refresh([]);
  expect(first()).toEqual([5, 5, undefined]);
});

it("a slow leader is not waited for or asked again, and its late answer counts", async () => {
  const { time, call, first, refresh } = broker();
  const late = Promise.withResolvers<Uint8Array>();
  call.mockReturnValue(late.promise);
  const waiting = refresh();
  time.advance(500);
  await waiting;
  await refresh();
  expect(call).toHaveBeenCalledTimes(2);
  late.resolve(endsAt(90));
  await new Promise(setImmediate);
  expect(first()).toEqual([5, 90, 90]);
});
