import {
  brokerId,
  CodedError,
  type FeatureLevels,
  SeededRandom,
  silentLogger,
} from "@stratalog/base";
import { ManualTime, MemoryKeyValueStore, settle } from "@stratalog/base/testing";
import { emptyImage } from "@stratalog/metadata";
import { testHello } from "@stratalog/raft-host/testing";
import { beforeEach, describe, expect, it } from "vitest";
import { FakeCallNetwork } from "../testing/fake-call-network.ts";
import type { BrokerIdentity, IdentityStore } from "./broker-identity.ts";
import { Formation, type FormedCluster } from "./formation.ts";
import type { Seed } from "./seed.ts";

/** A data directory in memory. */
class FakeDirectory implements IdentityStore {
  identity: BrokerIdentity;
  readonly store = new MemoryKeyValueStore();
  /** When set, the process dies before the identity is written. */
  diesBeforeAdopting = false;

  constructor(id: number, life = 1) {
    this.identity = { brokerId: id, directoryId: `directory-${id}-${life}`, clusterId: undefined };
  }

  adoptCluster(clusterId: string): Promise<void> {
    if (this.diesBeforeAdopting) return new Promise(() => {});
    const own = this.identity.clusterId;
    if (own !== undefined && own !== clusterId) {
      return Promise.reject(new CodedError("CLUSTER_ID_MISMATCH", `${own}, not ${clusterId}`));
    }
    this.identity = { ...this.identity, clusterId };
    return Promise.resolve();
  }
}

let time: ManualTime;
let network: FakeCallNetwork;
let mismatches: string[];
let rejected: Set<number>;
/** Logged reasons for waiting. */
let waits: unknown[];

beforeEach(() => {
  time = new ManualTime();
  network = new FakeCallNetwork(time);
  mismatches = [];
  rejected = new Set();
  waits = [];
});

function seed(id: number, port = 9_000 + id): Seed {
  return { brokerId: id, host: "127.0.0.1", port };
}

const THREE = [seed(1), seed(2), seed(3)];

interface Started {
  readonly formation: Formation;
  readonly directory: FakeDirectory;
  cluster: FormedCluster | undefined;
  error: CodedError | undefined;
}

function start(
  directory: FakeDirectory,
  seeds: readonly Seed[] = THREE,
  featureLevels: FeatureLevels = { min: 1, max: 2 },
): Started {
  const id = brokerId(directory.identity.brokerId);
  const formation = new Formation({
    identity: directory,
    seeds,
    featureLevels,
    metadata: { image: emptyImage(), isCurrent: false },
    calls: network.calls(id),
    isRejected: (other) => rejected.has(other),
    store: directory.store,
    timers: time,
    random: new SeededRandom(id),
    logger: { ...silentLogger, info: ({ why }) => void waits.push(why) },
    onMismatch: (error) => mismatches.push(error.message),
  });
  const started: Started = { formation, directory, cluster: undefined, error: undefined };
  formation.form().then(
    (cluster) => {
      started.cluster = cluster;
    },
    (error: unknown) => {
      started.error = CodedError.from(error);
    },
  );
  return started;
}

describe("Formation", () => {
  it("of a single broker is at once", async () => {
    const alone = start(new FakeDirectory(1), []);
    await settle();
    expect(alone.cluster).toMatchObject({ founders: [1], isFounder: true });
    expect(alone.directory.identity.clusterId).toBe(alone.cluster?.clusterId);
  });

  it("waits for every seed and then is one cluster, whatever the order of starts", async () => {
    const third = start(new FakeDirectory(3));
    const first = start(new FakeDirectory(1));
    await time.advanceAsync(5_000);
    expect([first.cluster, third.cluster]).toEqual([undefined, undefined]);
    const second = start(new FakeDirectory(2));
    await time.advanceAsync(2_000);
    const ids = [first, second, third].map(({ cluster }) => cluster?.clusterId);
    expect(new Set(ids).size).toBe(1);
    expect(ids[0]).toBeDefined();
    expect(second.cluster).toMatchObject({ founders: [1, 2, 3], isFounder: true });
  });

  it.each([
    [2, [1]],
    [4, [1, 2, 3]],
    [5, [1, 2, 3, 4, 5]],
    [6, [1, 2, 3]],
  ])("of %i seeds has the voters %j", async (count, founders) => {
    const seeds = Array.from({ length: count }, (_, at) => seed(at + 1));
    const all = seeds.map(({ brokerId: id }) => start(new FakeDirectory(id), seeds));
    await time.advanceAsync(2_000);
    expect(all.at(-1)?.cluster).toMatchObject({ founders, isFounder: count === 5 });
  });

  it("begins at the highest feature level that every founder supports", async () => {
    const alone = start(new FakeDirectory(9), [seed(9)], { min: 1, max: 3 });
    const old = { min: 1, max: 2 };
    const started = [old, { min: 1, max: 3 }, { min: 2, max: 4 }].map((featureLevels, at) =>
      start(new FakeDirectory(at + 1), THREE, featureLevels),
    );
    await time.advanceAsync(2_000);
    expect(alone.cluster).toMatchObject({ featureLevel: 3 });
    expect(started.map(({ cluster }) => cluster?.featureLevel)).toEqual([2, 2, 2]);
    // A later build on the same directory does not change what the cluster began at.
    const later = start(started[0]!.directory, THREE, { min: 2, max: 9 });
    await settle();
    expect(later.cluster).toMatchObject({ featureLevel: 2 });
  });

  it("logs seeds that do not answer, but not those that refuse this broker", async () => {
    start(new FakeDirectory(3));
    // Its connections are not there yet at the first check.
    await settle();
    expect(waits).toEqual([]);
    await time.advanceAsync(1_000);
    expect(waits).toEqual(["seed 1, 2 does not answer"]);
    rejected.add(1);
    await time.advanceAsync(30_000);
    expect(waits).toHaveLength(1);
  });

  it("does not begin while lists of seeds differ", async () => {
    const first = start(new FakeDirectory(1));
    const second = start(new FakeDirectory(2));
    const third = start(new FakeDirectory(3), [seed(1), seed(2), seed(3, 9_999)]);
    await time.advanceAsync(5_000);
    expect([first, second, third].map(({ cluster }) => cluster)).toEqual(Array(3).fill(undefined));
  });

  it("is remembered: a broker that starts alone later belongs to the cluster at once", async () => {
    const all = [1, 2, 3].map((id) => start(new FakeDirectory(id)));
    await time.advanceAsync(2_000);
    for (const id of [1, 3]) network.take(brokerId(id));
    const again = start(all[1]!.directory);
    await settle();
    expect(again.cluster).toEqual(all[1]!.cluster);
  });

  it("survives the death of the proposer between its two writes", async () => {
    const directory = new FakeDirectory(1);
    directory.diesBeforeAdopting = true;
    start(directory);
    const second = start(new FakeDirectory(2));
    const third = start(new FakeDirectory(3));
    await time.advanceAsync(2_000);
    expect(second.cluster).toBeUndefined();
    directory.diesBeforeAdopting = false;
    const first = start(directory);
    await time.advanceAsync(2_000);
    const ids = [first, second, third].map(({ cluster }) => cluster?.clusterId);
    expect(new Set(ids).size).toBe(1);
    expect(ids[0]).toBeDefined();
  });

  it("never happens again: a wiped seed is refused and forms nothing", async () => {
    const all = [1, 2, 3].map((id) => start(new FakeDirectory(id)));
    await time.advanceAsync(2_000);
    const wiped = start(new FakeDirectory(1, 2));
    await time.advanceAsync(2_000);
    expect(wiped.cluster).toBeUndefined();
    expect(waits.at(-1)).toContain("strata cluster replace 1");
    // Alone with another wiped one it waits, because not every seed is without a cluster in its
    // reach.
    network.take(brokerId(3));
    const both = [start(new FakeDirectory(1, 3)), start(new FakeDirectory(2, 3))];
    await time.advanceAsync(5_000);
    expect(both.map(({ cluster }) => cluster)).toEqual([undefined, undefined]);
    expect(all[2]!.cluster).toBeDefined();
  });

  it("lets a broker that is no seed join what the seeds formed, without a vote", async () => {
    const joining = start(new FakeDirectory(7));
    await time.advanceAsync(1_000);
    expect(joining.cluster).toBeUndefined();
    const all = [1, 2, 3].map((id) => start(new FakeDirectory(id)));
    await time.advanceAsync(3_000);
    expect(joining.cluster).toEqual({ ...all[0]!.cluster, isFounder: false });
  });

  it("of seeds that are all empty gives way to a cluster that dials them", async () => {
    const survivor = start(new FakeDirectory(4), []);
    network.take(brokerId(4));
    const first = start(new FakeDirectory(1));
    await time.advanceAsync(500);
    first.formation.checkHello({
      ...testHello(brokerId(4)),
      clusterId: survivor.cluster?.clusterId,
    });
    const [second] = [2, 3].map((id) => start(new FakeDirectory(id)));
    await time.advanceAsync(1_000);
    network.bringBack(brokerId(4));
    await time.advanceAsync(1_000);
    expect(second?.cluster).toEqual({ ...survivor.cluster, isFounder: false });
  });

  it("that lost its record is damage", async () => {
    const directory = new FakeDirectory(1);
    directory.identity = { ...directory.identity, clusterId: "blue" };
    const damaged = start(directory, []);
    await settle();
    expect(damaged.error?.code).toBe("STORAGE_DAMAGED");
  });

  it("ends when the broker stops", async () => {
    const waiting = start(new FakeDirectory(1));
    await time.advanceAsync(500);
    waiting.formation.stop();
    await time.advanceAsync(2_000);
    expect(waiting.error?.code).toBe("CLOSED");
  });

  it("names both clusters when most seeds belong to another one", async () => {
    const all = [1, 2, 3].map((id) => start(new FakeDirectory(id)));
    await time.advanceAsync(2_000);
    const { formation, cluster } = all[2]!;
    const hello = (id: number, clusterId: string | undefined) => ({
      protocolVersion: 1,
      clusterId,
      brokerId: brokerId(id),
      directoryId: "directory",
      incarnation: "life",
    });
    expect(formation.checkHello(hello(1, cluster?.clusterId))).toBeUndefined();
    expect(formation.checkHello(hello(1, undefined))).toBeUndefined();
    expect(formation.checkHello(hello(9, "red"))).toContain("red");
    expect(formation.checkHello(hello(1, "red"))).toContain(String(cluster?.clusterId));
    expect(mismatches).toEqual([]);
    formation.checkHello(hello(2, "red"));
    formation.checkHello(hello(2, "red"));
    expect(mismatches).toHaveLength(1);
    expect(mismatches[0]).toContain("check seeds and data.dir");
  });
});
