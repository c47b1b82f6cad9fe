import { setTimeout } from "node:timers/promises";
import { startTestCluster } from "@stratalog/testing";
import { expect, test } from "vitest";
import { startApp } from "./app.ts";
import { Mailer, OrdersService } from "./orders-module.ts";

test("an order gets its receipt, and the shutdown waits for the mail", async () => {
  await using cluster = await startTestCluster();
  const app = await startApp(cluster.addresses);
  const steps: string[] = [];
  app.get(Mailer).sendReceipt = async ({ id }) => {
    steps.push(`sending ${id}`);
    await setTimeout(500);
    steps.push(`sent ${id}`);
  };

  try {
    await app.get(OrdersService).place({ id: "o-1", email: "customer@example.com" });
    await expect.poll(() => steps).toContain("sending o-1");
  } finally {
    await app.close();
  }

  expect(steps).toEqual(["sending o-1", "sent o-1"]);
  await using log = cluster.connect();
  expect(await log.queue({ name: "receipts" }).counts()).toMatchObject({ waiting: 0, locked: 0 });
  expect(await log.admin().describeGroup("billing")).toMatchObject({ members: [] });
});
