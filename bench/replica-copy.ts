/**
 * How fast a partition is copied to a broker that has none of it, what that costs producers, and
 * whether memory stays constant: `npm run bench -- replica-copy [--mib N] [--rounds N] [--seconds N]
 * [--records-per-second N] [--source-dir DIR]`. Three broker processes; the temporary directory needs
 * room for three times the partition. With DIR on another device the source does not share the
 * target's disk. bench/README.md has the method.
 */
import { randomBytes } from "node:crypto";
import { mkdtemp, readFile, rm, rmdir, symlink } from "node:fs/promises";
import { resolve } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { connect, type Stratalog } from "@stratalog/client";
import { toolOptions } from "../scripts/tool-options.ts";
import { median } from "../test/kit/observers/statistics.ts";
import { figureOf } from "../test/kit/waits/caught-up.ts";
import type { BrokerProcess } from "../test/kit/clusters/broker-process.ts";
import { ProcessCluster } from "../test/kit/clusters/process-cluster.ts";
import { WARM_SECONDS } from "./canonical/latency-load.ts";
import { openLoopTimes } from "./canonical/open-loop.ts";
import { CpuMeter } from "./process-cpu.ts";
import { diskRate, fileCopyRate, lineRate } from "./replica-copy/bare-rates.ts";
import { machine } from "./report/machine.ts";
import { whole } from "./report/figure.ts";
import { Latencies } from "./report/latencies.ts";

const MIB = 1024 * 1024;
const COPIED = { topic: "copied", partition: 0 } as const;
const LIVE = { name: "live", partitions: 12, replicationFactor: 3 } as const;
/** Files as in production, and no move but those that are measured. */
const SETTINGS = {
  "wal.file.bytes": 64 * MIB,
  "wal.checkpoint.interval.ms": 30_000,
  "auto.replica.rebalance.enable": "false",
} as const;
const FILL_VALUE_BYTES = 16 * 1024;
const FILLERS = 16;
const POLL_MS = 250;
const MOVE_MS_MAX = 30 * 60_000;
/** Does not count after a command: in a short round the start of a move would outweigh its copy. */
const CALM_SECONDS = 2;

const options = toolOptions({
  mib: 8192,
  rounds: 15,
  seconds: 3,
  "records-per-second": 1000,
  "source-dir": String,
});
const sizeBytes = options.mib * MIB;

function rateText(bytesPerSecond: number): string {
  return `${whole(bytesPerSecond / MIB)} MiB/s`;
}

async function receivedBytes(broker: BrokerProcess): Promise<number> {
  return (await figureOf(broker, 'repair_bytes_total{direction="in"}')) ?? 0;
}

/** Read from the kernel, because a page of metrics would cost the broker time. Linux only. */
async function kernelFigure({ pid }: BrokerProcess, file: string, name: string): Promise<number> {
  const text = await readFile(`/proc/${pid}/${file}`, "utf8");
  return Number(new RegExp(`^${name}:\\s*(\\d+)`, "m").exec(text)?.[1]);
}

async function residentBytes(broker: BrokerProcess): Promise<number> {
  return (await kernelFigure(broker, "status", "VmRSS")) * 1024;
}

/** Moves the partition, and calls `meanwhile` until the controller has settled that. */
async function move(client: Stratalog, to: number, meanwhile = async () => {}): Promise<void> {
  await client.admin().movePartition({ ...COPIED, brokers: [to] });
  for (const endMs = performance.now() + MOVE_MS_MAX; performance.now() < endMs;) {
    await Promise.all([delay(POLL_MS), meanwhile()]);
    const { partitions } = await client.admin().describeTopic(COPIED.topic);
    if (partitions[0]?.replicas.join() === String(to)) return;
  }
  throw new Error(`the move to broker ${to} has not ended after ${MOVE_MS_MAX} ms`);
}

async function fill(client: Stratalog): Promise<void> {
  await using producer = client.producer();
  const record = { ...COPIED, value: randomBytes(FILL_VALUE_BYTES) };
  const mebibyte = Array.from({ length: MIB / FILL_VALUE_BYTES }, () => record);
  let left = options.mib;
  const send = async (): Promise<void> => {
    while (left-- > 0) await Promise.all(mebibyte.map((each) => producer.send(each)));
  };
  await Promise.all(Array.from({ length: FILLERS }, send));
}

/** Fills the partition, and moves it from broker 1 to broker 2 without producers. */
async function measureAlone(cluster: ProcessCluster, client: Stratalog): Promise<void> {
  const ends = [cluster.broker(1), cluster.broker(2)];
  const line = await lineRate(Math.min(sizeBytes, 4096 * MIB));
  const diskBefore = await diskRate(cluster.directory, sizeBytes);
  // After the disk's measurement, whose file would push the partition out of the page cache.
  await fill(client);
  // For a second after the last record the budget is still that for a cluster with producers.
  await delay(CALM_SECONDS * 1_000);
  const memory: number[][] = [];
  const meter = new CpuMeter(ends);
  const cpuBefore = await meter.read();
  const startMs = performance.now();
  await move(client, 2, async () => {
    memory.push(await Promise.all(ends.map(residentBytes)));
  });
  const seconds = (performance.now() - startMs) / 1_000;
  const { brokersSeconds } = CpuMeter.between(cpuBefore, await meter.read());
  const diskAfter = await diskRate(cluster.directory, sizeBytes);
  const rate = (await receivedBytes(cluster.broker(2))) / seconds;
  const share = rate / Math.min(line, (diskBefore + diskAfter) / 2);
  console.log(`copy ${rateText(rate)}: ${whole(share * 100)} % of the slower of disk and line`);
  console.log(
    `disk ${rateText(diskBefore)} before, ${rateText(diskAfter)} after; line ${rateText(line)}`,
  );
  console.log(
    `${seconds.toFixed(1)} s until settled, ${brokersSeconds.toFixed(1)} s of processor time`,
  );
  const readBytes = await kernelFigure(cluster.broker(1), "io", "read_bytes");
  console.log(
    `the source read ${whole(readBytes / MIB)} MiB from the disk, the rest from the page cache`,
  );
  const bare = await fileCopyRate(cluster.broker(1).plan.directory, cluster.directory);
  console.log(
    `${whole((rate / bare) * 100)} % of a bare copy of the same files, ${rateText(bare)}`,
  );
  for (const [end, name] of ["source", "target"].entries()) {
    const peaks = [0, 1, 2, 3].map((quarter) => {
      const samples = memory.filter((_, at) => Math.floor((4 * at) / memory.length) === quarter);
      return Math.max(0, ...samples.map((sample) => (sample[end] ?? Number.NaN) / MIB));
    });
    console.log(`memory of the ${name}, peak of each quarter: ${peaks.map(whole).join(", ")} MiB`);
  }
}

/** Produces without and with a copy from broker 2 to broker 3, in turns. */
async function measureBesideProducers(cluster: ProcessCluster, client: Stratalog): Promise<void> {
  await client.admin().createTopic(LIVE);
  await using producer = client.producer();
  const { rounds, seconds, "records-per-second": perSecond } = options;
  const value = randomBytes(1024);
  const send = (at: number): Promise<unknown> => {
    const partition = at % (LIVE.partitions + 1);
    const place = partition === LIVE.partitions ? COPIED : { topic: LIVE.name, partition };
    return producer.send({ ...place, value });
  };
  const produce = (forSeconds: number): Promise<number[]> =>
    openLoopTimes({ count: forSeconds * perSecond, perSecond }, send);
  const [alone, beside] = [new Latencies(), new Latencies()];
  const p99Of = async (all: Latencies): Promise<number> => {
    const own = new Latencies();
    for (const timeMs of await produce(seconds)) for (const each of [all, own]) each.add(timeMs);
    return own.at(0.99);
  };
  const pairs: { readonly withMs: number; readonly withoutMs: number }[] = [];
  let copiedBytes = 0;
  await produce(WARM_SECONDS);
  for (let round = 0; round < rounds; round++) {
    const withoutMs = await p99Of(alone);
    await client.admin().movePartition({ ...COPIED, brokers: [3] });
    copiedBytes -= await receivedBytes(cluster.broker(3));
    await produce(CALM_SECONDS);
    pairs.push({ withMs: await p99Of(beside), withoutMs });
    copiedBytes += await receivedBytes(cluster.broker(3));
    const wasMoving = await client.admin().cancelMove(COPIED);
    if (!wasMoving)
      throw new Error("the copy ended within a round: raise --mib or lower --seconds");
    await produce(CALM_SECONDS);
  }
  const both = (share: number): string =>
    `${beside.at(share).toFixed(1)} ms with a copy, ${alone.at(share).toFixed(1)} ms without`;
  // One stall of the machine decides a p99 of all rounds together, in either direction.
  const factor = median(pairs.map(({ withMs, withoutMs }) => withMs / withoutMs));
  if (copiedBytes <= 0) throw new Error("nothing was copied beside the producers");
  console.log(`p99 of producers with a copy: ${factor.toFixed(2)} times, median of the rounds`);
  const shown = pairs.map(
    ({ withMs, withoutMs }) => `${withMs.toFixed(1)}/${withoutMs.toFixed(1)}`,
  );
  console.log(`with/without by round: ${shown.join(", ")} ms`);
  console.log(`all rounds: p99 ${both(0.99)}; p50 ${both(0.5)}`);
  console.log(
    `copy ${rateText(copiedBytes / rounds / (CALM_SECONDS + seconds))} beside ${whole(perSecond)} records/s`,
  );
}

async function main(sourceHome: string | undefined): Promise<void> {
  const { cpu, cores, node, commit } = machine();
  console.log(`${whole(options.mib)} MiB; ${cpu}, ${cores} cores, Node ${node}, commit ${commit}`);
  await using cluster = await ProcessCluster.create({ brokers: 3, settings: SETTINGS });
  if (sourceHome !== undefined) {
    const { directory } = cluster.broker(1).plan;
    await rmdir(directory);
    await symlink(sourceHome, directory);
  }
  await cluster.startAll();
  await using client = connect({ brokers: cluster.addresses });
  await client.admin().createTopic({ name: COPIED.topic, partitions: 1, replicationFactor: 1 });
  await move(client, 1);
  await measureAlone(cluster, client);
  if (options.rounds > 0) await measureBesideProducers(cluster, client);
}

const { "source-dir": parent } = options;
const sourceHome = parent === undefined ? undefined : await mkdtemp(resolve(parent, "stratalog-"));
try {
  await main(sourceHome);
} finally {
  if (sourceHome !== undefined) await rm(sourceHome, { recursive: true });
}
