import { connect } from "@stratalog/client";
import { startTestCluster } from "@stratalog/testing";
import { expect, test } from "vitest";
import { RunningApplication, TOPICS } from "./running-application.ts";

test("the application continues after a new deployment, and notices work that is repeated", async () => {
  await using cluster = await startTestCluster();
  const options = { brokers: cluster.addresses };
  await using application = await RunningApplication.start(options);
  await application.redeploy(options);
  await application.finish();
  expect(application.failedSends).toEqual([]);

  await using log = connect(options);
  await log.admin().deleteQueue(TOPICS.jobs);
  await log.admin().createQueue({ name: TOPICS.jobs, from: "earliest" });
  await application.redeploy(options);
  await expect(application.finish()).rejects.toThrow("ran again");
});
