import {
  brokerId,
  type DirectoryId,
  type GroupNumber,
  groupNumber,
  type PartitionNumber,
  type ReplicaEpoch,
  type ReplicaIdentity,
  replicaNumber,
  silentLogger,
  type TopicId,
} from "@stratalog/base";
import { ManualTime, settle } from "@stratalog/base/testing";
import type { GroupDescriptor, RecoveredGroup } from "@stratalog/log-store";
import {
  brokerStateOf,
  emptyImage,
  type MetadataImage,
  type ReplicaSet,
  type TopicImage,
} from "@stratalog/metadata";
import { openReplica } from "@stratalog/partition/testing";
import type { RaftGroup } from "@stratalog/raft-host";
import { describe, expect, it, vi } from "vitest";
import type { HostedLog, HostedReplica } from "./hosting.ts";
import { LeaderTable } from "./leader-table.ts";
import { ReplicaRegistry } from "./replica-registry.ts";

// The registry over a log host, a Raft host and openers that only take notes.

const SELF = brokerId(1);
const DIRECTORY = "directory-1" as DirectoryId;
const INCARNATION = "start-1";

function topic(name: string, groups: readonly number[], holder = SELF): TopicImage {
  return {
    topicId: `id-${name}` as TopicId,
    name,
    kind: "clients",
    replicationFactor: 1,
    config: {},
    partitions: groups.map((group, index) => ({
      partition: index as PartitionNumber,
      group: groupNumber(group),
      replicas: [{ brokerId: holder, replicaEpoch: 7 as ReplicaEpoch }],
    })),
  };
}

function image(nextGroup: number, ...topics: readonly TopicImage[]): MetadataImage {
  let built = { ...emptyImage(), nextGroup, nextEpoch: 8 };
  for (const one of topics) {
    built = {
      ...built,
      topics: built.topics.with(one.topicId, one),
      topicIds: built.topicIds.with(one.name, one.topicId),
    };
  }
  return registered(built, DIRECTORY);
}

/** The same image, in which a start of this broker is registered with a data directory. */
function registered(
  built: MetadataImage,
  directoryId: DirectoryId,
  incarnation = INCARNATION,
): MetadataImage {
  const registration = {
    brokerId: SELF,
    directoryId,
    incarnation,
    brokerEpoch: 1,
    clientListeners: [],
    peerAddress: { host: "127.0.0.1", port: 9103 },
    isFenced: true,
  };
  return { ...built, brokers: new Map([[SELF, registration]]) };
}

async function createFixture(found: readonly RecoveredGroup[] = []) {
  const time = new ManualTime();
  const { log, raft, replica: service } = await openReplica();
  const notes: string[] = [];
  const founders: (readonly number[])[] = [];
  const told: string[] = [];
  const errors: object[] = [];
  const updated: string[] = [];
  const stored = new Map<GroupNumber, RecoveredGroup>(found.map((one) => [one.group, one]));
  const metadata = {
    image: emptyImage(),
    callbacks: new Set<() => void>(),
    onChange(callback: () => void) {
      this.callbacks.add(callback);
      return () => void this.callbacks.delete(callback);
    },
    async become(next: MetadataImage) {
      this.image = next;
      for (const callback of this.callbacks) callback();
      await settle();
    },
  };
  const leaders = new LeaderTable(time);
  const failing = new Set<string>();
  const replica: HostedReplica = {
    listener: { onCommitted: () => {}, onRole: () => {} },
    appliedIndex: 0,
    service,
    attach: () => {},
    updateTopic: ({ name }) => void updated.push(name),
    close: (reason) => Promise.resolve(void notes.push(`close ${reason}`)),
  };
  const open = ({ topic: { name } }: { topic: TopicImage }): Promise<HostedReplica> => {
    if (failing.has(name)) return Promise.reject(new Error("no file handles left"));
    notes.push(`open ${name}`);
    return Promise.resolve(replica);
  };
  const hostedLog: HostedLog = Object.assign(log, {
    dropPrefix: () => {},
    segmentBytes: 1_048_576,
    segmentMs: undefined,
  });
  const registry = new ReplicaRegistry({
    broker: SELF,
    directoryId: DIRECTORY,
    incarnation: INCARNATION,
    metadata,
    logs: {
      groups: () => [...stored.values()],
      createGroup: (descriptor: GroupDescriptor) => {
        const { group } = descriptor;
        if (!stored.has(group)) stored.set(group, { group, descriptor, state: "ready" });
        return Promise.resolve(hostedLog);
      },
      dropGroup: (group) => {
        stored.delete(group);
        return Promise.resolve(void notes.push(`drop ${group}`));
      },
    },
    host: {
      addGroup: (options) => {
        founders.push(options.replicas);
        notes.push(`add ${options.group} ${options.priority} ${options.campaignAtOnce}`);
        return Object.assign(raft, {
          status: () => ({ commit: 0, progress: [] }),
          transferLeadership: () => {},
        }) as unknown as RaftGroup;
      },
      removeGroup: (group) => Promise.resolve(void notes.push(`remove ${group}`)),
      failGroup: (group) => void notes.push(`fail ${group}`),
      refuseGroup: (group, self) => void notes.push(`refuse ${group} ${self}`),
    },
    openers: { clients: open, coordinator: open },
    forgetState: ({ group }) => Promise.resolve(void notes.push(`forget ${group}`)),
    leaders,
    isUp: () => true,
    onLedGroupsChange: () => {},
    clock: time,
    timers: time,
    logger: {
      ...silentLogger,
      info: (_fields, message) => void told.push(message),
      error: (fields) => void errors.push(fields),
    },
  });
  const noted = { notes, told, errors, updated, founders };
  return { registry, metadata, leaders, time, failing, stored, replica, ...noted };
}

describe("ReplicaRegistry", () => {
  it("hosts what the metadata places here, and deletes what it no longer knows", async () => {
    const { registry, metadata, notes } = await createFixture();
    await registry.start();
    await metadata.become(image(6, topic("orders", [5]), topic("far", [4], brokerId(2))));
    expect(notes).toEqual(["open orders", "add 5 preferred true"]);
    expect(registry.lookup("orders", 0).kind).toBe("local");
    expect(registry.isComplete).toBe(true);
    await metadata.become(image(6));
    expect(notes.slice(2)).toEqual(["remove 5", "close deleted", "drop 5"]);
    expect(registry.lookup("orders", 0)).toEqual({ kind: "unknown" });
  });

  it("lets no retention run on the settings of an earlier start", async () => {
    const before = await createFixture();
    const current = image(6, topic("orders", [5]));
    await before.registry.start();
    await before.metadata.become(current);
    const { registry, metadata, time, replica } = await createFixture([...before.stored.values()]);
    const maintain = (replica.maintain = vi.fn());
    await registry.start();
    await metadata.become(registered(current, DIRECTORY, "start-0"));
    await time.advanceAsync(3_000);
    expect(maintain).toHaveBeenLastCalledWith(false);
    await metadata.become(current);
    await time.advanceAsync(3_000);
    expect(maintain).toHaveBeenLastCalledWith(true);
  });

  it("looks only at topics that changed, once it has opened the others", async () => {
    const { registry, metadata, notes, updated } = await createFixture();
    await registry.start();
    const [orders, audit] = [topic("orders", [5]), topic("audit", [6])];
    const first = image(8, orders, audit);
    await metadata.become(first);
    const changed = { ...audit, config: { "retention.ms": "1" } };
    const topics = first.topics
      .with(audit.topicId, changed)
      .with("id-new" as TopicId, topic("new", [7]));
    await metadata.become({ ...first, topics });
    expect(updated).toEqual(["audit"]);
    expect(notes.at(-1)).toBe("add 7 preferred true");
  });

  it("logs a line for each topic that it deletes, however many partitions there were", async () => {
    const { registry, metadata, told } = await createFixture();
    await registry.start();
    const groups = Array.from({ length: 12 }, (_, index) => 5 + index);
    await metadata.become(image(18, topic("orders", groups), topic("audit", [17])));
    await metadata.become(image(18));
    await settle();
    expect(told).toEqual([
      "removed 12 replicas of topic orders",
      "removed 1 replica of topic audit",
    ]);
  });

  it("opens no replica when the cluster has another data directory for this broker", async () => {
    const { registry, metadata, notes } = await createFixture();
    await registry.start();
    const orders = image(6, topic("orders", [5]));
    await metadata.become(registered(orders, "directory-lost" as DirectoryId));
    expect(notes).toEqual([]);
    expect(registry.isComplete).toBe(false);
    await metadata.become(registered(orders, DIRECTORY));
    expect(notes).toEqual(["open orders", "add 5 preferred true"]);
  });

  it("finds partitions on other brokers by the latest report of their leader", async () => {
    const { registry, metadata, leaders } = await createFixture();
    await registry.start();
    await metadata.become(image(6, topic("far", [4], brokerId(2))));
    const place = { kind: "elsewhere", leader: undefined, leaderEpoch: undefined };
    expect(registry.lookup("far", 0)).toEqual(place);
    leaders.learn(groupNumber(4), { leader: brokerId(2), term: 3 });
    expect(registry.lookup("far", 0)).toEqual({ ...place, leader: 2, leaderEpoch: 3 });
    expect(registry.lookup("far", 1)).toEqual({ kind: "unknown" });
  });

  it("keeps the files of groups that are newer than its metadata", async () => {
    const descriptor = { group: groupNumber(9), kind: "partition", replicaEpoch: 1 } as const;
    const found = { group: groupNumber(9), descriptor, state: "ready" } as const;
    const { registry, metadata, notes } = await createFixture([found]);
    await registry.start();
    await metadata.become(image(9));
    expect(notes).toEqual([]);
    await metadata.become(image(10));
    expect(notes).toEqual(["remove 9", "forget 9", "drop 9"]);
  });

  it("never opens a damaged replica", async () => {
    const descriptor = { group: groupNumber(5), kind: "partition", replicaEpoch: 7 } as const;
    const found = {
      group: groupNumber(5),
      descriptor,
      state: "damaged",
      reason: "bit rot",
    } as const;
    const { registry, metadata, notes } = await createFixture([found]);
    await registry.start();
    await metadata.become(image(6, topic("orders", [5])));
    const self = replicaNumber({ brokerId: SELF, replicaEpoch: 7 as ReplicaEpoch });
    expect(notes).toEqual([`refuse 5 ${self}`]);
    expect([...registry.damaged]).toEqual([[5, "bit rot"]]);
    expect(registry.lookup("orders", 0).kind).toBe("elsewhere");
  });

  it("closes a replica whose group stopped for good, and does not open it again", async () => {
    const { registry, metadata, notes } = await createFixture();
    await registry.start();
    await metadata.become(image(6, topic("orders", [5])));
    await registry.handleFailure(groupNumber(5), "the log diverges");
    expect(notes.slice(2)).toEqual(["fail 5", "remove 5", "close stop"]);
    expect(registry.lookup("orders", 0).kind).toBe("elsewhere");
    expect(registry.damaged.get(groupNumber(5))).toBe("the log diverges");
    await metadata.become(image(7, topic("orders", [5])));
    expect(notes).toHaveLength(5);
  });

  it("creates no replica until it knows all deleted topics", async () => {
    const group = groupNumber(5);
    const descriptor = { group, kind: "partition", replicaEpoch: 7 } as const;
    const { registry, metadata, notes } = await createFixture([
      { group, descriptor, state: "ready" },
    ]);
    const topics = [topic("orders", [5]), topic("deleted", [6])];
    metadata.image = registered(image(8, ...topics), DIRECTORY, "an earlier start");
    await registry.start();
    expect(notes).toEqual(["open orders", "add 5 preferred true"]);
    await metadata.become(image(8, topic("orders", [5]), topic("new", [7])));
    expect(notes.slice(2)).toEqual(["open new", "add 7 preferred true"]);
  });

  it("tries again what failed, without holding up the rest", async () => {
    const { registry, metadata, notes, failing, time } = await createFixture();
    failing.add("orders");
    await registry.start();
    await metadata.become(image(7, topic("orders", [5]), topic("other", [6])));
    expect(notes).toEqual(["open other", "add 6 preferred true"]);
    expect(registry.isComplete).toBe(false);
    failing.clear();
    await time.advanceAsync(1_100);
    await settle();
    expect(notes.slice(2)).toEqual(["open orders", "add 5 preferred true"]);
  });

  it("says why replicas do not open for as long as that lasts, and logs it once a minute", async () => {
    const { registry, metadata, time, failing, errors } = await createFixture();
    failing.add("orders");
    await registry.start();
    await metadata.become(image(8, topic("orders", [5, 6, 7])));
    const passSeconds = async (seconds: number): Promise<void> => {
      for (let passed = 0; passed < seconds; passed++) {
        await time.advanceAsync(1_000);
        await settle();
      }
    };
    await passSeconds(50);
    expect(errors).toEqual([{ error: new Error("no file handles left"), replicas: 3 }]);
    await passSeconds(20);
    expect(errors).toHaveLength(2);
    expect(registry.warnings).toEqual([
      "broker 1 cannot open or remove 3 replicas: no file handles left",
    ]);
    failing.clear();
    await passSeconds(2);
    expect(registry.warnings).toEqual([]);
  });

  it("misses no change, at whatever point of the work on the one before it comes", async () => {
    for (let microtasks = 0; microtasks < 60; microtasks++) {
      const { registry, metadata } = await createFixture();
      await registry.start();
      void metadata.become(image(6, topic("orders", [5])));
      for (let count = 0; count < microtasks; count++) await Promise.resolve();
      await metadata.become(image(7, topic("orders", [5]), topic("other", [6])));
      expect(registry.isComplete, `${microtasks} microtasks later`).toBe(true);
    }
  });

  it("closes its replicas at a stop and keeps their files", async () => {
    const { registry, metadata, notes, stored } = await createFixture();
    await registry.start();
    await metadata.become(image(6, topic("orders", [5])));
    await registry.stop();
    expect(notes.slice(2)).toEqual(["close stop"]);
    expect(stored.size).toBe(1);
    await metadata.become(image(6));
    expect(stored.size).toBe(1);
  });
});

describe("replicas that change", () => {
  const on = (id: number, epoch: number) => ({
    brokerId: brokerId(id),
    replicaEpoch: epoch as ReplicaEpoch,
  });

  /** The metadata with one partition at a revision. */
  function withSet(revision: number, set: ReplicaSet): MetadataImage {
    const orders = topic("orders", [1]);
    const partitions = orders.partitions.map((partition) => ({ ...partition, revision, ...set }));
    return { ...image(2, { ...orders, partitions }), nextEpoch: revision + 1 };
  }

  const moving = (
    from: ReplicaIdentity,
    to: ReplicaIdentity,
    ...superseded: ReplicaIdentity[]
  ): ReplicaSet => ({
    replicas: [from],
    wanted: { replicas: [to], reason: "moved", superseded },
  });

  it("start from the founders, so that empty ones cannot elect each other", async () => {
    const { registry, metadata, founders } = await createFixture();
    await registry.start();
    await metadata.become(withSet(9, { ...moving(on(2, 8), on(1, 9)), founders: [on(3, 7)] }));
    expect(founders).toEqual([[replicaNumber(on(3, 7))]]);
  });

  it("keep their files until the move has settled", async () => {
    const { registry, metadata, notes, stored } = await createFixture();
    await registry.start();
    await metadata.become(withSet(7, { replicas: [on(1, 7)] }));
    await metadata.become(withSet(8, moving(on(1, 7), on(2, 8))));
    expect(stored.size).toBe(1);
    await metadata.become(withSet(8, { replicas: [on(2, 8)] }));
    expect(notes.slice(-4)).toEqual(["remove 1", "close stop", "drop 1", "forget 1"]);
  });

  it("go on running when their revision is superseded, and are not made for one", async () => {
    const superseded = withSet(9, moving(on(2, 7), on(3, 9), on(1, 8)));
    const [early, late] = [await createFixture(), await createFixture()];
    for (const { registry } of [early, late]) await registry.start();
    await early.metadata.become(withSet(8, moving(on(2, 7), on(1, 8))));
    for (const { metadata } of [early, late]) await metadata.become(superseded);
    expect([early, late].map(({ registry }) => registry.isHosted(groupNumber(1)))).toEqual([
      true,
      false,
    ]);
  });

  it("between other brokers cause no look at the logs, and open no superseded replica", async () => {
    const { registry, metadata, notes, stored } = await createFixture();
    await registry.start();
    const orders = topic("orders", [1, 2], brokerId(2));
    const [first, second] = [orders.partitions[0]!, orders.partitions[1]!];
    const superseded = { ...first, revision: 9, ...moving(on(2, 7), on(3, 9), on(1, 8)) };
    const before = image(3, { ...orders, partitions: [superseded, second] });
    await metadata.become({ ...before, nextEpoch: 10 });
    const reads = vi.spyOn(stored, "values");
    const moved = { ...second, revision: 10, ...moving(on(2, 7), on(3, 10)) };
    const topics = before.topics.with(orders.topicId, {
      ...orders,
      partitions: [superseded, moved],
    });
    await metadata.become({ ...before, topics, nextEpoch: 11 });
    expect(reads).not.toHaveBeenCalled();
    expect(notes).toEqual([]);
  });

  it("are neither opened nor removed by metadata that is older than they are", async () => {
    const group = groupNumber(1);
    const descriptor = { group, kind: "partition", replicaEpoch: 9 } as const;
    const { registry, metadata, notes } = await createFixture([
      { group, descriptor, state: "ready" },
    ]);
    await registry.start();
    await metadata.become(withSet(7, { replicas: [on(1, 7)] }));
    await metadata.become(withSet(8, { replicas: [on(2, 8)] }));
    expect(notes).toEqual([]);
  });

  it("are not made again on a directory that replaces theirs", async () => {
    const { registry, metadata, notes } = await createFixture();
    await registry.start();
    const before = withSet(7, { replicas: [on(1, 7)] });
    const state = { ...brokerStateOf(before, SELF), firstEpoch: 8 };
    await metadata.become({ ...before, brokerStates: new Map([[SELF, state]]) });
    expect([notes, registry.isComplete]).toEqual([[], true]);
  });
});
