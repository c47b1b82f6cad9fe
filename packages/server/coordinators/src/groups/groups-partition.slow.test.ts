import { brokerId } from "@stratalog/base";
import { beforeEach, expect, test } from "vitest";
import { CoordinatorCluster, OFFSETS_RETENTION_MS } from "../testing/coordinator-cluster.ts";
import { FakeMember } from "../testing/fake-member.ts";

let cluster: CoordinatorCluster;

beforeEach(async () => {
  cluster = new CoordinatorCluster(2);
  cluster.createTopic("orders", 4);
  const found = cluster.broker(1).coordinators.findCoordinator("billing", { timeoutMs: 500 });
  await cluster.run(100);
  await cluster.host();
  await cluster.run(50);
  await found;
});

test("any number of unused groups is deleted in one search", async () => {
  const { coordinators } = cluster.broker(1);
  const offsets = [{ topic: "orders", partition: 3, offset: 12, metadata: "" }];
  const commits = Array.from({ length: 2_500 }, (_, number) =>
    coordinators.commitOffsets({ groupId: `group-${number}`, offsets }),
  );
  await cluster.run(100);
  await Promise.all(commits);
  // They are looked for every ten minutes.
  await cluster.run(OFFSETS_RETENTION_MS + 610_000);
  expect([...coordinators.ledGroups()]).toHaveLength(0);
});

test("a new coordinator removes no topic from its groups while its metadata may be incomplete", async () => {
  const member = new FakeMember(cluster, "billing", 1);
  await member.join();
  await cluster.run(500);
  // After a crash of all: the snapshot of the metadata is older than the topic.
  const { image, appliedIndex } = cluster.view;
  const { topicIds, topics } = image;
  const without = topics.without(topicIds.get("orders") ?? ("" as never));
  const behind = { ...image, topics: without, topicIds: topicIds.without("orders") };
  cluster.isCurrent = false;
  cluster.view.replace(behind, appliedIndex);
  cluster.failOver(brokerId(1));
  await cluster.run(500);
  await member.join();
  expect(member.owned).toEqual([0, 1, 2, 3]);
  const told = member.heard.length;
  cluster.view.replace(image, appliedIndex);
  cluster.isCurrent = true;
  await cluster.run(500);
  expect(member.heard.slice(told)).toEqual([]);
  // Topics that are missing from the older view must not count as deleted.
  cluster.view.replace(behind, appliedIndex);
  await cluster.run(500);
  expect(member.owned).toEqual([]);
});
