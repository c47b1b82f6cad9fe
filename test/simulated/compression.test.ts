import { encodeUtf8, present } from "@stratalog/base";
import { testSeed } from "@stratalog/base/testing";
import { restoreCluster } from "@stratalog/broker";
import { MemoryObjectStore } from "@stratalog/object-store";
import { BatchBuilder } from "@stratalog/record-batch";
import { expect, onTestFailed, test } from "vitest";
import { orderEvents } from "../kit/loads/order-events.ts";
import { CALL } from "../kit/simulation/changing-cluster.ts";
import { AgingCluster } from "../kit/simulation/mending/aging-cluster.ts";
import {
  ARCHIVE_SETTING,
  ARCHIVED,
  COMPACTED,
  COMPRESSED,
} from "../kit/simulation/runner/world.ts";
import { directoryOf } from "./stopped-directories.ts";

const KEY_COUNT = 10;
const VALUES = Array.from({ length: 60 }, (_, at) => orderEvents(at, at + 1)[0].repeat(12));
const PLAIN_BYTES = VALUES.join("").length;

/** A cluster whose replicas of `orders/0` have `VALUES`, nearly all in compressed segments. */
async function compressedCluster(founders: number, { joiners = 0, config = {}, pauseMs = 0 } = {}) {
  const settings = ["log.cleaner.backoff.ms=300", ARCHIVE_SETTING, "remote.storage.default=false"];
  const cluster = new AgingCluster({ seed: testSeed(), founders, joiners, settings });
  onTestFailed(() => console.log(cluster.lines.slice(-40).join("\n")));
  const store = new MemoryObjectStore();
  for (const machine of cluster.machines) machine.store = store;
  await cluster.start(...cluster.machines.slice(0, founders).map(({ id }) => id));
  await cluster.createTopic({ ...COMPRESSED, ...config });
  for (const [at, value] of VALUES.entries()) {
    await send(cluster, at, value);
    if (pauseMs > 0) await cluster.pass(pauseMs);
  }
  await cluster.pass(3_000);
  await allCompressed(cluster);
  await cluster.age();
  return cluster;
}

function send(cluster: AgingCluster, at: number, value: string): Promise<unknown> {
  const builder = new BatchBuilder();
  builder.append({
    key: encodeUtf8(`${at % KEY_COUNT}`),
    value: encodeUtf8(value),
    timestampMs: 1,
  });
  const request = { batch: builder.build(), acks: "all", timeoutMs: 5_000 } as const;
  return cluster.retried(0, (leader) => leader.produce(request));
}

function allCompressed(cluster: AgingCluster): Promise<void> {
  return cluster.reach(() =>
    [...cluster.replicas.values()].flatMap(({ id, log }) =>
      log.compressionBacklogBytes === 0 && log.storedBytes < PLAIN_BYTES / 5
        ? []
        : `broker ${id} stores ${log.storedBytes} bytes`,
    ),
  );
}

/** Flips a bit of the file that has offset 30. A negative position counts from its end. */
function flip(cluster: AgingCluster, id: number, position: number): void {
  const frame = cluster.frames(id).find((each) => each.frame.baseOffset === 30);
  const { path, segment } = present(frame, "offset 30");
  const { fileSystem } = cluster.diskOf(id);
  const at = position < 0 ? present(segment.storedBytes, "a compressed file") + position : position;
  fileSystem.damage(path, at, Uint8Array.of(fileSystem.files().get(path)[at] ^ 1));
  expect(cluster.isIntact(id)).toBe(false);
}

const IN_BLOCK = 300;

test("one intact replica repairs a block that a read has found, and one that a scrub has", async () => {
  using cluster = await compressedCluster(3);
  const leader = present(cluster.leaderId(0), "a leader");
  const follower = 1 + (leader % 3);
  for (const id of [leader, follower]) flip(cluster, id, IN_BLOCK);
  expect(await cluster.read(0)).toEqual(VALUES);
  await cluster.repaired(leader);
  await cluster.settled(cluster.scrub(follower));
  await cluster.repaired(follower);
  await allCompressed(cluster);
  expect([cluster.countLines("replaced by an intact copy"), cluster.losses]).toEqual([2, []]);
});

test("a block that is damaged on every replica is not served", async () => {
  using cluster = await compressedCluster(3);
  for (const id of [1, 2, 3]) flip(cluster, id, IN_BLOCK);
  await expect(cluster.read(0)).rejects.toMatchObject({ code: "STORAGE_DAMAGED" });
  expect(cluster.losses).toEqual([]);
});

test("a damaged table of blocks costs the only replica no record", async () => {
  using cluster = await compressedCluster(1);
  flip(cluster, 1, -20);
  await cluster.crashAndRestart();
  expect(await cluster.read(0)).toEqual(VALUES);
  await cluster.settled(cluster.scrub(1));
  await cluster.repaired(1);
  expect(await cluster.read(0)).toEqual(VALUES);
});

/** Cuts the file that has offset 30. A negative size counts from its end. */
async function cut(cluster: AgingCluster, id: number, sizeBytes: number): Promise<void> {
  const { path, segment } = cluster.frames(id).find((each) => each.frame.baseOffset === 30);
  const file = await cluster.settled(cluster.diskOf(id).fileSystem.open(path, "write"));
  await cluster.settled(file.truncate(sizeBytes < 0 ? segment.storedBytes + sizeBytes : sizeBytes));
  await cluster.settled(file.dataSync());
  expect(cluster.isIntact(id)).toBe(false);
}

test.each([
  { founders: 1, sizeBytes: -1 },
  { founders: 3, sizeBytes: IN_BLOCK },
])(
  "a file that is cut to $sizeBytes bytes is repaired at the start, on $founders brokers",
  async ({ founders, sizeBytes }) => {
    using cluster = await compressedCluster(founders);
    await cut(cluster, 1, sizeBytes);
    await cluster.crashAndRestart();
    await cluster.repaired(1);
    expect([await cluster.read(0), cluster.losses]).toEqual([VALUES, []]);
  },
);

test("a new replica's copy stays compressed, and fits a disk that the plain log would not", async () => {
  using cluster = await compressedCluster(3, { joiners: 1 });
  // The new replica must not be able to compress by itself what it has got plain.
  const set = { "segment.compression.delay.ms": "3600000" };
  await cluster.settled(
    cluster.services.topics.alterConfig({ name: "orders", set, reset: [], isDryRun: false }, CALL),
  );
  await cluster.start(4);
  const { fileSystem } = cluster.diskOf(4);
  fileSystem.capacityBytes = fileSystem.usedBytes() + PLAIN_BYTES / 2;
  const move = { topic: "orders", partition: 0, brokers: [4, 1, 2], isDryRun: false };
  await cluster.settled(cluster.services.repairs.move(move, CALL));
  await cluster.reach(() => (cluster.leaderId(0) === 4 ? [] : ["broker 4 does not lead"]));
  expect(cluster.replica(4).log.storedBytes).toBeLessThan(PLAIN_BYTES / 5);
  expect(await cluster.read(0)).toEqual(VALUES);
});

function segmentBytesOf(cluster: AgingCluster): number {
  const files = [...cluster.diskOf(1).fileSystem.files()];
  return files.reduce((sum, [path, { length }]) => sum + (path.endsWith(".seg") ? length : 0), 0);
}

test("a restore from the archive never has the plain log on the disk", async () => {
  // An indexed topic has all its records on the disks. The pauses make several objects.
  const config = { ...ARCHIVED, "index.keys": "true" };
  using cluster = await compressedCluster(1, { config, pauseMs: 200 });
  await cluster.pass(4_000);
  cluster.wipe(1);
  let peakBytes = 0;
  const directory = directoryOf(cluster, 1, async () => {
    peakBytes = Math.max(peakBytes, segmentBytesOf(cluster));
  });
  await restoreCluster({ store: cluster.machine(1).store, directory, isDryRun: false });
  expect(peakBytes).toBeLessThan(PLAIN_BYTES / 2);
  await cluster.start(1);
  expect(await cluster.read(0)).toEqual(VALUES);
  expect(cluster.replica(1).log.sizeBytes).toBeGreaterThan(PLAIN_BYTES);
});

/** A wiped broker whose archive has an indexed topic that is smaller than one restored segment. */
async function lostSmallTopic() {
  const cluster = await compressedCluster(1, { config: { ...ARCHIVED, "index.keys": "true" } });
  const change = { name: "orders", set: {}, reset: ["segment.bytes"], isDryRun: false };
  await cluster.settled(cluster.services.topics.alterConfig(change, CALL));
  await cluster.pass(4_000);
  cluster.wipe(1);
  const { store } = cluster.machine(1);
  return {
    cluster,
    restore: () => restoreCluster({ store, directory: directoryOf(cluster, 1), isDryRun: false }),
    [Symbol.dispose]: () => cluster[Symbol.dispose](),
  };
}

test("a restore leaves no plain segment behind, which would add up over many partitions", async () => {
  using lost = await lostSmallTopic();
  const { cluster } = lost;
  await lost.restore();
  expect(segmentBytesOf(cluster)).toBeLessThan(PLAIN_BYTES / 5);
  await cluster.start(1);
  await send(cluster, VALUES.length, "last");
  await cluster.crashAndRestart();
  expect(await cluster.read(0)).toEqual([...VALUES, "last"]);
});

test("a restore that finds no room names the partition, and can be repeated", async () => {
  using lost = await lostSmallTopic();
  const { cluster } = lost;
  const { fileSystem } = cluster.diskOf(1);
  fileSystem.capacityBytes = 64 * 1024 * 1024;
  await expect(lost.restore()).rejects.toThrow(
    /has no room for orders\/0, with 0 B of .* downloaded/,
  );
  fileSystem.capacityBytes *= 100;
  await lost.restore();
  await cluster.start(1);
  expect(await cluster.read(0)).toEqual(VALUES);
});

test("a topic that becomes compacted keeps the newest value of each key", async () => {
  using cluster = await compressedCluster(3);
  const change = { name: "orders", set: COMPACTED, reset: [], isDryRun: false };
  await cluster.settled(cluster.services.topics.alterConfig(change, CALL));
  await send(cluster, VALUES.length, "last");
  const countOn = (id: number) =>
    cluster.frames(id).filter(({ frame }) => frame.kind === "data").length;
  await cluster.reach(() =>
    [1, 2, 3].flatMap((id) =>
      countOn(id) === KEY_COUNT ? [] : `broker ${id} has ${countOn(id)} batches`,
    ),
  );
  await cluster.crashAndRestart();
  expect(await cluster.read(0)).toEqual([...VALUES.slice(1 - KEY_COUNT), "last"]);
});
