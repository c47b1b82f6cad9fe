/**
 * What many partitions and topics cost: `npm run bench -- many-partitions [PART...]`. Three broker
 * processes with default settings, replication factor 3; each part has a fresh cluster. Linux only.
 *
 *   create    processor time to make a topic, a first record to each partition, the idle cost
 *   produce   records of 1 KiB to 12 partitions and to many in turn
 *   topics    topics of one partition: their list, restarts of a broker, resident memory
 *
 * Options: --partitions 1000, --topics 10000, --rounds 3 and --megabytes 512 (of `produce`).
 */
import process from "node:process";
import { toolOptions } from "../../scripts/tool-options.ts";
import { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";
import { PRODUCTION_SETTINGS } from "../canonical/run.ts";
import { type Figure, table } from "../report/figure.ts";
import { describeMachine, machine } from "../report/machine.ts";
import { creationFigures } from "./creation.ts";
import { throughputFigures } from "./throughput.ts";
import { topicFigures } from "./topics.ts";

const options = toolOptions({ partitions: 1_000, topics: 10_000, rounds: 3, megabytes: 512 }, 3);
const parts = new Map<string, (cluster: ProcessCluster) => AsyncIterable<Figure>>([
  ["create", (cluster) => creationFigures(cluster, options.partitions)],
  ["produce", (cluster) => throughputFigures(cluster, options)],
  ["topics", (cluster) => topicFigures(cluster, options)],
]);
const unknown = options.words.find((word) => !parts.has(word));
if (unknown !== undefined) {
  process.stderr.write(`bench: there is no part "${unknown}"; --help tells more\n`);
  process.exit(2);
}

const figures: Figure[] = [];
for (const [name, measure] of parts) {
  if (options.words.length > 0 && !options.words.includes(name)) continue;
  await using cluster = await ProcessCluster.start({ brokers: 3, settings: PRODUCTION_SETTINGS });
  for await (const figure of measure(cluster)) {
    process.stderr.write(`${JSON.stringify(figure)}\n`);
    figures.push(figure);
  }
}
process.stdout.write(`${describeMachine(machine())}\n\n${table(figures)}`);
