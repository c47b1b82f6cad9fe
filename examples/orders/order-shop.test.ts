import { MemorySnapshotStore } from "@stratalog/client";
import { startTestCluster } from "@stratalog/testing";
import { expect, test } from "vitest";
import { readOrders, runShop } from "./order-shop.ts";

test("every order is completed, the poisoned one after its redrive, and the refund's mail is first", async () => {
  await using cluster = await startTestCluster();
  await using log = cluster.connect();
  const report = await runShop(log, 20);
  expect(report.deadLetterReason).toBe("Error: there is no unicorn");
  expect(report.redriven).toBe(1);
  expect(report.mails).toHaveLength(21);
  expect(report.mails[0]).toBe("refund for order-1");
  expect(report.bankCalls).toBeGreaterThan(20);

  // The read model is a fold: a rebuild from the first event and a resume from a snapshot give the
  // same result.
  const store = new MemorySnapshotStore();
  const rebuilt = await readOrders(log, store);
  expect(rebuilt.size).toBe(20);
  expect([...rebuilt].filter(([, order]) => order.status !== "notified")).toMatchObject([
    ["order-1", { status: "refunded" }],
  ]);
  const resumed = await readOrders(log, store);
  expect([resumed.foldedCount, resumed.resumedKeys]).toEqual([0, 20]);
  expect(new Map(resumed)).toEqual(new Map(rebuilt));
});
