import { startTestCluster } from "@stratalog/testing";
import { expect, test } from "vitest";

test("the reminder comes after a week", async () => {
  await using cluster = await startTestCluster({ clock: "virtual" });
  await using log = cluster.connect();
  await log.admin().createQueue({ name: "reminders", partitions: 1 });
  const queue = log.queue({ name: "reminders" });
  const sent: unknown[] = [];
  await queue.work({ handler: (job) => sent.push(job.text()) });

  await queue.add({ value: "your trial ends", delayMs: 7 * 86_400_000 });
  expect(await queue.counts()).toMatchObject({ delayed: 1 });
  await cluster.advance(7 * 86_400_000);
  await expect.poll(() => sent).toEqual(["your trial ends"]);
});
