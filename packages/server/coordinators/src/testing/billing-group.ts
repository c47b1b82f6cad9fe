import type { BrokerId } from "@stratalog/base";
import { CoordinatorCluster } from "./coordinator-cluster.ts";
import { FakeMember } from "./fake-member.ts";

/** Three brokers with the topic "orders" and a coordinator for the group "billing". */
export async function billingCluster(): Promise<CoordinatorCluster> {
  const cluster = new CoordinatorCluster(3);
  cluster.createTopic("orders", 4);
  const found = cluster.broker(1).coordinators.findCoordinator("billing", { timeoutMs: 500 });
  found.catch(() => {});
  await cluster.run(100);
  await cluster.host();
  await cluster.run(50);
  await found;
  return cluster;
}

/** Steps of the group "billing". `cluster` returns the cluster of the running test. */
export function billingSteps(cluster: () => CoordinatorCluster) {
  async function coordinatorOf(groupId: string): Promise<BrokerId> {
    const found = cluster().broker(2).coordinators.findCoordinator(groupId, { timeoutMs: 500 });
    await cluster().run(20);
    return found;
  }

  /** Settles a promise while time passes. */
  async function soon<T>(answer: Promise<T>): Promise<T> {
    answer.catch(() => {});
    await cluster().run(20);
    return answer;
  }

  async function members(count: number): Promise<FakeMember[]> {
    const all = Array.from(
      { length: count },
      (_, i) => new FakeMember(cluster(), "billing", i + 1),
    );
    for (const member of all) await member.join();
    await cluster().run(20);
    return all;
  }

  async function committedOffset(partition: number): Promise<number | undefined> {
    const { coordinators } = cluster().broker(await coordinatorOf("billing"));
    const wanted = [{ topic: "orders", partitions: [partition] }];
    const offsets = await soon(coordinators.fetchOffsets("billing", wanted));
    return offsets[0]?.offset;
  }

  return { coordinatorOf, soon, members, committedOffset };
}
