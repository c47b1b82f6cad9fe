// How brokers on small disks get their room back. A segment could be larger than the whole disk, as
// it is by default.
import { CodedError } from "@stratalog/base";
import { testSeed } from "@stratalog/base/testing";
import { BatchBuilder } from "@stratalog/record-batch";
import { describe, expect, it, onTestFailed } from "vitest";
import { CALL, ChangingCluster } from "../kit/simulation/changing-cluster.ts";
import { PARTITIONS } from "../kit/simulation/simulated-cluster.ts";

const KIB = 1024;
const DISK_BYTES = 2_048 * KIB;
const RESERVE_BYTES = 768 * KIB;
/** These shrink with the disks, further than the settings allow. */
const STORAGE_LIMITS = {
  walFileBytes: 32 * KIB,
  walBypassBytes: 1.5 * KIB,
  flushBytes: 2 * KIB,
  segmentBytesMin: 32 * KIB,
};
const RAFT_LIMITS = { appendBytesMax: 16 * KIB, inflightBytesMax: 1_024 * KIB };
const FILLER = new Uint8Array(16 * KIB);
/** Segments are closed once a second, and no real disk fills up in that time. */
const FILLER_PAUSE_MS = 40;
const BROKERS = [1, 2, 3];
const KEPT = ["before the disks were full", "afterwards"];

/** Three brokers, whose topic `orders` has records that must stay, and `filler` all others. */
class SmallCluster extends ChangingCluster {
  static async found(): Promise<SmallCluster> {
    const settings = [
      `disk.reserve.bytes=${RESERVE_BYTES}`,
      `segment.bytes=${16 * DISK_BYTES}`,
      "repair.after.ms=900000",
    ];
    const cluster = new SmallCluster({ seed: testSeed(), founders: 3, joiners: 0, settings });
    onTestFailed(() => console.log(cluster.lines.slice(-25).join("\n")));
    cluster.diskBytes = DISK_BYTES;
    for (const machine of cluster.machines) {
      machine.hasTinyFiles = false;
      machine.storageLimits = STORAGE_LIMITS;
      machine.raftLimits = RAFT_LIMITS;
    }
    await cluster.start(...BROKERS);
    await cluster.createTopic();
    // Compression would free a disk that the filler's zeros have filled.
    await cluster.createTopic({ "segment.compression.delay.ms": "-1" }, "filler");
    await cluster.produce(0, KEPT.slice(0, 1));
    // Each broker makes its ballast meanwhile.
    await cluster.pass(3_000);
    return cluster;
  }

  /** Calls the leader of a partition of `filler`, and gives the last refusal if none accepts in time. */
  async atFiller(partition: number, call): Promise<CodedError | undefined> {
    const place = { topic: "filler", partition };
    let refusal: CodedError | undefined;
    for (let waitedMs = 0; waitedMs < 10_000; waitedMs += 250) {
      const replicas = this.serving.map(({ services }) =>
        services.finder.find(place, "fetch", CALL.principal),
      );
      try {
        await this.settled(call(replicas.find(({ isLeader }) => isLeader) ?? replicas[0]));
        return undefined;
      } catch (error) {
        if (!CodedError.is(error) || !error.retriable) throw error;
        refusal = error;
      }
      await this.pass(250);
    }
    return refusal;
  }

  /** Sends filler until it is refused or so much is stored, and gives the refusal. */
  async fill(bytes: number): Promise<CodedError | undefined> {
    for (let count = 0; count * FILLER.length < bytes; count++) {
      const refusal = await this.atFiller(count % PARTITIONS.length, (leader) => {
        const builder = new BatchBuilder();
        builder.append({ key: null, value: FILLER, timestampMs: 1_000 });
        return leader.produce({ batch: builder.build(), acks: "all", timeoutMs: 5_000 });
      });
      if (refusal !== undefined) return refusal;
      await this.pass(FILLER_PAUSE_MS);
    }
    return undefined;
  }

  async alterFiller(set: Record<string, string>): Promise<void> {
    const change = { name: "filler", set, reset: [], isDryRun: false };
    await this.settled(this.services.topics.alterConfig(change, CALL));
  }

  freeBytesOf(id: number): number {
    const { fileSystem } = this.diskOf(id);
    return fileSystem.capacityBytes - fileSystem.usedBytes();
  }
}

it("retention.bytes lets five times the size of the disks through", async () => {
  using cluster = await SmallCluster.found();
  await cluster.alterFiller({ "retention.bytes": String(64 * KIB) });
  expect(await cluster.fill(5 * DISK_BYTES)).toBeUndefined();
});

describe.each(["at its reserve", "without a free byte"])("a disk %s", (state) => {
  async function expectFreedBy(free: (cluster: SmallCluster) => Promise<void>): Promise<void> {
    using cluster = await SmallCluster.found();
    expect(await cluster.fill(DISK_BYTES)).toMatchObject({ code: "STORAGE_FULL" });
    if (state === "without a free byte") {
      cluster.diskOf(3).fileSystem.capacityBytes -= cluster.freeBytesOf(3);
    }
    const wantedBytes = BROKERS.map((id) => cluster.freeBytesOf(id) + RESERVE_BYTES / 2);
    await free(cluster);
    await cluster.pass(10_000);
    expect(BROKERS.filter((id, at) => cluster.freeBytesOf(id) < wantedBytes[at])).toEqual([]);
    await cluster.produce(0, KEPT.slice(1));
    expect(await cluster.fill(64 * KIB)).toBeUndefined();
    expect(await cluster.read(0)).toEqual(KEPT);
  }

  it("is freed by retention.ms", () =>
    expectFreedBy((cluster) => cluster.alterFiller({ "retention.ms": "1000" })));

  it("is freed by deleting all records", () =>
    expectFreedBy(async (cluster) => {
      for (const partition of PARTITIONS) {
        const deleteAll = (leader) => leader.deleteRecords({ before: "end", timeoutMs: 5_000 });
        expect(await cluster.atFiller(partition, deleteAll)).toBeUndefined();
      }
    }));
});

it("a follower with a fuller disk keeps part of its reserve, and has everything in the end", async () => {
  using cluster = await SmallCluster.found();
  const { fileSystem } = cluster.diskOf(3);
  const other = await fileSystem.open("/other", "create");
  await other.write([new Uint8Array(cluster.freeBytesOf(3) - RESERVE_BYTES - 64 * KIB)], 0);
  await other.dataSync();
  await other.close();
  await fileSystem.syncDirectory("/");
  for (const id of [1, 2]) cluster.diskOf(id).fileSystem.capacityBytes += DISK_BYTES;
  expect(await cluster.fill(2 * RESERVE_BYTES)).toBeUndefined();
  await cluster.pass(10_000);
  expect(cluster.freeBytesOf(3)).toBeLessThan(RESERVE_BYTES);
  expect(cluster.freeBytesOf(3)).toBeGreaterThan(RESERVE_BYTES / 3);

  await cluster.produce(0, KEPT.slice(1));
  await cluster.alterFiller({ "retention.bytes": String(64 * KIB) });
  await cluster.pass(20_000);
  // Without broker 1, no record is stored unless broker 3 has all earlier ones.
  cluster.crash(1);
  expect(await cluster.fill(64 * KIB)).toBeUndefined();
  await cluster.produce(0, ["last"]);
  expect(await cluster.read(0)).toEqual([...KEPT, "last"]);
});

it("compression lets a broker catch up on three times its disk, long before its delay", async () => {
  using cluster = await SmallCluster.found();
  await cluster.alterFiller({ "segment.compression.delay.ms": "3600000" });
  cluster.crash(3);
  expect(await cluster.fill(3 * DISK_BYTES)).toBeUndefined();
  await cluster.start(3);
  await cluster.pass(20_000);
  // Without broker 1, no record is stored unless broker 3 has all earlier ones.
  cluster.crash(1);
  expect(await cluster.fill(64 * KIB)).toBeUndefined();
  await cluster.produce(0, KEPT.slice(1));
  expect(await cluster.read(0)).toEqual(KEPT);
});
