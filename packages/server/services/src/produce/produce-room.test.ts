import { ByteBudget } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { expect, it } from "vitest";
import { ProduceRoom } from "./produce-room.ts";

const MIB = 1024 * 1024;

function crowded() {
  const time = new ManualTime();
  const room = new ProduceRoom(new ByteBudget(64 * MIB), time);
  const share = room.shareOf({});
  room.take(share, 100 * MIB);
  return { time, room, share };
}

it("counts a partition's excess only when it is very large, and gives everything back", () => {
  const { room, share } = crowded();
  expect([room.usedBytes, room.budget.usedBytes]).toEqual([100 * MIB, 16 * MIB]);
  room.take(share, 220 * MIB);
  expect(room.budget.isExhausted).toBe(true);
  room.release(share, 100 * MIB);
  room.release(share, 220 * MIB);
  expect([room.usedBytes, room.budget.usedBytes]).toEqual([0, 0]);
});

it("lets a limited number of unary calls wait for their partition, until their timeouts", async () => {
  const { time, room, share } = crowded();
  expect(room.wait(room.shareOf({}), MIB, 1_000)).toBeUndefined();
  const waits = [1_000, 2_000, 2_000].map((timeoutMs) => room.wait(share, 128 * MIB, timeoutMs));
  const outcomes = Promise.allSettled(waits.map(async (wait) => await wait));
  await time.advanceAsync(1_000);
  room.release(share, 100 * MIB);
  const refused = { reason: { code: "THROTTLED" } };
  expect(await outcomes).toMatchObject([refused, { status: "fulfilled" }, refused]);
  expect(time.pendingCount).toBe(0);
});

it("sets the bytes of stuck partitions aside, up to a limit, until they are answered", () => {
  const time = new ManualTime();
  const room = new ProduceRoom(new ByteBudget(64 * MIB), time);
  const replicas = Array.from({ length: 10 }, () => ({ isStuck: false }));
  const shares = replicas.map((replica) => room.shareOf(replica));
  for (const share of shares) room.take(share, 20 * MIB);
  time.advance(1_000);
  expect(room.budget.isExhausted).toBe(true);
  for (const replica of replicas) replica.isStuck = true;
  time.advance(100);
  expect([room.usedBytes, room.budget.usedBytes]).toEqual([200 * MIB, 0]);
  for (const share of shares) room.take(share, 10 * MIB);
  expect(room.budget.usedBytes).toBe((300 - 256) * MIB);
  for (const share of shares) room.release(share, 30 * MIB);
  expect([room.usedBytes, room.budget.usedBytes, time.pendingCount]).toEqual([0, 0, 0]);
});
