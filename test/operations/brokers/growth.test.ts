import { DEADLINES } from "@stratalog/base/testing";
import { connect } from "@stratalog/client";
import { expect, it } from "vitest";
import { NumberedLoad } from "../../kit/loads/numbered-load.ts";
import { Operator } from "../../kit/strata/operator.ts";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";

it("one broker with data becomes three under a producer and a group, which then outlive it", async () => {
  await using cluster = await ProcessCluster.start({
    brokers: 1,
    settings: { "groups.topic.num.partitions": 2 },
  });
  await using client = connect({
    brokers: cluster.addresses,
    requestTimeoutMs: DEADLINES.requestMs,
  });
  const operator = new Operator(cluster, client.admin());
  await client.admin().createTopic({ name: "orders", partitions: 2 });
  await client.admin().createTopic({ name: "chosen", replicationFactor: 1 });
  const load = new NumberedLoad(client, {
    topic: "orders",
    partitionCount: 2,
    recordsPerSecond: 200,
  });
  await load.start(2_000);

  await Promise.all([operator.addBroker(2), operator.addBroker(3)]);
  expect(await operator.run("topic alter chosen -r 3")).toContain("has 3 replicas");
  await operator.allOn([1, 2, 3]);

  await operator.addBroker(4);
  expect(await operator.run("cluster decommission 1")).toContain("broker 1 left the cluster");
  await cluster.broker(1).kill();
  await operator.allOn([2, 3, 4]);
  expect(await load.finish()).toBeGreaterThan(4_000);
});
