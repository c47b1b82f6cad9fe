// Brokers on disks of a few MiB: at the reserve producers are refused with an error that they may retry, and nothing
// else stops; what frees space brings producers back, without a restart.
// test/simulated/small-disks.test.ts has the other ways to free space, and a follower's fuller disk.
import { mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { DEADLINES } from "@stratalog/base/testing";
import { CodedError, connect, type Stratalog } from "@stratalog/client";
import { describe, expect, onTestFinished, test } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { eventually } from "../../kit/waits/eventually.ts";
import { settled } from "../../kit/waits/settled.ts";
import { runsLong } from "../../kit/long-tests.ts";
import { canRun } from "../../kit/skips.ts";
import { SmallDisk, whyNoSmallDisk } from "../../kit/faults/small-disk.ts";

const MIB = 1024 * 1024;
const DISK_MIB = 52;
const RESERVE_BYTES = 24 * MIB;
const BALLAST_BYTES = RESERVE_BYTES / 8;
const SETTINGS = {
  "wal.file.bytes": MIB,
  "segment.bytes": MIB,
  "tail.cache.bytes": 8 * MIB,
  "disk.reserve.bytes": RESERVE_BYTES,
} as const;
const FILLER_BYTES = 100 * 1024;
/** All records share these bytes, because a buffer for each causes many full garbage collections. */
const FILLER = new Uint8Array(FILLER_BYTES);
const WINDOW = 8;

const reason = whyNoSmallDisk();
const runs = canRun({
  need: "root",
  isMet: reason === undefined,
  name: "full disks",
  reason: reason ?? "",
});
const canBeSlow = runsLong("a follower that catches up on a full disk", "it fills three disks");

/** A cluster whose brokers each have a small disk of their own. */
class SmallCluster implements AsyncDisposable {
  readonly processes: ProcessCluster;
  readonly disks: readonly SmallDisk[];
  readonly client: Stratalog;
  readonly kept = new Map<string, string>();
  #sequence = 0;

  private constructor(processes: ProcessCluster, disks: readonly SmallDisk[]) {
    this.processes = processes;
    this.disks = disks;
    this.client = connect({ brokers: processes.addresses, requestTimeoutMs: DEADLINES.requestMs });
  }

  static async start(
    brokers: 1 | 3,
    { partitions = 3, diskMib = DISK_MIB, settings = {} } = {},
  ): Promise<SmallCluster> {
    const processes = await ProcessCluster.create({
      brokers,
      settings: { ...SETTINGS, ...settings },
    });
    const disks = processes.brokers.map(
      ({ plan }) => new SmallDisk(join(plan.directory, "data"), diskMib),
    );
    const cluster = new SmallCluster(processes, disks);
    try {
      await processes.startAll();
      const admin = cluster.client.admin();
      await admin.createTopic({ name: "kept", partitions: 1, replicationFactor: brokers });
      // Compression would free a disk that the filler's zeros have filled.
      const filler = { partitions, replicationFactor: brokers, compressionDelayMs: -1 };
      await admin.createTopic({ name: "filler", ...filler });
    } catch (error) {
      await cluster[Symbol.asyncDispose]();
      throw error;
    }
    return cluster;
  }

  /** Sends records that must never be lost. */
  async keep(count: number): Promise<void> {
    await using producer = this.client.producer({ deliveryTimeoutMs: DEADLINES.waitMs });
    for (let sent = 0; sent < count; sent++) {
      const value = `kept-${this.#sequence++}`;
      const { offset } = await producer.send({ topic: "kept", value });
      this.kept.set(String(offset), value);
    }
  }

  /** What a reader finds of them. */
  async readKept(): Promise<ReadonlyMap<string, string>> {
    const found = new Map<string, string>();
    for await (const record of this.client.replay({ topic: "kept" })) {
      found.set(String(record.offset), record.text() ?? "");
    }
    return found;
  }

  /** Sends filler until it is refused or so much is stored; gives the refusal. */
  async fill(
    bytes = Number.POSITIVE_INFINITY,
    deliveryTimeoutMs = 2_000,
  ): Promise<CodedError | undefined> {
    await using producer = this.client.producer({ deliveryTimeoutMs });
    let refusal: CodedError | undefined;
    let sentBytes = 0;
    const work = async (): Promise<void> => {
      while (refusal === undefined && sentBytes < bytes) {
        sentBytes += FILLER_BYTES;
        try {
          await producer.send({ topic: "filler", key: String(sentBytes), value: FILLER });
        } catch (error) {
          refusal ??= CodedError.from(error);
        }
      }
    };
    await Promise.all(Array.from({ length: WINDOW }, work));
    return refusal;
  }

  /** Sends filler until a full disk refuses it. A stall or an election can end a send before that. */
  async fillUp(): Promise<CodedError | undefined> {
    let refusal: CodedError | undefined;
    await eventually(
      () => `a refusal for a full disk, and not ${refusal}`,
      async () => (refusal = await this.fill())?.code === "STORAGE_FULL",
    );
    return refusal;
  }

  /** Sends filler for which there is room, and outlasts elections. */
  async store(bytes: number): Promise<void> {
    expect(await this.fill(bytes, DEADLINES.waitMs)).toBeUndefined();
  }

  async leaderOfKept(): Promise<number | undefined> {
    const { partitions } = await this.client.admin().describeTopic("kept");
    return partitions[0]?.leader;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.client.close();
    await Promise.all(this.processes.brokers.map((broker) => broker.kill()));
    for (const disk of this.disks) disk[Symbol.dispose]();
    await this.processes[Symbol.asyncDispose]();
  }
}

/** A kill while the ballast is being made leaves less of it. */
function isBallastWhole({ path }: SmallDisk): boolean {
  const stats = statSync(join(path, "ballast"), { throwIfNoEntry: false });
  return stats?.size === BALLAST_BYTES;
}

/** A slow filler may still be writing when the broker deletes the ballast, and would take its room. */
function fillUpToBallast(disk: SmallDisk): void {
  disk.fill("other", () => !isBallastWhole(disk));
}

/** What is left of a disk once nothing has changed it for a second. */
async function quietFreeBytes(disk: SmallDisk): Promise<number> {
  let freeBytes = Number.NaN;
  await eventually("a quiet disk", async () => {
    const before = disk.freeBytes;
    await delay(1_000);
    freeBytes = disk.freeBytes;
    return freeBytes === before;
  });
  return freeBytes;
}

describe.skipIf(!runs)("a disk at its reserve", () => {
  test("refuses producers, serves readers, votes, and takes writes again once retention freed space", async () => {
    await using cluster = await SmallCluster.start(3);
    const { client, processes, disks } = cluster;
    await cluster.keep(10);
    const refusal = await cluster.fillUp();
    expect(refusal).toMatchObject({ code: "STORAGE_FULL", retriable: true });
    for (const { freeBytes } of disks) expect(freeBytes).toBeGreaterThan(RESERVE_BYTES / 2);
    expect(await cluster.readKept()).toEqual(cluster.kept);

    const leader = processes.broker((await cluster.leaderOfKept()) ?? 0);
    await leader.kill();
    await eventually("another leader", async () => {
      const now = await cluster.leaderOfKept();
      return now !== undefined && now !== leader.plan.id;
    });
    expect(await cluster.readKept()).toEqual(cluster.kept);
    await leader.start();
    const pids = processes.brokers.map(({ pid }) => pid);

    const set = { "retention.bytes": String(MIB) };
    await client.admin().alterConfig("filler", { set });
    await eventually("room on every disk", () =>
      disks.every(({ freeBytes }) => freeBytes > RESERVE_BYTES * 1.5),
    );
    await cluster.keep(10);
    await cluster.store(2 * MIB);
    expect(await cluster.readKept()).toEqual(cluster.kept);
    expect(processes.brokers.map(({ pid }) => pid)).toEqual(pids);
  });
});

describe.runIf(runs && canBeSlow)("a follower that has missed more than its disk takes", () => {
  test("catches up on many partitions at once without using up its reserve", async () => {
    await using cluster = await SmallCluster.start(3, { partitions: 12, diskMib: 2 * DISK_MIB });
    const [follower, small] = [cluster.processes.broker(3), cluster.disks[2]!];
    await cluster.keep(10);
    await follower.kill();
    small.take("other", small.freeBytes - RESERVE_BYTES - 4 * MIB);
    await cluster.store(2 * RESERVE_BYTES);

    await follower.start();
    await eventually("its reserve", () => small.freeBytes < RESERVE_BYTES);
    expect(await quietFreeBytes(small)).toBeGreaterThan(RESERVE_BYTES / 3);

    small.remove("other");
    await cluster.keep(10);
    await settled(cluster.processes);
    expect(await cluster.readKept()).toEqual(cluster.kept);
  });
});

describe.skipIf(!runs)("a disk that somebody else fills to the last byte", () => {
  test("keeps its broker alive; the ballast's room lets retention free space; nothing is lost", async () => {
    await using cluster = await SmallCluster.start(1);
    const { client, processes } = cluster;
    const disk = cluster.disks[0]!;
    const broker = processes.broker(1);
    await cluster.keep(10);
    await cluster.store(12 * MIB);
    await eventually("the ballast", () => isBallastWhole(disk));
    const { pid } = broker;

    fillUpToBallast(disk);
    await eventually("the ballast overboard", () => disk.freeBytes > BALLAST_BYTES / 2);
    // A batch that was taken before the broker looked at its disk may wait there until it times out.
    await cluster.fillUp();
    expect(await cluster.readKept()).toEqual(cluster.kept);
    const set = { "retention.bytes": String(MIB) };
    await client.admin().alterConfig("filler", { set });
    await eventually("room by retention", () => disk.freeBytes > BALLAST_BYTES + 3 * MIB);

    // Now without ballast: everything waits, and no broker ends.
    disk.fill("more");
    expect(disk.freeBytes).toBe(0);
    await delay(3_000);
    expect(await cluster.readKept()).toEqual(cluster.kept);
    disk.remove("other");
    disk.remove("more");
    await cluster.store(MIB);
    await cluster.keep(10);
    expect(broker.pid).toBe(pid);
    await broker.kill();
    await broker.start();
    expect(await cluster.readKept()).toEqual(cluster.kept);
  });

  test("drops archived segments by itself, long before a checkpoint is due", async () => {
    const archive = mkdtempSync(join(tmpdir(), "stratalog-archive-"));
    onTestFinished(() => rmSync(archive, { recursive: true }));
    const settings = {
      "remote.storage.url": pathToFileURL(archive).href,
      "wal.checkpoint.interval.ms": 3_600_000,
    };
    await using cluster = await SmallCluster.start(1, { diskMib: 3 * DISK_MIB, settings });
    const disk = cluster.disks[0]!;
    const set = { "remote.storage.enable": "true", "segment.bytes": String(MIB) };
    await cluster.client.admin().alterConfig("filler", { set });
    await cluster.keep(10);
    await eventually("the ballast", () => isBallastWhole(disk));
    await cluster.store(3 * RESERVE_BYTES);

    // These are in no segment yet, so the checkpoint that frees space has to write them first.
    await cluster.keep(10);
    fillUpToBallast(disk);
    await eventually("room for producers", () => disk.freeBytes > RESERVE_BYTES);
    await cluster.store(MIB);
    await cluster.keep(10);
    expect(await cluster.readKept()).toEqual(cluster.kept);
  });

  test("lets a killed broker start again, by its ballast", async () => {
    await using cluster = await SmallCluster.start(1);
    const disk = cluster.disks[0]!;
    const broker = cluster.processes.broker(1);
    await cluster.keep(10);
    await eventually("the ballast", () => isBallastWhole(disk));
    await broker.kill();
    disk.fill("other");
    expect(disk.freeBytes).toBe(0);
    await broker.start();
    expect(await cluster.readKept()).toEqual(cluster.kept);
    disk.remove("other");
    await cluster.store(MIB);
    await cluster.keep(10);
    expect(await cluster.readKept()).toEqual(cluster.kept);
  });
});
