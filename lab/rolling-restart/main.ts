/**
 * A rolling restart as docs/operations/changing.md describes it:
 * `npm run lab -- rolling-restart [--missed-mb N] [--rate N] [--limit-ms N] [--hasty]`.
 * Three broker processes, six partitions of three replicas, and a producer of 1,000 records a
 * second. Each broker in turn is stopped, misses 1,000 MB, and is started again. The next one is
 * stopped once it has caught up and the cluster is healthy; with --hasty as soon as /readyz
 * answers, for comparison. The exit code is 1 when a `send` failed or took more than 2 s. It needs
 * nine times the missed bytes in the temporary directory.
 */
import { randomBytes } from "node:crypto";
import { loadavg } from "node:os";
import { setTimeout as delay } from "node:timers/promises";
import { connect, type Producer } from "@stratalog/client";
import { toolOptions } from "../../scripts/tool-options.ts";
import type { BrokerProcess } from "../../test/kit/clusters/broker-process.ts";
import { AcknowledgedLoad } from "../../test/kit/loads/acknowledged-load.ts";
import { Operator } from "../../test/kit/strata/operator.ts";
import { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";
import { Phases, RELENTLESS } from "./phases.ts";

const TOPIC = "orders";
const PARTITION_COUNT = 6;
/** The broker's defaults, in place of the small files of tests. */
const SETTINGS = { "wal.file.bytes": 64 * 1024 * 1024, "wal.checkpoint.interval.ms": 30_000 };
const FILL_VALUE_BYTES = 100_000;
/** Time for code to be compiled before the first stop, and for the last start to take effect. */
const CALM_MS = 3_000;
const CATCH_UP_MS_MAX = 600_000;
const POLL_MS = 100;

/** Writes to all partitions at once, with one record of each under way. */
async function fill(producer: Producer, sizeBytes: number): Promise<void> {
  const value = randomBytes(FILL_VALUE_BYTES);
  const countEach = sizeBytes / FILL_VALUE_BYTES / PARTITION_COUNT;
  const writers = Array.from({ length: PARTITION_COUNT }, async (_, partition) => {
    for (let count = 0; count < countEach; count++) {
      await producer.send({ topic: TOPIC, partition, value });
    }
  });
  await Promise.all(writers);
}

async function awaitPath(broker: BrokerProcess, path: string): Promise<void> {
  const endMs = performance.now() + CATCH_UP_MS_MAX;
  while ((await broker.get(path))?.status !== 200) {
    if (!broker.isRunning || performance.now() > endMs) {
      throw new Error(`broker ${broker.plan.id} is not ready:\n${await broker.logTail()}`);
    }
    await delay(POLL_MS);
  }
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}

async function main(): Promise<void> {
  const options = toolOptions({ "missed-mb": 1_000, rate: 1_000, "limit-ms": 2_000, hasty: false });
  await using cluster = await ProcessCluster.start({ brokers: 3, settings: SETTINGS });
  await using client = connect({ brokers: cluster.addresses });
  // A client of its own, so that the timed records do not queue behind the large ones.
  await using filler = connect({ brokers: cluster.addresses });
  const operator = new Operator(cluster, client.admin());
  const topic = { name: TOPIC, partitions: PARTITION_COUNT, replicationFactor: 3 };
  await client.admin().createTopic(topic);
  await operator.run("cluster health --wait 60");
  using sends = new AcknowledgedLoad(client, TOPIC, {
    ...RELENTLESS,
    recordsPerSecond: options.rate,
  });
  const phases = new Phases();
  const fillProducer = filler.producer();
  await delay(CALM_MS);
  for (const broker of cluster.brokers) {
    const name = `broker ${broker.plan.id}`;
    phases.begin(`${name} stops`);
    await broker.stop();
    phases.begin(`${name} is away`);
    await fill(fillProducer, options["missed-mb"] * 1_000_000);
    phases.begin(`${name} catches up`);
    const startMs = performance.now();
    await broker.spawn();
    await awaitPath(broker, options.hasty ? "/readyz" : "/readyz?replicas=caught-up");
    if (!options.hasty) await operator.run("cluster health --wait 60");
    const seconds = ((performance.now() - startMs) / 1_000).toFixed(1);
    say(`${name} is back after ${seconds} s; load average ${loadavg()[0]?.toFixed(1)}`);
  }
  await delay(CALM_MS);
  await sends.stop();
  const [{ sentCount }, longestMs] = [sends, phases.longestMs(sends.acknowledged)];
  for (const [phase, tookMs] of longestMs) say(`longest send while ${phase}: ${tookMs} ms`);
  const worstMs = Math.max(...longestMs.values());
  say(`${sentCount} records, the longest took ${worstMs} ms`);
  sends.throwIfFailed();
  if (worstMs > options["limit-ms"]) process.exitCode = 1;
}

await main();
