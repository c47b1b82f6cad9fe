import { describe, expect, it } from "vitest";
import { HostCluster } from "../testing/host-cluster.ts";

const RECORD = { kind: "data", payload: new Uint8Array([120]), span: 1 } as const;
const ELECTION_MS = 1_500;

async function formed(options: ConstructorParameters<typeof HostCluster>[0] = {}) {
  const cluster = new HostCluster(options);
  cluster.addGroup(1);
  await cluster.until(() => cluster.leaderOf(1) === 1);
  await cluster.time.advanceAsync(2 * ELECTION_MS);
  return { cluster, leader: cluster.group(1).group };
}

describe("the recent commit index", () => {
  it("trails a steady load by an election timeout, without being asked meanwhile", async () => {
    const { cluster, leader } = await formed();
    for (let count = 0; count < 400; count++) {
      leader.propose(RECORD);
      await cluster.time.advanceAsync(10);
    }
    const { commit, recentCommitIndex } = leader.status();
    expect((commit - recentCommitIndex) * 10).toBeGreaterThan(0.9 * ELECTION_MS);
    expect((commit - recentCommitIndex) * 10).toBeLessThan(1.1 * ELECTION_MS);
  });

  it("reaches the commit index in a group that hibernates, and does not wake it", async () => {
    const { cluster, leader } = await formed();
    leader.propose(RECORD);
    await cluster.until(() => leader.commitIndex === 2);
    expect(leader.status().recentCommitIndex).toBe(1);
    leader.propose(RECORD);
    await cluster.time.advanceAsync(2 * ELECTION_MS);
    expect(leader.status().recentCommitIndex).toBe(3);
    expect(leader.hibernation.isIdleAndInSync).toBe(true);
  });
});

describe("a restarted replica", () => {
  it("has caught up only when it has what it missed, though it knows its leader", async () => {
    let takesRecords = true;
    const { cluster, leader } = await formed({ takesRecords: (id) => id !== 3 || takesRecords });
    const durable = cluster.crash(3);
    for (let count = 0; count < 5; count++) leader.propose(RECORD);
    await cluster.time.advanceAsync(ELECTION_MS);
    takesRecords = false;
    cluster.startBroker(3, durable);
    cluster.addGroupAt(3, 1);
    await cluster.time.advanceAsync(2 * ELECTION_MS);
    const { group } = cluster.group(3);
    expect([group.leader, group.hasCaughtUp]).toEqual([leader.self, false]);
    takesRecords = true;
    // The load keeps the group from hibernating.
    for (let count = 0; count < 100; count++) {
      leader.propose(RECORD);
      await cluster.time.advanceAsync(10);
    }
    expect(group.hasCaughtUp).toBe(true);
  });

  it("has caught up in an idle group once it hears its leader", async () => {
    const { cluster } = await formed();
    cluster.startBroker(3, cluster.crash(3));
    cluster.addGroupAt(3, 1);
    expect(cluster.group(3).group.hasCaughtUp).toBe(false);
    await cluster.time.advanceAsync(ELECTION_MS);
    expect(cluster.group(3).group.hasCaughtUp).toBe(true);
  });
});
