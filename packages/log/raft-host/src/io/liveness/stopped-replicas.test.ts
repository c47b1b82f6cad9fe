import { groupNumber, silentLogger } from "@stratalog/base";
import { describe, expect, it } from "vitest";
import { HostCluster, testReplica } from "../../testing/host-cluster.ts";

const payload = new Uint8Array([120]);
const GROUP = groupNumber(1);

async function formed(): Promise<HostCluster> {
  const cluster = new HostCluster();
  cluster.addGroup(1);
  await cluster.until(() => cluster.leaderOf(1) === 1);
  await cluster.until(() => [2, 3].every((id) => cluster.group(id).group.leader !== undefined));
  return cluster;
}

describe("a replica that stops", () => {
  it("hands over at once when it led, with everything that was acknowledged", async () => {
    const cluster = await formed();
    cluster.group(1).group.propose({ kind: "data", payload, span: 1 });
    await cluster.until(() => cluster.group(1).listener.texts().length === 1);
    const startMs = cluster.time.monotonicMs();
    cluster.broker(1).host.failGroup(GROUP, "the log cannot be read");
    expect(cluster.group(1).group.role).toBe("follower");
    expect(cluster.group(1).listener.roles.at(-1)).toMatchObject({ leader: undefined });
    const propose = cluster.group(1).group.propose({ kind: "data", payload, span: 1 });
    expect(propose).toEqual({ ok: false, reason: "not-leader" });
    await cluster.until(() => cluster.leaderOf(1) !== undefined);
    expect(cluster.leaderOf(1)).toBe(2);
    expect(cluster.time.monotonicMs() - startMs).toBeLessThan(60);
    expect(cluster.group(2).listener.texts()).toEqual(["x"]);
  });

  it("hands over at once also when its group hibernates", async () => {
    const cluster = await formed();
    const rest = (): boolean =>
      [1, 2, 3].every((id) => cluster.broker(id).host.stats().hibernatingCount === 1);
    await cluster.until(rest);
    const startMs = cluster.time.monotonicMs();
    cluster.broker(1).host.failGroup(GROUP, "the log cannot be read");
    await cluster.until(() => cluster.leaderOf(1) !== undefined);
    expect(cluster.time.monotonicMs() - startMs).toBeLessThan(60);
  });

  it("does not become leader again through late messages", async () => {
    const cluster = await formed();
    for (let count = 0; count < 5; count++) {
      cluster.group(1).group.propose({ kind: "data", payload, span: 1 });
      await cluster.time.advanceAsync(1);
    }
    cluster.group(1).group.propose({ kind: "data", payload, span: 1 });
    cluster.broker(1).host.failGroup(GROUP, "damaged");
    const startMs = cluster.time.monotonicMs();
    await cluster.until(() => cluster.leaderOf(1) !== undefined);
    expect(cluster.time.monotonicMs() - startMs).toBeLessThan(250);
  });

  it("notifies replicas that write to it later, also after its group was removed from the host", async () => {
    const cluster = await formed();
    cluster.network.cut(cluster.broker(3).id, cluster.broker(1).id);
    cluster.broker(3).host.failGroup(GROUP, "damaged");
    await cluster.broker(3).host.removeGroup(GROUP);
    await cluster.time.advanceAsync(500);
    expect(cluster.group(1).group.status().stoppedReplicas).toEqual([]);
    cluster.network.heal();
    await cluster.until(() => cluster.group(1).group.status().stoppedReplicas.length > 0);
    expect(cluster.group(1).group.status().stoppedReplicas).toEqual([testReplica(3)]);
    expect(cluster.leaderOf(1)).toBe(1);
  });

  it("notifies its leader also when it was damaged before it ever ran", async () => {
    const cluster = new HostCluster();
    cluster.broker(3).host.refuseGroup(GROUP, testReplica(3));
    for (const id of [1, 2]) {
      cluster.addGroupAt(id, 1, { priority: "preferred", campaignAtOnce: id === 1 });
    }
    await cluster.until(() => cluster.leaderOf(1) !== undefined);
    const leader = cluster.group(cluster.leaderOf(1) ?? 0).group;
    await cluster.until(() => leader.status().stoppedReplicas.length > 0);
    expect(leader.status().stoppedReplicas).toEqual([testReplica(3)]);
  });

  it("is the one whose log lacks acknowledged entries, and no other replica of its host", async () => {
    const lines: unknown[] = [];
    const error = (fields: unknown): void => void lines.push(fields);
    const cluster = new HostCluster({ logger: { ...silentLogger, error } });
    cluster.addGroup(1);
    cluster.addGroup(2);
    const append = async (group: number): Promise<void> => {
      const before = cluster.group(3, group).listener.durableIndex;
      cluster.group(1, group).group.propose({ kind: "data", payload, span: 1 });
      await cluster.until(() => cluster.group(3, group).listener.durableIndex > before);
    };
    await cluster.until(() => cluster.leaderOf(1) === 1 && cluster.leaderOf(2) === 1);
    await append(1);
    await append(2);
    const log = cluster.broker(3).storage.visibleLog(GROUP).copy();
    await append(1);
    await cluster.time.advanceAsync(1_000);
    const left = new Map(cluster.crash(3)).set(GROUP, log);
    cluster.startBroker(3, left);
    for (const group of [1, 2]) cluster.addGroupAt(3, group);
    await cluster.until(() => cluster.group(3, 1).group.status().failure !== undefined);
    expect(lines).toEqual([
      { group: 1, reason: expect.stringContaining("older copy"), isDamaged: true },
    ]);
    await append(2);
    expect(cluster.group(3, 2).group.status().failure).toBeUndefined();
  });

  it("counts again once it runs again", async () => {
    const cluster = await formed();
    cluster.broker(3).host.failGroup(GROUP, "damaged");
    await cluster.until(() => cluster.group(1).group.status().stoppedReplicas.length > 0);
    const left = cluster.crash(3);
    cluster.startBroker(3, left);
    cluster.addGroupAt(3, 1);
    await cluster.time.advanceAsync(1_100);
    cluster.group(1).group.propose({ kind: "data", payload, span: 1 });
    await cluster.until(() => cluster.group(3).listener.texts().length === 1);
    expect(cluster.group(1).group.status().stoppedReplicas).toEqual([]);
  });
});
