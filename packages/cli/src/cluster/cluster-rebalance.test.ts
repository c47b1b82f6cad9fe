import { expect, it } from "vitest";
import { beginRebalance } from "./cluster-rebalance.ts";

it("a rebalance is requested again from a controller that does not know of it", async () => {
  const move = { reason: "balance", totalBytes: 10, copiedBytes: 0 };
  let repairs = [move];
  let requestCount = 0;
  const rebalance = ({ validateOnly }) => {
    if (!validateOnly) requestCount++;
    return Promise.resolve({ repairs, brokers: [] });
  };
  const { goal } = await beginRebalance({ rebalance }, { validateOnly: false });
  expect([await goal.check([move]), requestCount]).toEqual(["pending", 1]);
  // A new controller plans the same move, but has not begun it.
  expect([await goal.check([]), requestCount]).toEqual(["pending", 2]);
  repairs = [];
  expect([await goal.check([]), requestCount]).toEqual(["done", 2]);
});
