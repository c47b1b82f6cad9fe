import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { silentLogger } from "@stratalog/base";
import { connect } from "@stratalog/client";
import { DELETED_TOPIC_LIMITS } from "@stratalog/metadata";
import { expect, it } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { useShortLivedTopics } from "../../kit/loads/short-lived-topics.ts";
import { eventually } from "../../kit/waits/eventually.ts";

const PARTITIONS = 4;
/** The latest deletion is kept besides the limit. */
const KEPT_COUNT = DELETED_TOPIC_LIMITS.minorPartitions / PARTITIONS + 1;

it("a test suite's deleted topics leave only a fixed number of files", async () => {
  const settings = { "num.partitions": PARTITIONS };
  await using cluster = await ProcessCluster.start({ brokers: 1, settings });
  await using log = connect({ brokers: cluster.addresses, logger: silentLogger });
  const logs = join(cluster.broker(1).plan.directory, "data", "groups");
  const names = Array.from({ length: 4 * KEPT_COUNT }, (_, at) => `test-${at}`);
  await useShortLivedTopics(log, names);
  await useShortLivedTopics(log, ["last"]);

  const deleted = await log.admin().listDeletedTopics();
  expect(deleted).toHaveLength(KEPT_COUNT);
  await eventually("only the kept partitions and the controller have a folder", async () => {
    return (await readdir(logs)).length <= KEPT_COUNT * PARTITIONS + 1;
  });
  await log.admin().undeleteTopic({ name: "last" });
  const keys = [];
  for await (const record of log.replay({ topic: "last" })) keys.push(String(record.key));
  expect(keys.toSorted()).toEqual(["ann", "bob", "cleo"]);
});
