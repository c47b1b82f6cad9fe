import { beforeEach, describe, expect, it } from "vitest";
import { billingCluster, billingSteps } from "../testing/billing-group.ts";
import type { CoordinatorCluster } from "../testing/coordinator-cluster.ts";
import { FakeMember } from "../testing/fake-member.ts";

let cluster: CoordinatorCluster;
const { coordinatorOf, soon, members, committedOffset } = billingSteps(() => cluster);

beforeEach(async () => {
  cluster = await billingCluster();
});

describe("GroupCoordinators, as members come and go,", () => {
  it("welcome members and share out the partitions, moving only what must", async () => {
    const [first, second] = await members(2);
    expect(first!.heard.map(({ type }) => type)).toEqual(["welcome", "assign", "assign", "assign"]);
    expect(first!.owned).toEqual([0, 1]);
    expect(second!.owned).toEqual([2, 3]);
    expect(second!.heard[0]).toMatchObject({ pingIntervalMs: 3_000, sessionTimeoutMs: 45_000 });
  });

  it("give the partitions of a leaving member to the others", async () => {
    const [first, second] = await members(2);
    second!.leave();
    await cluster.run(20);
    expect(second!.last).toBe("left");
    expect(first!.owned).toEqual([0, 1, 2, 3]);
  });

  it("do not treat a broken stream as a leave: a member that returns in time keeps its partitions", async () => {
    const [first, second] = await members(2);
    const told = first!.heard.length;
    second!.cut();
    await cluster.run(9_000);
    await second!.join();
    await cluster.run(30_000);
    expect(second!.owned).toEqual([2, 3]);
    expect(second!.last).toBe("assign");
    expect(first!.heard).toHaveLength(told);
  });

  it("put off a report that comes before the welcome", async () => {
    const [first] = await members(1);
    first!.isObedient = false;
    const second = new FakeMember(cluster, "billing", 2);
    await second.join();
    first!.cut();
    first!.joinAt(await coordinatorOf("billing"));
    first!.reportOnLast([0, 1]);
    await cluster.run(20);
    expect(first!.heard.map(({ type }) => type)).not.toContain("fenced");
    expect(second.owned).toEqual([2, 3]);
  });

  it("remove a member that does not return soon after its connection was closed", async () => {
    const [first, second] = await members(2);
    second!.cut();
    const { coordinators } = cluster.broker(await coordinatorOf("billing"));
    const { members: described } = await soon(coordinators.describeGroup("billing"));
    expect(described[1]).toMatchObject({ clientAddress: "", memberId: second!.memberId });
    expect(described[1]!.expiresInMs).toBeLessThanOrEqual(10_000);
    expect(described[0]!.expiresInMs).toBeGreaterThan(40_000);
    await cluster.run(11_000);
    expect(first!.owned).toEqual([0, 1, 2, 3]);
    await second!.join();
    expect(second!.last).toBe("fenced");
  });

  it("remove a member whose connection was closed before it was welcome", async () => {
    const [first] = await members(1);
    const killed = new FakeMember(cluster, "billing", 2);
    killed.joinAt(await coordinatorOf("billing"));
    killed.cut();
    await cluster.run(500);
    expect(first!.owned).toEqual([0, 1]);
    await cluster.run(11_000);
    expect(first!.owned).toEqual([0, 1, 2, 3]);
  });

  it("keep a member with a static name for its whole session", async () => {
    const [first] = await members(1);
    const named = new FakeMember(cluster, "billing", 2);
    named.instanceId = "till-2";
    await named.join();
    await cluster.run(20);
    named.cut();
    await cluster.run(30_000);
    first!.ping();
    expect(first!.owned).toEqual([0, 1]);
    await cluster.run(16_000);
    expect(first!.owned).toEqual([0, 1, 2, 3]);
  });

  it("keep members for a whole session when their connections break after a failover", async () => {
    const [first, second] = await members(2);
    cluster.failOver(await coordinatorOf("billing"));
    await cluster.run(20);
    for (const member of [first!, second!]) await member.join();
    second!.cut();
    await cluster.run(30_000);
    first!.ping();
    await second!.join();
    expect(second!.last).not.toBe("fenced");
    expect(second!.owned).toEqual([2, 3]);
    // Its leader is not new any more.
    await cluster.run(20_000);
    first!.ping();
    second!.cut();
    await cluster.run(11_000);
    expect(first!.owned).toEqual([0, 1, 2, 3]);
  });

  it("remove a silent member", async () => {
    const [first, second] = await members(2);
    for (let i = 0; i < 20; i++) {
      await cluster.run(3_000);
      first!.ping();
    }
    expect(first!.owned).toEqual([0, 1, 2, 3]);
    expect(second!.last).toBe("fenced");
    await second!.join();
    await cluster.run(20);
    expect(second!.owned).toEqual([2, 3]);
  });

  it("remove a member that does not give up revoked partitions", async () => {
    const first = new FakeMember(cluster, "billing", 1);
    await first.join();
    await cluster.run(20);
    first.isObedient = false;
    const second = new FakeMember(cluster, "billing", 2);
    await second.join();
    expect(second.owned).toEqual([]);
    for (let i = 0; i < 25; i++) {
      await cluster.run(3_000);
      first.ping();
      second.ping();
    }
    expect(first.last).toBe("fenced");
    expect(second.owned).toEqual([0, 1, 2, 3]);
  });

  it("remove a member that takes too long for one record, and refuse its late commit", async () => {
    const [first, second] = await members(2);
    second!.leave();
    await cluster.run(20);
    const slow = new FakeMember(cluster, "billing", 3);
    slow.maxPollIntervalMs = 60_000;
    await slow.join();
    await cluster.run(20);
    expect(slow.owned).toEqual([2, 3]);
    slow.ping(59_999);
    await cluster.run(20);
    expect(slow.last).toBe("assign");
    slow.ping(60_000);
    slow.commit(1, 2, 5);
    await cluster.run(20);
    expect(slow.heard.at(-1)).toMatchObject({ type: "fenced", error: { code: "UNKNOWN_MEMBER" } });
    expect(first!.owned).toEqual([0, 1, 2, 3]);
    expect(await committedOffset(2)).toBe(-1);
  });

  it("do not extend its deadline when other members join or leave", async () => {
    const [first] = await members(1);
    first!.isObedient = false;
    const third = new FakeMember(cluster, "billing", 3);
    await third.join();
    for (let i = 0; i < 7; i++) {
      for (let pings = 0; pings < 3; pings++) {
        await cluster.run(3_000);
        first!.ping();
      }
      third.leave();
      await cluster.run(20);
      await third.join();
    }
    expect(first!.last).toBe("fenced");
    expect(third.owned).toEqual([0, 1, 2, 3]);
  });

  it("do not repeat an assignment that is on its way", async () => {
    const first = new FakeMember(cluster, "billing", 1);
    await first.join();
    await cluster.run(20);
    first.isObedient = false;
    await new FakeMember(cluster, "billing", 2).join();
    const told = first.heard.length;
    first.reportOnLast([0, 1, 3]);
    await cluster.run(20);
    expect(first.heard).toHaveLength(told);
    first.reportOnLast([0, 1]);
    await cluster.run(20);
    expect(first.heard).toHaveLength(told + 1);
  });
});
