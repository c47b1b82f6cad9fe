/**
 * History on small disks, and its restore, on broker processes: `npm run lab -- archive`, after
 * `npm run build`. It needs root, for a tmpfs under each of three brokers. The store is SeaweedFS
 * where that is installed, otherwise a directory.
 *
 * Many times the size of a disk goes into a topic, through kill -9 of each broker, of all, and of
 * the store. A replay from 0 must equal what was acknowledged. Then all brokers are killed under
 * load, their disks are deleted, and `strata cluster restore` makes a new cluster. Its replay must
 * be equal up to the time that the plan announced, and a group must go on where it was.
 *
 *   --disk-mib 100  size of each disk
 *   --times 10      how many times that is written
 *
 * The exit code is 1 when a claim does not hold; the logs are then in test-results/archive.
 */
import { execFile } from "node:child_process";
import { cp, mkdtempDisposable, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { promisify } from "node:util";
import { present, silentLogger } from "@stratalog/base";
import { connect, type Stratalog } from "@stratalog/client";
import { must } from "@stratalog/simulator";
import { toolOptions } from "../../scripts/tool-options.ts";
import { crash, start } from "../../test/kit/faults/broker-faults.ts";
import { SmallDisk, whyNoSmallDisk } from "../../test/kit/faults/small-disk.ts";
import { BrokerProcess } from "../../test/kit/clusters/broker-process.ts";
import { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";
import { repositoryRoot } from "../../test/kit/skips.ts";
import { localEnvironment, STRATA } from "../../test/kit/strata/strata-program.ts";
import { eventually } from "../../test/kit/waits/eventually.ts";
import { type KillableStore, startStore } from "./killable-store.ts";
import { NumberedTopic, PARTITION_COUNT, TOPIC } from "./numbered-topic.ts";

const MIB = 1024 * 1024;
const UPLOAD_INTERVAL_MS = 3_000;
const OUTAGE_MS = 10_000;
/** A bound and no claim: on a busy machine a call may have to outlast a restart of all brokers. */
const REQUEST_MS_MAX = 120_000;
const GROUP = "reader";
const GROUP_RECORDS = 1_000;
/** The reserve is four files of the write-ahead log, as by default. */
const SETTINGS = { "disk.reserve.bytes": 16 * MIB, "tail.cache.bytes": 8 * MIB };
const CONFIG = {
  "remote.storage.enable": "true",
  "remote.upload.interval.ms": String(UPLOAD_INTERVAL_MS),
  "segment.bytes": String(4 * MIB),
};
const FLAGS = {
  "remote.storage.url": "--from",
  "remote.storage.endpoint": "--endpoint",
  "remote.storage.keys.file": "--keys-file",
};

interface Plan {
  readonly partitions: readonly { readonly endOffset: number; readonly upToMs?: number }[];
}

const options = toolOptions({ "disk-mib": 100, times: 10 });
const topic = new NumberedTopic();

function say(text: string): void {
  console.log(`${(performance.now() / 1_000).toFixed(0).padStart(4)} s  ${text}`);
}

function clientOf(cluster: ProcessCluster): Stratalog {
  const brokers = cluster.addresses;
  return connect({ brokers, logger: silentLogger, requestTimeoutMs: REQUEST_MS_MAX });
}

function dataOf({ plan }: BrokerProcess): string {
  return join(plan.directory, "data");
}

/** An empty disk under each broker, until it is disposed. */
function mountDisks({ brokers }: ProcessCluster): Disposable {
  const disks = brokers.map((broker) => new SmallDisk(dataOf(broker), options["disk-mib"]));
  return { [Symbol.dispose]: () => disks.forEach((disk) => disk[Symbol.dispose]()) };
}

async function untilWritten(bytes: number): Promise<void> {
  await eventually(`${bytes} bytes are acknowledged`, () => topic.acknowledgedBytes >= bytes);
}

async function writeThroughKills(cluster: ProcessCluster, store: KillableStore): Promise<void> {
  const outage = async (): Promise<void> => {
    await store.kill();
    await delay(OUTAGE_MS);
    await store.restart();
  };
  const { brokers } = cluster;
  const faults = Object.entries({
    "broker 1": () => crash(cluster.broker(1)),
    "the store": outage,
    "broker 2": () => crash(cluster.broker(2)),
    "all brokers": () => crash(...brokers),
    "broker 3 and the store": () => Promise.all([crash(cluster.broker(3)), outage()]),
  });
  const totalBytes = options.times * options["disk-mib"] * MIB;
  for (const [at, [victim, strike]] of faults.entries()) {
    await untilWritten((totalBytes * (at + 1)) / (faults.length + 1));
    say(`${Math.round(topic.acknowledgedBytes / MIB)} MiB acknowledged; kill -9 of ${victim}`);
    await strike();
  }
  await untilWritten(totalBytes);
}

/** Reads at least so many records as the group, and of each partition. Gives each first and next offset. */
async function consume(log: Stratalog, count: number) {
  const [first, next] = [new Map<number, bigint>(), new Map<number, bigint>()];
  const commit = "manual";
  await using consumer = log.consumer({
    group: GROUP,
    topics: [TOPIC],
    fromBeginning: true,
    commit,
  });
  let left = count;
  for await (const { partition, offset } of consumer) {
    if (!first.has(partition)) first.set(partition, offset);
    next.set(partition, offset + 1n);
    if (--left > 0 || next.size < PARTITION_COUNT) continue;
    await consumer.commit(
      Array.from(next, ([at, end]) => ({ topic: TOPIC, partition: at, offset: end })),
    );
    break;
  }
  const inOrder = (offsets: Map<number, bigint>): string =>
    Array.from({ length: PARTITION_COUNT }, (_, at) => offsets.get(at)).join(" and ");
  return { first: inOrder(first), next: inOrder(next) };
}

/** Ends with all brokers killed and their disks gone. Gives the group's committed offsets. */
async function firstLife(cluster: ProcessCluster, store: KillableStore): Promise<string> {
  using _disks = mountDisks(cluster);
  await using log = clientOf(cluster);
  await start(...cluster.brokers);
  await log.admin().createTopic({ name: TOPIC, partitions: PARTITION_COUNT, config: CONFIG });
  const failures = await topic.writeDuring(log, () => writeThroughKills(cluster, store));
  const mib = Math.round(topic.acknowledgedBytes / MIB);
  say(`${mib} MiB acknowledged; failed sends: ${[...failures].join(" ") || "none"}`);
  const nowMs = Array.from({ length: PARTITION_COUNT }, () => Date.now());
  say(`the replay is equal: ${(await topic.checkReplay(log, nowMs)).recordCount} records`);
  const { next } = await consume(log, GROUP_RECORDS);
  // Offsets are backed up once in an interval.
  await delay(3 * UPLOAD_INTERVAL_MS);
  await topic.writeDuring(log, async () => {
    await untilWritten(topic.acknowledgedBytes + (options["disk-mib"] * MIB) / 2);
    await Promise.all(cluster.brokers.map((broker) => broker.kill()));
  });
  say("kill -9 of all brokers under load; their disks are deleted");
  return next;
}

async function restore(store: KillableStore, into: string, ...flags: string[]): Promise<Plan> {
  const address = Object.entries(FLAGS).flatMap(([setting, flag]) => {
    const value = store.settings[setting];
    return value === undefined ? [] : [flag, value];
  });
  const command = [STRATA, "cluster", "restore", ...address, into, "--json", ...flags];
  const env = localEnvironment();
  return JSON.parse((await promisify(execFile)(process.execPath, command, { env })).stdout) as Plan;
}

async function secondLife(cluster: ProcessCluster, store: KillableStore, committed: string) {
  using _disks = mountDisks(cluster);
  cluster.brokers = cluster.brokers.map(({ plan }) => {
    return new BrokerProcess({ ...plan, seeds: plan.id === 1 ? [] : plan.seeds.slice(0, 1) });
  });
  const [first, ...others] = cluster.brokers;
  const directory = dataOf(present(first, "broker 1"));
  const { partitions } = await restore(store, directory);
  await restore(store, directory, "--execute");
  await start(cluster.broker(1));
  await start(...others);
  await using log = clientOf(cluster);
  const upToMs = partitions.map((partition) => present(partition.upToMs, "the plan's time"));
  const { recordCount, missingCount, endOffsets } = await topic.checkReplay(log, upToMs);
  const planned = partitions.map(({ endOffset }) => endOffset).join();
  must(endOffsets.join() === planned, `the partitions end at ${endOffsets.join()}, not ${planned}`);
  say(`the restored replay is equal: ${recordCount} records, without the last ${missingCount}`);
  const { first: resumed } = await consume(log, 1);
  must(resumed === committed, `the group goes on at ${resumed}, not at ${committed}`);
  say(`the group goes on at ${resumed}`);
  await eventually("each partition has three replicas again", async () => {
    const described = await log.admin().describeTopic(TOPIC);
    return described.partitions.every(({ replicas, move }) => replicas.length === 3 && !move);
  });
  await topic.writeDuring(log, () =>
    untilWritten(topic.acknowledgedBytes + options["disk-mib"] * MIB),
  );
  say("the restored cluster has three replicas, and takes the size of a disk again");
}

async function main(directory: string): Promise<void> {
  await using store = await startStore(directory);
  const settings = { ...SETTINGS, ...store.settings };
  await using cluster = await ProcessCluster.create({ brokers: 3, settings });
  say(`three disks of ${options["disk-mib"]} MiB, and ${store.name}`);
  try {
    await secondLife(cluster, store, await firstLife(cluster, store));
  } catch (error) {
    console.log("FAILED:", error);
    process.exitCode = 1;
    const kept = join(repositoryRoot, "test-results", "archive");
    await rm(kept, { recursive: true, force: true });
    const filter = (path: string): boolean => basename(path) !== "data";
    await cp(cluster.directory, kept, { recursive: true, filter });
  }
}

const obstacle = whyNoSmallDisk();
must(obstacle === undefined, `no small disk can be made: ${obstacle}`);
await using directory = await mkdtempDisposable(join(tmpdir(), "stratalog-archive-"));
await main(directory.path);
