import { startTestCluster } from "@stratalog/testing";
import { expect, it } from "vitest";
import { releasedClient, releasedProgram } from "../kit/repository/releases.ts";

const OLD = releasedProgram("0.4.0", "a worker of 0.4.0 in a queue that keeps results") ?? "";

it.skipIf(OLD === "")("a worker of 0.4.0 completes jobs, which then have no result", async () => {
  await using cluster = await startTestCluster();
  await using log = cluster.connect();
  await log.admin().createQueue({ name: "mail", keepResultsMs: 3_600_000 });
  await using released = await releasedClient(OLD, cluster.addresses);
  await released.queue({ name: "mail" }).work({ name: "old", handler: () => "sent" });
  const queue = log.queue({ name: "mail" });
  const missing = { code: "RESULT_NOT_AVAILABLE", details: { outcome: "done" } };
  await expect(queue.result(await queue.add({ value: 1 }))).rejects.toMatchObject(missing);
  expect(await queue.history()).toMatchObject([{ worker: "old", problem: "its worker sent none" }]);
});
