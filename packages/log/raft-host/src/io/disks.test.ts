// Replicas whose disks are slower than the others', or full.
import { describe, expect, it } from "vitest";
import { HostCluster } from "../testing/host-cluster.ts";

const text = (value: string): Uint8Array => Uint8Array.from(value, (c) => c.charCodeAt(0));

async function formed(
  options: ConstructorParameters<typeof HostCluster>[0],
): Promise<{ readonly cluster: HostCluster; readonly propose: (value: string) => void }> {
  const cluster = new HostCluster(options);
  cluster.addGroup(1);
  await cluster.until(() => cluster.leaderOf(1) !== undefined);
  await cluster.time.advanceAsync(50);
  const propose = (value: string): void => {
    const { group } = cluster.group(1);
    expect(group.propose({ kind: "data", payload: text(value), span: 1 })).toMatchObject({
      ok: true,
    });
  };
  return { cluster, propose };
}

describe("a leader whose own disk is slow", () => {
  it("reports entries that its followers made durable, and delivers them once its own disk has them", async () => {
    const disk = { isSlow: false };
    const { cluster, propose } = await formed({
      syncMsOf: (broker) => (broker === 1 && disk.isSlow ? 900 : undefined),
    });
    disk.isSlow = true;
    propose("a");
    propose("b");
    const { group, listener } = cluster.group(1);
    await cluster.time.advanceAsync(100);
    expect(listener.commitIndexes.at(-1)).toEqual({ index: group.lastIndex, term: group.term });
    expect(listener.texts()).toEqual([]);
    // A reported index is on the disks of the two others.
    for (const id of [2, 3]) {
      expect(cluster.group(id).listener.durableIndex).toBe(group.lastIndex);
    }
    await cluster.time.advanceAsync(1_000);
    expect(listener.texts()).toEqual(["a", "b"]);
  });

  it("reports nothing while only one follower has the entries", async () => {
    const disk = { isSlow: false };
    const { cluster, propose } = await formed({
      syncMsOf: (broker) => (broker !== 2 && disk.isSlow ? 900 : undefined),
    });
    disk.isSlow = true;
    propose("a");
    await cluster.time.advanceAsync(500);
    expect(cluster.group(1).listener.commitIndexes).toEqual([]);
    await cluster.time.advanceAsync(500);
    expect(cluster.group(1).listener.texts()).toEqual(["a"]);
  });
});

describe("a leader with little room", () => {
  it("ends a burst of records there, and takes commands and the next turn's records", async () => {
    const takesRecords = (broker, _, comingBytes) => broker !== 1 || comingBytes < 2_500;
    const { cluster, propose } = await formed({ takesRecords });
    const { group, listener } = cluster.group(1);
    const record = { kind: "data", payload: new Uint8Array(1_000), span: 1 } as const;
    const answers = Array.from({ length: 4 }, () => group.propose(record));
    expect(answers.map((answer) => answer.ok || answer.reason)).toEqual([
      true,
      true,
      true,
      "overloaded",
    ]);
    expect(group.propose({ kind: "command", payload: text("free"), span: 0 }).ok).toBe(true);
    await cluster.until(() => group.commitIndex === group.lastIndex);
    propose("later");
    await cluster.until(() => listener.texts().includes("later"));
  });
});

describe("a follower that takes no records", () => {
  it("keeps its leader, gets one append per heartbeat, and catches up when it has space", async () => {
    const full = new Set<number>();
    const { cluster, propose } = await formed({ takesRecords: (broker) => !full.has(broker) });
    full.add(3);
    for (let value = 0; value < 20; value++) propose(String(value));
    await cluster.time.advanceAsync(200);
    expect(cluster.group(1).listener.texts()).toHaveLength(20);
    const sentBefore = cluster.network.sentCount.bulk;
    await cluster.time.advanceAsync(6_000);
    expect(cluster.network.sentCount.bulk - sentBefore).toBeLessThan(100);
    expect(cluster.leaderOf(1)).toBe(1);
    expect(cluster.group(3).listener.texts()).toEqual([]);
    full.delete(3);
    await cluster.until(() => cluster.group(3).listener.texts().length === 20);
    expect(cluster.group(1).group.term).toBe(1);
  });

  it("counts what it has taken in the same turn, and no longer once its storage has that", async () => {
    const asked: number[] = [];
    const { cluster, propose } = await formed({
      limits: { appendBytesMax: 1 },
      takesRecords: (broker, _, comingBytes) => broker !== 3 || asked.push(comingBytes) > 0,
    });
    for (let value = 0; value < 5; value++) propose(String(value));
    await cluster.until(() => cluster.group(3).listener.texts().length === 5);
    expect(Math.max(...asked)).toBeGreaterThan(0);
    propose("later");
    await cluster.until(() => cluster.group(3).listener.texts().length === 6);
    expect(asked.at(-1)).toBe(0);
  });

  it("takes those that no majority can commit without it, so that a command gets through", async () => {
    const full = new Set([3]);
    const takesRecords = (broker, urgency) => !full.has(broker) || urgency === "awaited";
    const { cluster, propose } = await formed({ takesRecords });
    propose("a");
    await cluster.time.advanceAsync(3_000);
    full.add(2);
    propose("b");
    const { group } = cluster.group(1);
    group.propose({ kind: "command", payload: text("free"), span: 0 });
    await cluster.until(() => group.commitIndex === group.lastIndex);
    expect(cluster.group(3).listener.texts()).toEqual([]);
  });

  it("can put off records that are committed without it, and still take new ones", async () => {
    const refused = new Set(["missed"]);
    const takesRecords = (broker, urgency) => broker !== 3 || !refused.has(urgency);
    const { cluster, propose } = await formed({ takesRecords });
    const texts = () => cluster.group(3).listener.texts();
    propose("a");
    await cluster.until(() => texts().length === 1);
    refused.add("new");
    propose("b");
    await cluster.until(() => cluster.group(2).listener.texts().length === 2);
    refused.delete("new");
    await cluster.time.advanceAsync(3_000);
    expect(texts()).toEqual(["a"]);
    refused.clear();
    await cluster.until(() => texts().length === 2);
  });

  it("accepts entries without records: a new leader's first entry, and commands that free space", async () => {
    const full = new Set<number>();
    const { cluster, propose } = await formed({ takesRecords: (broker) => !full.has(broker) });
    propose("a");
    await cluster.until(() => cluster.group(3).listener.texts().length === 1);
    for (const broker of [2, 3]) full.add(broker);
    cluster.group(1).group.transferLeadership(cluster.group(2).group.self);
    await cluster.until(() => cluster.group(2).group.isLeaderReady);
    // Its followers are 1, which has room, and 3.
    cluster.crash(1);
    const { group } = cluster.group(2);
    const command = { kind: "command", payload: text("free"), span: 0 } as const;
    expect(group.propose(command)).toMatchObject({ ok: true });
    await cluster.until(() => group.commitIndex === group.lastIndex);
  });
});

describe("a host that stops", () => {
  it("does not wait for writes that its storage has given up, and does not report them", async () => {
    const disk = { isFull: false };
    const { cluster, propose } = await formed({
      brokerCount: 1,
      syncMsOf: () => (disk.isFull ? 3_600_000 : undefined),
    });
    disk.isFull = true;
    propose("a");
    await cluster.time.advanceAsync(50);
    const { host, storage } = cluster.broker(1);
    expect(storage.pendingCount).toBe(1);
    let settledCount = 0;
    const drain = (): Promise<void> => {
      settledCount++;
      return Promise.resolve();
    };
    Object.assign(storage, { drain });
    // No time passes here: a wait for the write would never end.
    await host.stop();
    expect(settledCount).toBe(1);
    expect(cluster.group(1).listener.texts()).toEqual([]);
  });
});

it("a host that stops stores the commit index of its last write", async () => {
  const { cluster, propose } = await formed({});
  propose("a");
  await cluster.time.advanceAsync(50);
  const { host, storage } = cluster.broker(1);
  const log = storage.view(cluster.group(1).group.group);
  expect(log.hardState.commit).toBeLessThan(log.lastIndex);
  await Promise.all([host.stop(), cluster.time.advanceAsync(50)]);
  expect(log.hardState.commit).toBe(log.lastIndex);
});
