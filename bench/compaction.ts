/**
 * How long compaction takes against one reading of the topic, and what it costs producers:
 * `npm run bench -- compaction [--mib N] [--keys N] [--value-bytes N] [--replicas N]
 * [--records-per-second N] [--seconds N] [--busy-percent N]`. Three broker processes. With 0 records
 * per second no producer runs meanwhile. bench/README.md has the method. Exit code 1
 * when other records are left than one of each key.
 */
import { randomBytes } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import { SeededRandom } from "@stratalog/base";
import { connect, type Stratalog } from "@stratalog/client";
import { toolOptions } from "../scripts/tool-options.ts";
import { figureOf } from "../test/kit/waits/caught-up.ts";
import { ProcessCluster } from "../test/kit/clusters/process-cluster.ts";
import { openLoopTimes } from "./canonical/open-loop.ts";
import { stolenSeconds } from "./process-cpu.ts";
import { machine } from "./report/machine.ts";
import { whole } from "./report/figure.ts";
import { Latencies } from "./report/latencies.ts";

const MIB = 1024 * 1024;
const TOPIC = "updates";
const LIVE = { name: "live", partitions: 12, replicationFactor: 3 } as const;
const FILLERS = 8;
const FILL_RECORDS = 1_000;
const POLL_MS = 1_000;
const COMPACTION_MS_MAX = 30 * 60_000;
/** A phase's memory and files are still being freed for this long after it. */
const SETTLE_SECONDS = 4;

const options = toolOptions({
  mib: 10_240,
  keys: 1_000_000,
  "value-bytes": 1_024,
  replicas: 1,
  "records-per-second": 250,
  seconds: 20,
  "busy-percent": Number,
});
const { "records-per-second": perSecond, "busy-percent": busyPercent } = options;

/** A duration, and the latencies of producers in each of its seconds. */
interface Phase {
  readonly seconds: number;
  readonly timesMs: readonly (readonly number[])[];
  readonly stolenSeconds: number;
}

/** Updates random keys; resolves with the number of different ones. */
async function fill(client: Stratalog): Promise<number> {
  await using producer = client.producer();
  const value = randomBytes(options["value-bytes"]);
  const random = new SeededRandom(1);
  const isUsed = new Uint8Array(options.keys);
  const update = () => {
    const key = random.below(options.keys);
    isUsed[key] = 1;
    return { key: `key-${key}`, value };
  };
  let left = Math.ceil((options.mib * MIB) / value.length / FILL_RECORDS);
  const send = async (): Promise<void> => {
    while (left-- > 0) {
      await producer.sendBatch({
        topic: TOPIC,
        records: Array.from({ length: FILL_RECORDS }, update),
      });
    }
  };
  await Promise.all(Array.from({ length: FILLERS }, send));
  return isUsed.reduce((sum, each) => sum + each, 0);
}

async function countRecords(client: Stratalog): Promise<number> {
  let count = 0;
  for await (const _ of client.replay({ topic: TOPIC })) count++;
  return count;
}

/** Polls the brokers, also in the phases without compaction, since a page of metrics costs time. */
async function pollUntil(
  cluster: ProcessCluster,
  isOver: (rounds: number) => boolean,
): Promise<void> {
  for (const endMs = performance.now() + COMPACTION_MS_MAX; performance.now() < endMs;) {
    await delay(POLL_MS);
    let rounds = 0;
    for (const id of [1, 2, 3]) {
      const broker = cluster.broker(id);
      if (!broker.isRunning) throw new Error(`broker ${id} has ended`);
      rounds += (await figureOf(broker, "compaction_rounds_total")) ?? 0;
    }
    if (isOver(rounds)) return;
  }
  throw new Error(`compaction has not ended after ${COMPACTION_MS_MAX} ms`);
}

/** Times `work` while producers write. */
async function beside(
  send: (at: number) => Promise<unknown>,
  work: () => Promise<unknown>,
): Promise<Phase> {
  const phase = { seconds: 0, timesMs: [] as number[][] };
  const stolenBefore = await stolenSeconds();
  const startMs = performance.now();
  const produce = async (): Promise<void> => {
    if (perSecond === 0) return;
    while (phase.seconds === 0) {
      phase.timesMs.push(await openLoopTimes({ count: perSecond, perSecond }, send));
    }
  };
  const timed = work().finally(() => (phase.seconds = (performance.now() - startMs) / 1_000));
  // A failure of `work` must not close the producer while it still sends.
  const both = [timed, produce()];
  await Promise.allSettled(both);
  await Promise.all(both);
  return { ...phase, stolenSeconds: (await stolenSeconds()) - stolenBefore };
}

function quantile(timesMs: readonly number[], share: number): number {
  const latencies = new Latencies();
  for (const timeMs of timesMs) latencies.add(timeMs);
  return latencies.at(share);
}

function printLatency(phases: Record<"before" | "during" | "removal" | "after", Phase>): void {
  const { before, during, removal, after } = phases;
  const p99Of = (...some: Phase[]): number =>
    quantile(
      some.flatMap(({ timesMs }) => timesMs.flat()),
      0.99,
    );
  const [withMs, withoutMs] = [p99Of(during, removal), p99Of(before, after)];
  const times = `${withMs.toFixed(1)} ms; ${withoutMs.toFixed(1)} ms without compaction`;
  const factor = withMs / withoutMs;
  console.log(`p99 of producers ${factor.toFixed(2)} times: ${times}`);
  for (const [name, phase] of Object.entries(phases)) {
    const [p50, p99] = [0.5, 0.99].map((share) => quantile(phase.timesMs.flat(), share).toFixed(1));
    const stolen = whole((100 * phase.stolenSeconds) / phase.seconds);
    console.log(`${name}: p50 ${p50} ms, p99 ${p99} ms; the host took ${stolen} % of a core`);
    console.log(
      `  p99 by second: ${phase.timesMs.map((each) => whole(quantile(each, 0.99))).join(" ")}`,
    );
  }
}

async function measure(cluster: ProcessCluster, client: Stratalog): Promise<void> {
  const keyCount = await fill(client);
  console.log(`filled with updates to ${whole(keyCount)} keys`);
  await using producer = client.producer();
  const value = randomBytes(1_024);
  const send = (at: number) =>
    producer.send({ topic: LIVE.name, partition: at % LIVE.partitions, value });
  const calm = (seconds: number): Promise<Phase> => {
    let left = perSecond === 0 ? 1 : seconds;
    return beside(send, () => pollUntil(cluster, () => --left <= 0));
  };
  const reading = await beside(send, () => countRecords(client));
  console.log(`read once in ${reading.seconds.toFixed(1)} s`);
  await calm(SETTLE_SECONDS);
  const before = await calm(options.seconds);
  const during = await beside(send, async () => {
    const set = { "cleanup.policy": "compact", "max.compaction.lag.ms": "1" };
    await client.admin().alterConfig(TOPIC, { set });
    await pollUntil(cluster, (rounds) => rounds >= options.replicas);
  });
  const removal = await calm(SETTLE_SECONDS);
  const after = await calm(options.seconds);
  const times = `${during.seconds.toFixed(1)} s; one reading ${reading.seconds.toFixed(1)} s`;
  console.log(`compaction ${times}`);
  const leftCount = await countRecords(client);
  if (leftCount !== keyCount) process.exitCode = 1;
  console.log(`${whole(leftCount)} records are left of ${whole(keyCount)} keys`);
  if (perSecond > 0) printLatency({ before, during, removal, after });
}

async function main(): Promise<void> {
  const { cpu, cores, node, commit } = machine();
  console.log(`${whole(options.mib)} MiB; ${cpu}, ${cores} cores, Node ${node}, commit ${commit}`);
  const settings = {
    "wal.file.bytes": 64 * MIB,
    "wal.checkpoint.interval.ms": 30_000,
    "auto.replica.rebalance.enable": "false",
    "log.cleaner.backoff.ms": 100,
    ...(busyPercent !== undefined && { "log.cleaner.busy.percent": busyPercent }),
  };
  await using cluster = await ProcessCluster.create({ brokers: 3, settings });
  await cluster.startAll();
  await using client = connect({ brokers: cluster.addresses });
  await client
    .admin()
    .createTopic({ name: TOPIC, partitions: 1, replicationFactor: options.replicas });
  await client.admin().createTopic(LIVE);
  await measure(cluster, client);
}

await main();
