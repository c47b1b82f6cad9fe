import { startTestCluster } from "@stratalog/testing";
import { expect, test } from "vitest";

test("the report runs every night, even when the clocks change", async () => {
  await using cluster = await startTestCluster({ clock: "virtual", startAt: "2026-03-25T12:00Z" });
  await using log = cluster.connect();
  await log.admin().createQueue({ name: "reports" });
  const reports = log.queue({ name: "reports" });
  await reports.schedule({ name: "nightly", cron: "30 2 * * *", timeZone: "Europe/Berlin" });
  const runs: unknown[] = [];
  await reports.work({ handler: (job) => runs.push(job.scheduledAt) });

  await cluster.advance(7 * 86_400_000);

  expect(runs).toHaveLength(7);
});
