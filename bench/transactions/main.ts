/**
 * Transactions on Stratalog and on Apache Kafka in turn, their times and a pipeline's rate:
 * `npm run bench -- transactions`. It needs Java 25, Maven 3.10 and Linux. Progress goes to
 * standard error, and the table to standard output.
 *
 *   --minutes 5        no run begins that would end later; the first one always does
 *   --runs 5           at most
 *   --warm-seconds 45  of load on each system before the runs that count
 *   --quick            one small run, to see that it works
 */
import { join } from "node:path";
import process from "node:process";
import { toolOptions } from "../../scripts/tool-options.ts";
import { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";
import {
  comparedKafkaJars,
  STRATALOG_SETTINGS,
  startJavaClient,
  startKafka,
  targetsOf,
} from "../kafka/clusters.ts";
import { LoadClient } from "../kafka/load-client.ts";
import { compareAlternately, runSide } from "../sides/run-sides.ts";
import type { Side } from "../sides/side.ts";
import { measure, type Prepared, prepare } from "./workload.ts";

const options = toolOptions({ minutes: 5, runs: 5, "warm-seconds": 45, quick: false });
const [transactionCount, recordCount] = options.quick ? [20, 10_000] : [200, 300_000];

const jars = await comparedKafkaJars();
await using kafka = await startKafka(jars);
const settings = STRATALOG_SETTINGS;
await using stratalog = await ProcessCluster.start({ brokers: 3, servesKafka: true, settings });

const here = import.meta.dirname;
const sdkArgs = [join(here, "sdk-load.ts"), ...stratalog.addresses];
using sdk = new LoadClient(process.execPath, sdkArgs);
using java = startJavaClient(jars, join(here, "JavaTransactions.java"));

const prepared: Prepared[] = [];
for (const target of targetsOf(stratalog, kafka)) {
  prepared.push(await prepare(target, java, recordCount));
}
const [ours, synced, notSynced] = prepared;
if (!ours || !synced || !notSynced) throw new Error("a cluster is missing");

const side = (name: string, client: LoadClient, cluster: Prepared): Side => {
  return { name, measure: () => measure(client, cluster, transactionCount) };
};
const ownSides = [side("Stratalog, SDK", sdk, ours), side("Stratalog, Java", java, ours)];
const kafkaSide = side("Kafka, Java", java, notSynced);
const sides = [...ownSides, side("Kafka synced, Java", java, synced), kafkaSide];

for (const system of options.quick ? [] : [[kafkaSide], ownSides]) {
  const untilSeconds = process.uptime() + options["warm-seconds"];
  while (process.uptime() < untilSeconds) for (const one of system) await runSide(0, one);
}
console.log(
  await compareAlternately(sides, { ...options, runs: options.quick ? 1 : options.runs }),
);
