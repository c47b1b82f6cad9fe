/**
 * Bytes written to the disk for each byte produced and replica, by the size of a batch:
 * `npm run bench -- disk-bytes [--seconds 15] [--rounds 1] [--border]`.
 *
 * Three brokers; each partition has one batch on its way at a time, so that no commit merges two.
 * The bytes are `write_bytes` of /proc/PID/io, so it needs Linux. With `--border` a cluster that
 * never bypasses its write-ahead log takes turns with one that always does.
 */
import { readFileSync } from "node:fs";
import { connect } from "@stratalog/client";
import { toolOptions } from "../scripts/tool-options.ts";
import { ProcessCluster } from "../test/kit/clusters/process-cluster.ts";
import { PRODUCTION_SETTINGS } from "./canonical/run.ts";
import { comparison, type Sample } from "./kafka/comparison.ts";

const KIB = 1024;
const REPLICAS = 3;
const RECORD_BYTES = 4 * KIB;
const TOPIC = "batches";
const PARTITIONS = 12;
/** A new broker fills a file of its write-ahead log with zeros. That is over after these bytes. */
const WARM_BYTES = 100 * KIB * KIB;
const WARM_SECONDS = 2;

// The write-ahead log gets its zeros a MiB at a time, which would dominate a short measurement.
const options = toolOptions({ seconds: 15, rounds: 1, border: false });

function writtenBytes({ brokers }: ProcessCluster): number {
  const texts = brokers.map(({ pid }) => readFileSync(`/proc/${pid}/io`, "utf8"));
  return texts.reduce((sum, text) => sum + Number(/^write_bytes: (\d+)/m.exec(text)?.[1]), 0);
}

async function measure(
  cluster: ProcessCluster,
  batchKib: number,
  partitions: number,
  seconds: number,
) {
  await using client = connect({ brokers: cluster.addresses });
  await using producer = client.producer({ maxBatchBytes: 512 * KIB });
  const value = new Uint8Array(RECORD_BYTES).fill(7);
  const length = (batchKib * KIB) / RECORD_BYTES;
  const [beforeBytes, startMs] = [writtenBytes(cluster), performance.now()];
  let producedBytes = 0;
  const send = async (partition: number): Promise<void> => {
    const records = Array.from({ length }, () => ({ partition, value }));
    while (performance.now() - startMs < seconds * 1000) {
      await producer.sendBatch({ topic: TOPIC, records });
      producedBytes += batchKib * KIB;
    }
  };
  await Promise.all(Array.from({ length: partitions }, (_, partition) => send(partition)));
  const replicaBytes = (writtenBytes(cluster) - beforeBytes) / REPLICAS;
  const name = `${batchKib} KiB to ${partitions}`;
  return {
    [`${name}, bytes per 1,000`]: (1_000 * replicaBytes) / producedBytes,
    [`${name}, MB/s`]: producedBytes / 1000 / (performance.now() - startMs),
  };
}

async function start(own: Readonly<Record<string, number>>): Promise<ProcessCluster> {
  const settings = { ...PRODUCTION_SETTINGS, ...own };
  const cluster = await ProcessCluster.start({ brokers: REPLICAS, settings });
  await using client = connect({ brokers: cluster.addresses });
  await client.admin().createTopic({ name: TOPIC, partitions: PARTITIONS });
  while (writtenBytes(cluster) < REPLICAS * WARM_BYTES) {
    await measure(cluster, 32, PARTITIONS, WARM_SECONDS);
  }
  await measure(cluster, 256, PARTITIONS, WARM_SECONDS);
  return cluster;
}

await using first = await start(options.border ? { "wal.bypass.bytes": 0 } : {});
await using second = options.border ? await start({ "wal.bypass.bytes": 1 }) : undefined;
const sides = second === undefined ? { defaults: first } : { twice: first, once: second };
const samples: Sample[] = [];
for (let round = 0; round < options.rounds; round++) {
  for (const partitions of options.border ? [PARTITIONS] : [PARTITIONS, 1]) {
    for (const batchKib of options.border ? [16, 64, 128, 256] : [64, 256]) {
      for (const [target, cluster] of Object.entries(sides)) {
        samples.push({
          target,
          measured: await measure(cluster, batchKib, partitions, options.seconds),
        });
      }
    }
  }
}
console.log(comparison(samples));
