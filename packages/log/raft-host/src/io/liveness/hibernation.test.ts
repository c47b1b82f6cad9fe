import { brokerId, groupNumber } from "@stratalog/base";
import { describe, expect, it } from "vitest";
import { HostCluster, testReplica } from "../../testing/host-cluster.ts";

const payload = new Uint8Array([120]);
const everyone = [1, 2, 3];

async function rested(groupCount = 1): Promise<HostCluster> {
  const cluster = new HostCluster();
  for (let group = 1; group <= groupCount; group++) cluster.addGroup(group);
  await cluster.until(() => hibernatingCounts(cluster).every((count) => count === groupCount));
  return cluster;
}

function hibernatingCounts(cluster: HostCluster): readonly number[] {
  return [...cluster.brokers.values()].map(({ host }) => host.stats().hibernatingCount);
}

/** The least number of groups that hibernate on these brokers during the next `durationMs`. */
async function leastHibernating(
  cluster: HostCluster,
  ids: readonly number[],
  durationMs: number,
): Promise<number> {
  let least = Number.POSITIVE_INFINITY;
  for (let passedMs = 0; passedMs < durationMs; passedMs += 10) {
    least = Math.min(least, ...ids.map((id) => cluster.broker(id).host.stats().hibernatingCount));
    await cluster.time.advanceAsync(10);
  }
  return least;
}

describe("idle groups", () => {
  it("hibernate within half a second, with one heartbeat and one response per link", async () => {
    const cluster = await rested(40);
    expect(cluster.time.monotonicMs()).toBeLessThan(500);
    await cluster.time.advanceAsync(500);
    const before = { ...cluster.network.sentCount };
    await cluster.time.advanceAsync(1500);
    // Broker 1 leads all groups: six heartbeats to each of two peers, and their responses.
    expect(cluster.network.sentCount.control - before.control).toBe(24);
    expect(cluster.network.sentCount.bulk).toBe(before.bulk);
  });

  it("are unanimous only on the leader, and only while no member is missing", async () => {
    const cluster = await rested();
    const isIdleAndInSync = (id: number): boolean =>
      cluster.group(id).group.hibernation.isIdleAndInSync;
    expect(everyone.map(isIdleAndInSync)).toEqual([true, false, false]);
    cluster.crash(3);
    await cluster.time.advanceAsync(3000);
    expect([hibernatingCounts(cluster)[0], isIdleAndInSync(1)]).toEqual([1, false]);
  });

  it("keep their leader while they hibernate", async () => {
    const cluster = await rested();
    await cluster.time.advanceAsync(60_000);
    expect(cluster.leaderOf(1)).toBe(1);
    expect(cluster.group(1).group.term).toBe(1);
    expect(hibernatingCounts(cluster)).toEqual([1, 1, 1]);
  });

  it("accept a proposal at once, and hibernate again after it", async () => {
    const cluster = await rested();
    const startMs = cluster.time.monotonicMs();
    cluster.group(1).group.propose({ kind: "data", payload, span: 1 });
    await cluster.until(() =>
      everyone.every((id) => cluster.group(id).listener.texts().length === 1),
    );
    expect(cluster.time.monotonicMs() - startMs).toBeLessThan(200);
    await cluster.until(() => hibernatingCounts(cluster).every((count) => count === 1));
  });

  it("hibernate with the heartbeat that tells the followers of the last commit", async () => {
    const cluster = new HostCluster();
    for (const id of everyone) {
      cluster.addGroupAt(id, 1, { announceCommits: false, campaignAtOnce: id === 1 });
    }
    await cluster.time.advanceAsync(2000);
    cluster.group(1).group.propose({ kind: "data", payload, span: 1 });
    await cluster.until(() => cluster.group(3).listener.texts().length === 1);
    await cluster.time.advanceAsync(20);
    expect(hibernatingCounts(cluster)).toEqual([1, 1, 1]);
  });

  it("confirm leadership through the quorum, not through a link heartbeat", async () => {
    const cluster = await rested();
    for (const id of [2, 3]) cluster.network.cut(cluster.broker(1).id, cluster.broker(id).id);
    let isConfirmed = false;
    const confirmed = cluster.group(1).group.confirmLeadership();
    void confirmed.then(
      () => {
        isConfirmed = true;
      },
      () => {},
    );
    await cluster.time.advanceAsync(500);
    expect(isConfirmed).toBe(false);
    cluster.network.heal();
    await expect(
      Promise.race([confirmed, cluster.time.advanceAsync(1000).then(() => confirmed)]),
    ).resolves.toBe(1);
  });

  it("elect a new leader in the usual time when the old one falls silent", async () => {
    const cluster = await rested();
    const startMs = cluster.time.monotonicMs();
    for (const id of [2, 3]) cluster.network.cut(cluster.broker(1).id, cluster.broker(id).id);
    const leads = (id: number): boolean => cluster.group(id).group.isLeaderReady;
    await cluster.until(() => leads(2) || leads(3));
    expect(cluster.time.monotonicMs() - startMs).toBeGreaterThan(1300);
    expect(cluster.time.monotonicMs() - startMs).toBeLessThan(3300);
    await cluster.until(() => cluster.group(1).group.role !== "leader", 3000);
  });

  it.each([0, 300, 700, 1100, 1500, 1900])(
    "store their commit index without waking up, with a host that ticks %i ms later",
    async (laterMs) => {
      const cluster = new HostCluster();
      cluster.crash(3);
      await cluster.time.advanceAsync(laterMs);
      cluster.startBroker(3);
      cluster.addGroup(1);
      await cluster.until(() => hibernatingCounts(cluster).every((count) => count === 1));
      for (let check = 0; check < 55; check++) {
        await cluster.time.advanceAsync(20);
        expect(hibernatingCounts(cluster)).toEqual([1, 1, 1]);
      }
      for (const { storage } of cluster.brokers.values()) {
        const log = storage.durableLog(cluster.group(1).group.group);
        expect([log.lastIndex, log.hardState.commit]).toEqual([1, 1]);
      }
    },
  );

  it.each(everyone)(
    "hibernate when the disk of broker %i is slower than the others'",
    async (slow) => {
      const cluster = new HostCluster({ syncMsOf: (id) => (id === slow ? 400 : undefined) });
      cluster.addGroup(1);
      await cluster.until(() => hibernatingCounts(cluster).every((count) => count === 1));
      await cluster.time.advanceAsync(1000);
      expect(hibernatingCounts(cluster)).toEqual([1, 1, 1]);
    },
  );

  it("stay in hibernation when a distant follower answers several heartbeats late", async () => {
    const cluster = new HostCluster();
    cluster.network.distanceMs.set(cluster.broker(3).id, 100);
    cluster.addGroup(1);
    await cluster.time.advanceAsync(5000);
    for (let check = 0; check < 50; check++) {
      await cluster.time.advanceAsync(20);
      expect(hibernatingCounts(cluster)).toEqual([1, 1, 1]);
    }
  });

  it("wake up when no follower responds", async () => {
    const cluster = await rested();
    cluster.isolate(1);
    await cluster.until(() => cluster.group(1).group.role !== "leader", 4000);
    expect(cluster.broker(1).host.stats().hibernatingCount).toBe(0);
  });

  const losses = {
    dies: (cluster: HostCluster, id: number) => cluster.crash(id),
    "is cut off": (cluster: HostCluster, id: number) => cluster.isolate(id),
  };

  it.each([
    ["dies", "dies"],
    ["dies", "is cut off"],
    ["is cut off", "dies"],
    ["is cut off", "is cut off"],
  ] as const)(
    "rest when one follower %s, and step down when the other %s",
    async (first, second) => {
      const cluster = await rested();
      losses[first](cluster, 3);
      expect(await leastHibernating(cluster, [1, 2], 5000)).toBe(1);
      losses[second](cluster, 2);
      await cluster.until(() => cluster.group(1).group.role !== "leader", 4000);
    },
  );

  it("step down when the followers that are left are no majority", async () => {
    const cluster = new HostCluster({ brokerCount: 5 });
    cluster.addGroup(1);
    await cluster.until(() => hibernatingCounts(cluster).every((count) => count === 1));
    for (const id of [4, 5]) cluster.crash(id);
    expect(await leastHibernating(cluster, everyone, 2000)).toBe(1);
    cluster.crash(3);
    await cluster.until(() => cluster.group(1).group.role !== "leader", 4000);
  });

  it("count a follower again that was cut off for a while", async () => {
    const cluster = await rested();
    cluster.isolate(3);
    await cluster.time.advanceAsync(900);
    cluster.network.heal();
    await cluster.time.advanceAsync(500);
    cluster.crash(2);
    expect(await leastHibernating(cluster, [1, 3], 5000)).toBe(1);
  });

  it("rest on the followers while their leader is silent for a second", async () => {
    const cluster = await rested();
    await cluster.time.advanceAsync(1000);
    cluster.isolate(1);
    const least = await leastHibernating(cluster, [2, 3], 1000);
    expect([least, hibernatingCounts(cluster)[0]]).toEqual([1, 0]);
  });

  it("fail over by evidence when the leader's process is dead", async () => {
    const cluster = await rested();
    const startMs = cluster.time.monotonicMs();
    cluster.crash(1);
    await cluster.until(() => cluster.leaderOf(1) !== undefined);
    expect(cluster.time.monotonicMs() - startMs).toBeLessThan(150);
  });

  it("hibernate without a replica whose host is down, and bring it up to date when it is back", async () => {
    const cluster = await rested();
    const durable = cluster.crash(3);
    cluster.group(1).group.propose({ kind: "data", payload, span: 1 });
    await cluster.time.advanceAsync(3000);
    expect(hibernatingCounts(cluster)).toEqual([1, 1]);
    cluster.startBroker(3, durable);
    cluster.addGroupAt(3, 1);
    await cluster.until(() => cluster.group(3).listener.texts().length === 1, 1000);
    expect(cluster.group(1).group.term).toBe(1);
    await cluster.until(() => hibernatingCounts(cluster).every((count) => count === 1));
  });

  it("fail over by the hundred in the usual time, and wake in turns for the returning host", async () => {
    const groupCount = 700;
    const cluster = new HostCluster();
    for (let group = 1; group <= groupCount; group++) cluster.addGroup(group);
    await cluster.time.advanceAsync(1000);
    for (const id of [2, 3]) cluster.network.cut(cluster.broker(1).id, cluster.broker(id).id);
    const leaderCount = (id: number): number => cluster.broker(id).host.stats().leaderCount;
    await cluster.time.advanceAsync(1200);
    expect(leaderCount(2) + leaderCount(3)).toBe(0);
    await cluster.time.advanceAsync(2100);
    expect(leaderCount(2) + leaderCount(3)).toBe(groupCount);
    cluster.crash(1);
    await cluster.time.advanceAsync(1000);
    const { host } = cluster.broker(2);
    host.onPeerUp(brokerId(1));
    expect(groupCount - host.stats().hibernatingCount).toBe(512);
    cluster.network.heal();
    cluster.startBroker(1);
    await cluster.time.advanceAsync(3000);
    expect(host.stats().hibernatingCount).toBe(0);
  });

  it("hibernate while they wait for the disk after a restart, and apply without waking", async () => {
    const cluster = await rested();
    cluster.group(1).group.propose({ kind: "data", payload, span: 1 });
    await cluster.time.advanceAsync(2000);
    cluster.startBroker(3, cluster.crash(3));
    const { storage } = cluster.broker(3);
    const view = storage.view(groupNumber(1));
    storage.view = () => view;
    const stored = view.fetchFrames(1, 3, 1_000);
    const disk = Promise.withResolvers<void>();
    view.frames = () => "pending";
    view.fetchFrames = () => disk.promise.then(() => stored);
    cluster.addGroupAt(3, 1, {});
    await cluster.time.advanceAsync(1000);
    const seen = () => [hibernatingCounts(cluster), cluster.group(3).listener.texts()];
    expect(seen()).toEqual([[1, 1, 1], []]);
    disk.resolve();
    await cluster.time.advanceAsync(20);
    expect(seen()).toEqual([[1, 1, 1], ["x"]]);
  });

  it("never hibernate without a majority", async () => {
    const cluster = await rested();
    cluster.crash(2);
    cluster.crash(3);
    await cluster.until(() => cluster.group(1).group.role !== "leader", 4000);
    expect(hibernatingCounts(cluster)).toEqual([0]);
  });

  it("wake up when their leader is removed from its host, whose process still runs", async () => {
    const cluster = await rested(2);
    const startMs = cluster.time.monotonicMs();
    void cluster.broker(1).host.removeGroup(cluster.group(1).group.group);
    const leads = (id: number): boolean => cluster.group(id).group.isLeaderReady;
    await cluster.until(() => leads(2) || leads(3));
    expect(cluster.time.monotonicMs() - startMs).toBeLessThan(7000);
    expect(cluster.group(1, 2).group.role).toBe("leader");
  });

  it("hand leadership over when asked", async () => {
    const cluster = await rested();
    cluster.group(1).group.transferLeadership(testReplica(2));
    await cluster.until(() => cluster.leaderOf(1) === 2, 500);
    await cluster.until(() => hibernatingCounts(cluster).every((count) => count === 1));
  });

  it("hibernate when their only replica is idle, and accept a proposal at once", async () => {
    const cluster = new HostCluster({ brokerCount: 1 });
    cluster.addGroup(1);
    await cluster.until(() => hibernatingCounts(cluster)[0] === 1);
    expect(cluster.time.monotonicMs()).toBeLessThan(2000);
    await cluster.time.advanceAsync(60_000);
    expect(hibernatingCounts(cluster)).toEqual([1]);
    cluster.group(1).group.propose({ kind: "data", payload, span: 1 });
    await cluster.until(() => cluster.group(1).listener.texts().length === 1);
    const confirmed = cluster.group(1).group.confirmLeadership();
    await cluster.time.advanceAsync(10);
    expect(await confirmed).toBe(2);
    await cluster.until(() => hibernatingCounts(cluster)[0] === 1);
  });

  it("hibernate without a follower that has stopped", async () => {
    const cluster = await rested();
    cluster.broker(3).host.failGroup(groupNumber(1), "damaged");
    cluster.group(1).group.propose({ kind: "data", payload, span: 1 });
    await cluster.until(() => {
      const [first, second] = hibernatingCounts(cluster);
      return first === 1 && second === 1;
    });
    expect(cluster.group(1).group.status().stoppedReplicas).toEqual([testReplica(3)]);
    expect(cluster.group(2).listener.texts()).toHaveLength(1);
  });
});
