import { ByteBudget } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { expect, it } from "vitest";
import { ProduceBackpressure } from "./produce-backpressure.ts";

const MIB = 1024 * 1024;

function crowded() {
  const time = new ManualTime();
  const backpressure = new ProduceBackpressure(new ByteBudget(64 * MIB), time);
  const share = backpressure.shareOf({});
  backpressure.take(share, 100 * MIB);
  return { time, backpressure, share };
}

it("counts a partition's excess only when it is very large, and gives everything back", () => {
  const { backpressure, share } = crowded();
  expect([backpressure.usedBytes, backpressure.budget.usedBytes]).toEqual([100 * MIB, 16 * MIB]);
  backpressure.take(share, 220 * MIB);
  expect(backpressure.budget.isExhausted).toBe(true);
  backpressure.release(share, 100 * MIB);
  backpressure.release(share, 220 * MIB);
  expect([backpressure.usedBytes, backpressure.budget.usedBytes]).toEqual([0, 0]);
});

it("lets a limited number of unary calls wait for their partition, until their timeouts", async () => {
  const { time, backpressure, share } = crowded();
  expect(backpressure.wait(backpressure.shareOf({}), MIB, 1_000)).toBeUndefined();
  const waits = [1_000, 2_000, 2_000].map((timeoutMs) =>
    backpressure.wait(share, 128 * MIB, timeoutMs),
  );
  const outcomes = Promise.allSettled(waits.map(async (wait) => await wait));
  await time.advanceAsync(1_000);
  backpressure.release(share, 100 * MIB);
  const refused = { reason: { code: "THROTTLED" } };
  expect(await outcomes).toMatchObject([refused, { status: "fulfilled" }, refused]);
  expect(time.pendingCount).toBe(0);
});

it("exempts the bytes of stuck partitions, up to a limit, until they are answered", () => {
  const time = new ManualTime();
  const backpressure = new ProduceBackpressure(new ByteBudget(64 * MIB), time);
  const replicas = Array.from({ length: 10 }, () => ({ isStuck: false }));
  const shares = replicas.map((replica) => backpressure.shareOf(replica));
  for (const share of shares) backpressure.take(share, 20 * MIB);
  time.advance(1_000);
  expect(backpressure.budget.isExhausted).toBe(true);
  for (const replica of replicas) replica.isStuck = true;
  time.advance(100);
  expect([backpressure.usedBytes, backpressure.budget.usedBytes]).toEqual([200 * MIB, 0]);
  for (const share of shares) backpressure.take(share, 10 * MIB);
  expect(backpressure.budget.usedBytes).toBe((300 - 256) * MIB);
  for (const share of shares) backpressure.release(share, 30 * MIB);
  expect([backpressure.usedBytes, backpressure.budget.usedBytes, time.pendingCount]).toEqual([
    0, 0, 0,
  ]);
});
