/**
 * Stratalog with its SDK beside Apache Kafka with its clients for Java and Node:
 * `npm run bench -- versus-kafka`. It needs Java 17, Maven and Linux, and takes about thirteen
 * minutes. Progress goes to standard error, and the tables for docs/reference/performance.md to standard
 * output. The exit code is 1 when a row has failed.
 *
 *   --rows LIST   with commas between; by default all
 *       batch-1k, batch-100  `sendBatch`, then a replay and a consumer group
 *       send-1k, send-100    `send`
 *       enqueue-100          `enqueue`, then one `flush`
 *       lz4-1k, zstd-1k      `sendBatch`, compressed
 *       lz4-100, zstd-100    `send`, compressed
 *       partitions           `sendBatch` of 1 KiB to 1,000 partitions, by key
 *       latency              end to end, at 1,000 records a second
 *   --sides LIST  by default all that are there but kafkajs
 *       sdk, java, platformatic, kafkajs
 *       synced               Java with `flush.messages=1`; the rows batch-* and latency
 *       confluent            where NODE_PATH leads to @confluentinc/kafka-javascript
 *   --runs 3               that count
 *   --warm-seconds 200     load on Kafka, before a short run of each other side; 0 for neither
 *   --batch-bytes 1000000  the largest batch of Kafka's clients
 *   --scale 1              multiplies the times; 0.01 shows whether the program works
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
import { COLUMNS, type Column } from "./columns.ts";
import { Contestant } from "./contestant.ts";
import { ROW_NAMES, type RowName, WORKS } from "./rows.ts";
import { PAUSE_SETTINGS, type Side, whilePaused } from "./sides.ts";
import { tablesOf } from "./tables.ts";
import { runInTurn, runSides, warmUp } from "./turns.ts";

/** Enough for Node to compile one of Kafka's libraries. */
const LIBRARY_WARM_ROWS: readonly RowName[] = ["batch-100"];

const options = toolOptions({
  rows: String,
  sides: String,
  runs: 3,
  "warm-seconds": 200,
  "batch-bytes": 1_000_000,
  scale: 1,
});
const { runs, scale } = options;
const isWarmed = options["warm-seconds"] > 0;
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
await using kafka = jars === undefined ? undefined : await startKafka(jars, PAUSE_SETTINGS);
const settings = STRATALOG_SETTINGS;
await using stratalog = await ProcessCluster.start({ brokers: 3, servesKafka: true, settings });
const [ours, synced, notSynced] = targetsOf(stratalog, kafka);

const clients = new Map<Column["client"], LoadClient>();
using _clients = {
  [Symbol.dispose]: () => {
    for (const client of clients.values()) client[Symbol.dispose]();
  },
};

const contestants = columns.map((column) => {
  const target = { stratalog: ours, synced, kafka: notSynced }[column.cluster];
  if (target === undefined) throw new Error("a cluster is missing");
  const sdk = ["--import", "tsx", join(import.meta.dirname, "sdk-load.ts"), ...stratalog.addresses];
  const client =
    clients.get(column.client) ??
    (column.client === "sdk"
      ? new LoadClient(process.execPath, sdk)
      : startClient(column.client, jars));
  clients.set(column.client, client);
  return new Contestant(column, { client, target, batchBytes: options["batch-bytes"] });
});

function sideOf(one: Contestant, names: readonly RowName[], share = 1, topic?: string): Side {
  const side = { name: one.column.name, measure: () => one.measure(names, share * scale, topic) };
  return one.column.cluster === "stratalog" ? whilePaused(kafka?.brokers ?? [], side) : side;
}

async function measureOnNewTopics(names: readonly RowName[]): Promise<readonly Sample[]> {
  const heater = contestants.find(({ column }) => column.cluster !== "stratalog");
  const others = contestants.flatMap((one) => {
    if (one.column.client === "sdk") return sideOf(one, names, 0.6);
    return one.column.client === "java" ? [] : sideOf(one, LIBRARY_WARM_ROWS);
  });
  if (isWarmed && heater === undefined) await runSides(0, others);
  else if (isWarmed && heater !== undefined) {
    await warmUp(sideOf(heater, names), options["warm-seconds"], others);
  }
  const sides = contestants.map((one) => sideOf(one, names));
  return await runInTurn(sides, { runs });
}

/** These topics take long to make and would burden the other rows, so they come last and stay. */
async function measureOnWideTopics(): Promise<readonly Sample[]> {
  const topics = new Map<Target, string>();
  const sides: Side[] = [];
  for (const one of contestants.filter(({ column }) => column.rows.includes("partitions"))) {
    const { target } = one.pairing;
    const topic =
      topics.get(target) ?? (await temporaryTopic(target, WORKS.partitions.partitionCount)).name;
    const side = sideOf(one, ["partitions"], 1, topic);
    // The first records to a partition open its files.
    if (isWarmed && !topics.has(target)) await runSides(0, [side, side]);
    topics.set(target, topic);
    sides.push(side);
  }
  return await runInTurn(sides, { runs });
}

const samples: Sample[] = [];
const narrow = rows.filter((row) => row !== "partitions");
try {
  if (narrow.length > 0) samples.push(...(await measureOnNewTopics(narrow)));
  if (rows.includes("partitions")) samples.push(...(await measureOnWideTopics()));
} finally {
  console.log(`${describeMachine(machine())}, ${runs} runs\n\n${tablesOf(samples, columns)}`);
}
for (const failure of contestants.flatMap(({ failures }) => [...failures])) {
  console.log(`FAILED ${failure}`);
  process.exitCode = 1;
}
