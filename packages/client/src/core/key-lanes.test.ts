import { describe, expect, it } from "vitest";
import { KeyLanes } from "./key-lanes.ts";
import type { PartitionQueue } from "./partition-queue.ts";

/** Lanes whose queues are busy from `take` until the test empties them. */
function lanes() {
  const queues: { number: number; isEmpty: boolean }[] = [];
  const all = new KeyLanes((number) => {
    queues.push({ number, isEmpty: true });
    return queues[number] as unknown as PartitionQueue;
  });
  const take = (keyHash: number): number => {
    const queue = all.take(keyHash) as unknown as (typeof queues)[number];
    queue.isEmpty = false;
    return queue.number;
  };
  return { queues, take, release: (keyHash: number) => all.release(keyHash) };
}

describe("the lanes of a partition", () => {
  it("give each busy key a queue of its own, and use an empty one again", () => {
    const { queues, take, release } = lanes();
    expect([take(7), take(8), take(7)]).toEqual([0, 1, 0]);
    release(8);
    queues[1].isEmpty = true;
    expect([take(9), take(8)]).toEqual([1, 2]);
  });

  it("keep a key in its queue until its last append has ended", () => {
    const { queues, take, release } = lanes();
    expect([take(1), take(7), take(7)]).toEqual([0, 1, 1]);
    queues[0].isEmpty = true;
    release(7);
    expect(take(7)).toBe(1);
    release(7);
    release(7);
    expect(take(7)).toBe(0);
  });

  it("are at most 64, which further keys share in turn", () => {
    const { queues, take } = lanes();
    const numbers = Array.from({ length: 130 }, (_, keyHash) => take(keyHash));
    expect(queues).toHaveLength(64);
    expect(numbers).toEqual(numbers.map((_, keyHash) => keyHash % 64));
  });
});
