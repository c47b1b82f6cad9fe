import { setTimeout as delay } from "node:timers/promises";
import { expect, it } from "vitest";
import { startTestCluster } from "@stratalog/testing";

it("a transform follows an early seek, and stays paused when it inherits a partition", async () => {
  await using cluster = await startTestCluster();
  await using log = cluster.connect();
  const admin = log.admin();
  for (const name of ["orders", "invoices"]) await admin.createTopic({ name, partitions: 2 });
  const records = [0, 1].map((partition) => ({ partition, value: "order" }));
  await log.producer().sendBatch({ topic: "orders", records });
  const options = { group: "billing", topics: ["orders"] };
  const [staying, leaving] = [log.consumer(options), log.consumer(options)];
  const seen: number[] = [];
  await staying.seekTo("earliest");
  staying.pause();
  const transforming = staying.transform({
    handler({ partition }) {
      seen.push(partition);
      return { topic: "invoices", value: "invoice" };
    },
  });
  await expect.poll(() => staying.status.state).toBe("paused");
  leaving.pause();
  const running = leaving.run({ handler: () => {} });
  await expect.poll(() => leaving.assignment.length).toBe(1);
  await Promise.all([leaving.close(), running]);
  await expect.poll(() => staying.assignment.length).toBe(2);
  await delay(200);
  expect(seen).toEqual([]);

  staying.resume();
  await admin.waitForGroup("billing", { to: "end", topic: "orders" });
  expect(seen.toSorted((a, b) => a - b)).toEqual([0, 1]);
  await Promise.all([staying.close(), transforming]);
});
