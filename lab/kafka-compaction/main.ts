/**
 * The same operations on compacted topics of Apache Kafka and of Stratalog, and what a reader from
 * the start gets afterwards: `npm run lab -- kafka-compaction [--seed 1]`. Compares offsets, times,
 * keys, values, headers, error codes and lookups by time. It starts one broker of each, which needs
 * Java 25 and Maven 3.10. Exit code 1 for a difference.
 */
import { deepStrictEqual } from "node:assert/strict";
import { setTimeout as delay } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { SeededRandom } from "@stratalog/base";
import { WireClient } from "@stratalog/gateways/testing";
import { toolOptions } from "../../scripts/tool-options.ts";
import { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";
import { ApacheKafka } from "../../test/kit/outside/kafka/apache-kafka.ts";
import { kafkaJars } from "../../test/kit/outside/kafka/kafka-jars.ts";
import { ScriptedTopic } from "./scripted-topic.ts";
import { laterRecord, type Script, scriptsOf } from "./scripts.ts";

/** Compaction counts as finished when no topic has changed for this long. */
const STEADY_MS = 5_000;
const NEWEST = -3;

interface Pair {
  readonly script: Script;
  readonly kafka: ScriptedTopic;
  readonly stratalog: ScriptedTopic;
}

async function settle(pairs: readonly Pair[]): Promise<void> {
  for (let before: readonly number[] = []; ; await delay(STEADY_MS)) {
    const counts: number[] = [];
    for (const { kafka, stratalog } of pairs) {
      counts.push((await kafka.lines()).length, (await stratalog.lines()).length);
    }
    if (isDeepStrictEqual(counts, before)) return;
    before = counts;
  }
}

async function compare({ kafka, stratalog }: Pair): Promise<string> {
  const [theirs, ours] = [await kafka.lines(), await stratalog.lines()];
  deepStrictEqual(ours, theirs);
  // The time just before a record is mostly that of a removed one.
  const times = theirs.slice(0, 200).map((line) => Number(line.split(",")[1]) - 1);
  for (const time of [NEWEST, ...times]) {
    deepStrictEqual([time, await stratalog.offsetAt(time)], [time, await kafka.offsetAt(time)]);
  }
  return `the same ${theirs.length} of ${await kafka.offsetAt(-1)} records`;
}

function connectTo(address: string): Promise<WireClient> {
  return WireClient.connect(Number(address.split(":").at(-1)));
}

async function main(): Promise<void> {
  const { seed } = toolOptions({ seed: 1 });
  console.log(`seed ${seed}`);
  const settings = { "log.cleaner.backoff.ms": 100 };
  await using reference = await ApacheKafka.start(await kafkaJars(), {
    settings: {
      ...settings,
      "log.initial.task.delay.ms": 0,
      "log.retention.check.interval.ms": 500,
    },
  });
  await using cluster = await ProcessCluster.start({
    brokers: 1,
    servesKafka: true,
    settings,
  });
  using theirs = await connectTo(reference.bootstrap);
  using ours = await connectTo(cluster.kafkaAddresses.join());
  const pairs = (await scriptsOf(new SeededRandom(seed))).map((script) => ({
    script,
    kafka: new ScriptedTopic(theirs, script.topic),
    stratalog: new ScriptedTopic(ours, script.topic),
  }));
  for (const { script, kafka, stratalog } of pairs) {
    deepStrictEqual(await stratalog.run(script), await kafka.run(script));
  }
  await settle(pairs);
  const later = laterRecord();
  for (const { kafka, stratalog } of pairs) {
    deepStrictEqual(await stratalog.take(later), await kafka.take(later));
  }
  await settle(pairs);
  for (const pair of pairs) {
    const verdict = await compare(pair).catch((error: unknown) => {
      process.exitCode = 1;
      return `WRONG ${String(error)}`;
    });
    console.log(`${pair.script.topic}: ${verdict}`);
  }
}

await main();
