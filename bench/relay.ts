/**
 * The brokers' CPU time for calls that are relayed, beside the same calls over direct connections:
 * `npm run bench -- relay [--rounds 5] [--mib 192] [--tls]`.
 *
 * Three brokers. The client uses only partitions that its entry does not lead, so every byte is
 * relayed. With `--tls` both hops are encrypted, which needs openssl. Linux only.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect } from "@stratalog/client";
import { toolOptions } from "../scripts/tool-options.ts";
import { makeCertificates, pemOf, tlsSettings } from "../test/kit/clusters/certificates.ts";
import { ProcessCluster } from "../test/kit/clusters/process-cluster.ts";
import { PRODUCTION_SETTINGS } from "./canonical/run.ts";
import { comparison, type Sample } from "./kafka/comparison.ts";
import { CpuMeter } from "./process-cpu.ts";

const ENTRY = 1;
const PARTITIONS = 6;
const BATCH_RECORDS = 256;
const SINGLE_SENDS = 2_000;
const REPLAYS = 3;

const options = toolOptions({ rounds: 5, mib: 192, tls: false });
const certificates = mkdtempSync(join(tmpdir(), "stratalog-relay-"));
process.once("exit", () => rmSync(certificates, { recursive: true }));
if (options.tls) makeCertificates(certificates);

async function measure(cluster: ProcessCluster, route: "direct" | "entry") {
  const tls = options.tls ? { tls: { ca: pemOf(certificates, "ca.crt") } } : {};
  await using log = connect({ brokers: [cluster.broker(ENTRY).address], route, ...tls });
  const topic = `relay-${Date.now()}`;
  await log.admin().createTopic({ name: topic, partitions: PARTITIONS });
  const partitions = (await log.admin().describeTopic(topic)).partitions
    .filter(({ replicas }) => replicas[0] !== ENTRY)
    .map(({ partition }) => partition);
  const meter = new CpuMeter(cluster.brokers);
  const cpuMsOf = async (work: () => Promise<unknown>): Promise<number> => {
    const before = await meter.read();
    await work();
    return 1_000 * CpuMeter.between(before, await meter.read()).brokersSeconds;
  };
  const [producer, value] = [log.producer(), new Uint8Array(1_024).fill(7)];
  const fill = async (partition: number): Promise<void> => {
    const records = Array.from({ length: BATCH_RECORDS }, () => ({ partition, value }));
    const batchCount = (options.mib * 1_024) / BATCH_RECORDS / partitions.length;
    for (let count = 0; count < batchCount; count++) await producer.sendBatch({ topic, records });
  };
  const writeMs = await cpuMsOf(() => Promise.all(partitions.map(fill)));
  const readMs = await cpuMsOf(async () => {
    for (let count = 0; count < REPLAYS; count++) {
      for await (const _batch of log.replay({ topic }).batches());
    }
  });
  const singleMs = await cpuMsOf(async () => {
    const record = { topic, partition: partitions[0] ?? 0, value: value.subarray(0, 200) };
    for (let count = 0; count < SINGLE_SENDS; count++) await producer.send(record);
  });
  await log.admin().deleteTopic(topic, { now: true });
  return {
    "sendBatch 1 KiB, ms per MiB": writeMs / options.mib,
    "replay 1 KiB, ms per MiB": readMs / options.mib / REPLAYS,
    "await send 200 B, µs per record": (1_000 * singleMs) / SINGLE_SENDS,
  };
}

const encryption = options.tls && {
  ...tlsSettings("client", certificates, "none"),
  ...tlsSettings("peer", certificates, "required"),
};
const settings = { ...PRODUCTION_SETTINGS, ...encryption };
await using cluster = await ProcessCluster.start({ brokers: 3, settings });
const samples: Sample[] = [];
// The first round warms the brokers up.
for (let round = 0; round <= options.rounds; round++) {
  for (const route of ["direct", "entry"] as const) {
    const measured = await measure(cluster, route);
    if (round > 0) samples.push({ target: route, measured });
  }
}
console.log(comparison(samples));
