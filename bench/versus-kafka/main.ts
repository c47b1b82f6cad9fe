/**
 * Stratalog with its SDK beside Apache Kafka with its clients for Java and Node:
 * `npm run bench -- versus-kafka`. It needs Java 25, Maven 3.10 and Linux, and takes half an hour
 * or more. Progress goes to standard error, and the tables for docs/reference/performance.md to
 * standard output. The exit code is 1 when a row has failed.
 *
 *   --rows LIST   with commas between; by default all
 *       batch-1k, batch-100  `sendBatch`, then a replay, and a consumer group's `batches` and `run`
 *       send-1k, send-100    `send`
 *       enqueue-100          `enqueue`, then one `flush`
 *       lz4-1k, zstd-1k      `sendBatch`, compressed
 *       lz4-100, zstd-100    `send`, compressed
 *       partitions           `sendBatch` of 1 KiB to 1,000 partitions, by key
 *       latency              end to end, at 1,000 records a second
 *       real-bytes           a replay of the real log: 200 bytes of JSON in each stored batch
 *       real-json            the same, with each value parsed
 *       real-headers         as real-bytes, with two headers that the reader ignores
 *       bulk-bytes           a replay of 1 KiB records in large batches
 *       real-heap, bulk-heap as the rows *-bytes, by a reader with 200 MiB of live objects
 *       callers              64 callers in four processes, each of which awaits its `send`
 *   --sides LIST  by default all that are there but kafkajs
 *       sdk, java, platformatic, kafkajs
 *       synced               Java with `flush.messages=1`; the rows batch-*, latency and callers
 *       confluent            where NODE_PATH leads to @confluentinc/kafka-javascript
 *   --runs 3               that count
 *   --warm-seconds 600     the limit of a side's warm-up, which ends once its CPU time is steady
 *   --batch-bytes 1000000  the largest batch of Kafka's clients
 *   --scale 1              multiplies the times and the logs' sizes; 0.01 shows whether the program works
 */
import { join } from "node:path";
import process from "node:process";
import { chosen, toolOptions } from "../../scripts/tool-options.ts";
import { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";
import {
  comparedKafkaJars,
  STRATALOG_SETTINGS,
  startClient,
  startKafka,
  targetsOf,
} from "../kafka/clusters.ts";
import type { Sample } from "../kafka/comparison.ts";
import { hasConfluent } from "../kafka/confluent.ts";
import { LoadClient } from "../kafka/load-client.ts";
import { type Target, temporaryTopic } from "../kafka/target.ts";
import { describeMachine, machine } from "../report/machine.ts";
import { runAlternately } from "../sides/run-sides.ts";
import { warmUpAll } from "../sides/warm-up.ts";
import { ClientProcesses } from "./client-processes.ts";
import { COLUMNS, type Column } from "./columns.ts";
import { Contestant } from "./contestant.ts";
import { ROW_NAMES, type RowName, WORKS } from "./rows.ts";
import { tablesOf } from "./tables.ts";

const WARM_PERIOD_SECONDS = 20;

const options = toolOptions({
  rows: String,
  sides: String,
  runs: 3,
  "warm-seconds": 600,
  "batch-bytes": 1_000_000,
  scale: 1,
});
const { runs, scale } = options;
const warmLimits = {
  periodSeconds: WARM_PERIOD_SECONDS * scale,
  secondsMax: options["warm-seconds"],
};
const rows = chosen(ROW_NAMES, options.rows?.split(","));
const columns: readonly Column[] = chosen(
  Object.keys(COLUMNS) as (keyof typeof COLUMNS)[],
  options.sides?.split(","),
).flatMap((name) => {
  if (name === "kafkajs" && options.sides === undefined) return [];
  if (name !== "confluent" || hasConfluent()) return [COLUMNS[name]];
  console.log("@confluentinc/kafka-javascript is left out: Node cannot load it\n");
  return [];
});

const jars = columns.some(({ client }) => client !== "sdk") ? await comparedKafkaJars() : undefined;
await using kafka = jars === undefined ? undefined : await startKafka(jars);
const settings = STRATALOG_SETTINGS;
await using stratalog = await ProcessCluster.start({ brokers: 3, servesKafka: true, settings });
const [ours, synced, notSynced] = targetsOf(stratalog, kafka);

function startProcess(client: Column["client"], heapMiB: number): LoadClient {
  if (client !== "sdk") return startClient(client, jars, heapMiB);
  const load = [join(import.meta.dirname, "sdk-load.ts"), `${heapMiB}`, ...stratalog.addresses];
  return new LoadClient(process.execPath, load);
}

const clients = new Map<Column["client"], ClientProcesses>();
using _clients = {
  [Symbol.dispose]: () => {
    for (const processes of clients.values()) processes[Symbol.dispose]();
  },
};

const contestants = columns.map((column) => {
  const target = { stratalog: ours, synced, kafka: notSynced }[column.cluster];
  if (target === undefined) throw new Error("a cluster is missing");
  const processes =
    clients.get(column.client) ??
    new ClientProcesses((heapMiB) => startProcess(column.client, heapMiB));
  clients.set(column.client, processes);
  return new Contestant(column, { processes, target, batchBytes: options["batch-bytes"], scale });
});

const samples: Sample[] = [];
const warmNotes: string[] = [];

/** Warms up and measures the columns that have some of these rows. */
async function measure(names: readonly RowName[], topics = new Map<Target, string>()) {
  const able = contestants.filter((one) => one.ownRows(names).length > 0);
  for (const one of able) await one.writeLogs(names);
  const sides = able.map((one) => ({
    name: one.column.name,
    measure: () => one.measure(names, topics.get(one.target)),
  }));
  warmNotes.push(...(await warmUpAll(sides, warmLimits)));
  samples.push(...(await runAlternately(sides, { runs })));
}

/** These topics take long to make and would burden the other rows, so they come last and stay. */
async function wideTopics(): Promise<Map<Target, string>> {
  const topics = new Map<Target, string>();
  for (const { column, target } of contestants) {
    if (!column.rows.includes("partitions") || topics.has(target)) continue;
    topics.set(target, (await temporaryTopic(target, WORKS.partitions.partitionCount)).name);
  }
  return topics;
}

try {
  await measure(rows.filter((row) => row !== "partitions"));
  if (rows.includes("partitions")) await measure(["partitions"], await wideTopics());
} finally {
  console.log(`${describeMachine(machine())}, ${runs} runs\n\n${tablesOf(samples, columns)}`);
  for (const note of [...contestants.flatMap(({ notes }) => notes), ...warmNotes])
    console.log(note);
}
for (const failure of contestants.flatMap(({ failures }) => [...failures])) {
  console.log(`FAILED ${failure}`);
  process.exitCode = 1;
}
