import { brokerId } from "@stratalog/base";
import { GROUPS_TOPIC } from "@stratalog/groups";
import { topicByName } from "@stratalog/metadata";
import { beforeEach, describe, expect, it } from "vitest";
import { billingCluster, billingSteps } from "../testing/billing-group.ts";
import { CoordinatorCluster, OFFSETS_RETENTION_MS } from "../testing/coordinator-cluster.ts";
import { FakeMember } from "../testing/fake-member.ts";

let cluster: CoordinatorCluster;
const { coordinatorOf, soon, members, committedOffset } = billingSteps(() => cluster);

beforeEach(async () => {
  cluster = await billingCluster();
});

describe("GroupCoordinators", () => {
  it("make the groups' topic on first use, with replicas for every broker", () => {
    const topic = topicByName(cluster.view.image, GROUPS_TOPIC);
    expect(topic).toMatchObject({ kind: "coordinator", replicationFactor: 3 });
    expect(topic?.partitions).toHaveLength(2);
  });

  it("commit offsets of members, and refuse those of non-members", async () => {
    const [first, second] = await members(2);
    first!.commit(7, 0, 41);
    second!.commit(8, 0, 99);
    await cluster.run(20);
    expect(first!.heard.at(-1)).toEqual({ type: "committed", correlation: 7 });
    expect(second!.heard.at(-1)).toMatchObject({
      correlation: 8,
      error: { code: "FENCED_MEMBER_EPOCH" },
    });
    expect(await committedOffset(0)).toBe(41);
    expect(await committedOffset(3)).toBe(-1);
  });

  it("bound the commits of a member that are in flight", async () => {
    const [first] = await members(1);
    for (let i = 0; i < 70; i++) first!.commit(i, 0, i);
    await cluster.run(20);
    const refused = first!.heard.filter((message) => {
      return message.type === "committed" && message.error?.code === "THROTTLED";
    });
    expect(refused).toHaveLength(6);
    expect(await committedOffset(0)).toBe(63);
  });

  it("fail over without moving a partition or losing an offset", async () => {
    const [first, second] = await members(2);
    first!.commit(1, 0, 5);
    await cluster.run(20);
    const before = await coordinatorOf("billing");
    cluster.failOver(before);
    await cluster.run(20);
    expect(first!.last).toBe("moved");
    expect(await coordinatorOf("billing")).not.toBe(before);
    for (const member of [first!, second!]) await member.join();
    await cluster.run(60);
    expect([first!.owned, second!.owned]).toEqual([
      [0, 1],
      [2, 3],
    ]);
    first!.commit(2, 1, 6);
    await cluster.run(20);
    expect(first!.heard.at(-1)).toEqual({ type: "committed", correlation: 2 });
    expect(await committedOffset(0)).toBe(5);
    expect(await committedOffset(1)).toBe(6);
  });

  it("give every member a whole session after a failover", async () => {
    const [first, second] = await members(2);
    await cluster.run(40_000);
    cluster.failOver(await coordinatorOf("billing"));
    await cluster.run(10_000);
    for (const member of [first!, second!]) await member.join();
    expect([first!.owned, second!.owned]).toEqual([
      [0, 1],
      [2, 3],
    ]);
  });

  it("remove members that do not come back after a failover", async () => {
    await members(2);
    cluster.failOver(await coordinatorOf("billing"));
    await cluster.run(50_000);
    const { coordinators } = cluster.broker(await coordinatorOf("billing"));
    expect(await soon(coordinators.describeGroup("billing"))).toMatchObject({ state: "empty" });
  });

  it("restore their state after all of them restarted", async () => {
    const [first] = await members(1);
    first!.commit(1, 2, 77);
    await cluster.run(20);
    first!.cut();
    for (const broker of cluster.brokers) await cluster.restart(broker);
    cluster.failOver(brokerId(1));
    await cluster.run(20);
    expect(await committedOffset(2)).toBe(77);
    await first!.join();
    expect(first!.owned).toEqual([0, 1, 2, 3]);
    expect(first!.last).toBe("assign");
  });

  it("follow topics that grow, come and go", async () => {
    const [first] = await members(1);
    cluster.change({ type: "add-partitions", name: "orders", partitionCount: 6 });
    await cluster.run(500);
    expect(first!.owned).toEqual([0, 1, 2, 3, 4, 5]);
    first!.commit(1, 5, 9);
    await cluster.run(20);
    cluster.change({ type: "delete-topic", name: "orders" });
    await cluster.run(500);
    expect(first!.owned).toEqual([]);
    cluster.createTopic("orders", 2);
    await cluster.run(500);
    expect(first!.owned).toEqual([0, 1]);
    const { coordinators } = cluster.broker(await coordinatorOf("billing"));
    expect(await soon(coordinators.fetchOffsets("billing", "all"))).toEqual([]);
  });

  it("follow prefixes, and say which partitions came after the group", async () => {
    const member = new FakeMember(cluster, "billing", 1);
    member.topicPrefixes = ["orders"];
    await member.join();
    await cluster.run(20);
    expect(member.owned).toEqual([0, 1, 2, 3]);
    cluster.change({ type: "add-partitions", name: "orders", partitionCount: 5 });
    cluster.createTopic("orders.late", 1);
    await cluster.run(1_000);
    expect(member.owned).toEqual([0, 1, 2, 3, 4, 0]);
    const { coordinators } = cluster.broker(await coordinatorOf("billing"));
    const wanted = ["orders", "orders.late"].map((topic) => ({ topic, partitions: [0, 4] }));
    const offsets = await soon(coordinators.fetchOffsets("billing", wanted));
    expect(offsets.map(({ offset }) => offset)).toEqual([-1, -1, -1, -1]);
    expect(offsets.map(({ fromFirst }) => fromFirst)).toEqual([false, true, true, true]);
    const described = await soon(coordinators.describeGroup("billing"));
    expect(described.members[0]).toMatchObject({ topicPrefixes: ["orders"] });
  });

  it("assign a new topic in every one of many groups", async () => {
    for (let number = 0; number < 300; number++) cluster.createTopic(`shop-${number}`, 1);
    const all = Array.from({ length: 12 }, (_, i) => new FakeMember(cluster, `group-${i}`, i + 1));
    for (const member of all) {
      member.topics = [];
      member.topicPrefixes = ["shop-"];
      await member.join();
    }
    cluster.createTopic("shop-new", 1);
    await cluster.run(1_000);
    expect(all.map(({ owned }) => owned.length)).toEqual(all.map(() => 301));
  });

  it("report no coordinator while the partition has no leader", async () => {
    const empty = new CoordinatorCluster(3);
    const found = empty.broker(1).coordinators.findCoordinator("billing", { timeoutMs: 200 });
    const failed = expect(found).rejects.toMatchObject({ code: "COORDINATOR_NOT_AVAILABLE" });
    await empty.run(500);
    await failed;
  });

  it("make the groups' topic for a call that did not look for its coordinator first", async () => {
    const empty = new CoordinatorCluster(1);
    const offsets = empty.broker(1).coordinators.fetchOffsets("billing", "all");
    await empty.run(100);
    await empty.host();
    await empty.run(100);
    expect(await offsets).toEqual([]);
  });

  it("name the coordinator when it is another broker", async () => {
    const leader = await coordinatorOf("billing");
    const other = cluster.brokers.find(({ id }) => id !== leader)!;
    await expect(soon(other.coordinators.describeGroup("billing"))).rejects.toMatchObject({
      code: "NOT_COORDINATOR",
      details: { leaderId: leader },
    });
    const member = new FakeMember(cluster, "billing", 1);
    member.joinAt(other.id);
    await cluster.run(20);
    expect(member.heard).toMatchObject([{ type: "moved", error: { code: "NOT_COORDINATOR" } }]);
  });

  it("list, describe and delete groups, and take commits by hand", async () => {
    const [first] = await members(1);
    const { coordinators } = cluster.broker(await coordinatorOf("billing"));
    expect(await soon(coordinators.listGroups())).toContainEqual({
      groupId: "billing",
      state: "stable",
      memberCount: 1,
    });
    expect(await soon(coordinators.describeGroup("billing"))).toMatchObject({
      state: "stable",
      members: [{ memberId: first!.memberId, clientAddress: "127.0.0.1:1" }],
    });
    await expect(soon(coordinators.deleteGroup("billing"))).rejects.toMatchObject({
      code: "GROUP_NOT_EMPTY",
    });
    first!.leave();
    await cluster.run(20);
    const offsets = [{ topic: "orders", partition: 3, offset: 12, metadata: "" }];
    await soon(coordinators.commitOffsets({ groupId: "billing", offsets }));
    expect(await soon(coordinators.fetchOffsets("billing", "all"))).toEqual(offsets);
    await soon(coordinators.deleteGroup("billing"));
    await expect(soon(coordinators.describeGroup("billing"))).rejects.toMatchObject({
      code: "GROUP_NOT_FOUND",
    });
  });

  it("return offsets of a topic that their broker does not know yet", async () => {
    const { coordinators } = cluster.broker(await coordinatorOf("billing"));
    const offsets = [{ topic: "orders", partition: 3, offset: 12, metadata: "" }];
    await soon(coordinators.commitOffsets({ groupId: "billing", offsets }));
    const { image, appliedIndex } = cluster.view;
    const topicIds = image.topicIds.without("orders");
    cluster.view.replace({ ...image, topicIds }, appliedIndex);
    expect(await committedOffset(3)).toBe(12);
  });

  it("keep an unused group for the retention of offsets, and no longer", async () => {
    const { coordinators } = cluster.broker(await coordinatorOf("billing"));
    const offsets = [{ topic: "orders", partition: 3, offset: 12, metadata: "" }];
    await soon(coordinators.commitOffsets({ groupId: "billing", offsets }));
    await cluster.run(OFFSETS_RETENTION_MS - 1_000);
    expect(await soon(coordinators.fetchOffsets("billing", "all"))).toEqual(offsets);
    // They are looked for every ten minutes.
    await cluster.run(1_000 + 600_000);
    expect(await soon(coordinators.listGroups())).toEqual([]);
  });

  it("forget no offsets because the wall clock jumped", async () => {
    const { coordinators } = cluster.broker(await coordinatorOf("billing"));
    const offsets = [{ topic: "orders", partition: 3, offset: 12, metadata: "" }];
    await soon(coordinators.commitOffsets({ groupId: "billing", offsets }));
    const { time } = cluster;
    const wallMs = time.wallMs.bind(time);
    time.wallMs = () => wallMs() + 100 * OFFSETS_RETENTION_MS;
    await cluster.run(610_000);
    time.wallMs = wallMs;
    await cluster.run(610_000);
    expect(await soon(coordinators.fetchOffsets("billing", "all"))).toEqual(offsets);
  });

  it("end a stream that begins with anything but a join, or joins twice", async () => {
    const [first] = await members(1);
    const { coordinators } = cluster.broker(await coordinatorOf("billing"));
    const heard: string[] = [];
    const session = coordinators.openSession(({ type }) => heard.push(type));
    session.handle({ type: "ping", busyMs: 0 });
    session.handle({ type: "ping", busyMs: 0 });
    expect(heard).toEqual(["fenced"]);
    const takenOver = new FakeMember(cluster, "billing", 1);
    await takenOver.join();
    expect(first!.last).toBe("fenced");
    expect(takenOver.owned).toEqual([0, 1, 2, 3]);
    expect(cluster.fatal).toEqual([]);
  });
});
