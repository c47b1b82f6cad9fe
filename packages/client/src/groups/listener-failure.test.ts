// Listeners of "assigned" that fail, for example because their database does.
import { CodedError } from "@stratalog/base";
import { until } from "@stratalog/base/testing";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { delay, FakeOrders, take, useSteppedTime } from "../testing/index.ts";

let orders: FakeOrders;

beforeEach(useSteppedTime);

beforeEach(async () => {
  orders = await FakeOrders.start();
  await orders.fillEvenly(4);
});

afterEach(() => orders.stop());

describe("a listener for new partitions is called again", () => {
  test("after a temporary failure, and the new partitions are read", async () => {
    const consumer = orders.member();
    let calls = 0;
    consumer.on("assigned", () => {
      if (++calls === 1) throw new CodedError("REQUEST_TIMED_OUT", "the database is busy");
    });
    expect(await take(consumer, 4)).toHaveLength(4);
    expect(calls).toBe(2);
  });

  test("when a new assignment arrives while it fails", async () => {
    const first = orders.member();
    const second = orders.member();
    const told: number[] = [];
    const loops: Promise<unknown>[] = [];
    first.on("assigned", async (partitions) => {
      if (told.push(partitions.length) > 1) return;
      loops.push(take(second, 1));
      await until(() => orders.group.members.size === 2);
      // The first member learns of the rebalance over a socket.
      await delay(50);
      throw new Error("the database is gone");
    });
    loops.push(take(first, 2));
    await Promise.all(loops);
    expect(told).toEqual([4, 2]);
  });
});
