import { expect, it } from "vitest";
import { brokersAfter } from "./cluster-move.ts";

const after = (from: number[] | undefined, to: number[]) =>
  brokersAfter([3, 1, 2], { topic: "orders", partition: 0, from, to });

it("a new broker takes the place of the old one, also that of the preferred leader", () => {
  expect(after([2, 3], [4, 5])).toEqual([5, 1, 4]);
  expect(after(undefined, [1, 2, 3])).toEqual([1, 2, 3]);
});

it("a move may be repeated, and one that cannot be meant says where the partition is", () => {
  expect(after([4], [1])).toEqual([3, 1, 2]);
  expect(() => after([4], [5])).toThrow("orders/0 is on brokers 3, 1, 2");
  expect(() => after([1], [2])).toThrow("orders/0 is on brokers 3, 1, 2");
});
