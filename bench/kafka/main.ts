/**
 * The canonical workload through Kafka's clients, against Stratalog and Apache Kafka in turn:
 * `npm run bench -- kafka [--runs 5] [--warm-runs 3] [--latency-seconds 5] [--client NAME] [--alone]`.
 *
 * The clients are java, kafkajs and platformatic. The first one and Apache Kafka need Java 25 and
 * Maven 3.10, and are left out without them; `--alone` leaves out Apache Kafka. Progress goes to
 * standard error and the tables to standard output.
 */
import { whyLanguagesLack } from "../../scripts/tests/languages.mjs";
import { toolOptions } from "../../scripts/tool-options.ts";
import { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";
import { describeMachine, machine } from "../report/machine.ts";
import {
  comparedKafkaJars,
  STRATALOG_SETTINGS,
  startClient,
  startKafka,
  targetsOf,
} from "./clusters.ts";
import { comparison, type Sample } from "./comparison.ts";
import { PARTITION_COUNT, temporaryTopic } from "./target.ts";
import { figuresOf, type Measured, measureLatency, measureWork, type Pairing } from "./workload.ts";

const CLIENTS = ["java", "kafkajs", "platformatic"];
const SEND_MS = 2_000;
const BATCH_BYTES = 256 * 1024;

async function measureRates(pairing: Pairing): Promise<Measured> {
  const measured: Measured = {};
  for (const valueBytes of [1_024, 100]) {
    await using topic = await temporaryTopic(pairing.target);
    const work = { valueBytes, codec: "none", partitionCount: PARTITION_COUNT } as const;
    const both = { ...work, phase: "sendBatch", reads: ["replay"] } as const;
    const costs = await measureWork(pairing, topic.name, both, SEND_MS);
    for (const [phase, cost] of Object.entries(costs)) {
      const title = `${phase === "replay" ? phase : "produce"} ${valueBytes} B`;
      Object.assign(measured, figuresOf(title, cost));
    }
  }
  return measured;
}

const options = toolOptions({
  runs: 5,
  "warm-runs": 3,
  "latency-seconds": 5,
  client: String,
  alone: false,
});
const where = machine();
const jars =
  whyLanguagesLack(["Java", "Maven"]) === undefined ? await comparedKafkaJars() : undefined;
if (jars === undefined) console.error("no Maven: Apache Kafka and the Java client are left out");
const clients = CLIENTS.filter((name) => {
  return name === (options.client ?? name) && (name !== "java" || jars !== undefined);
});
if (clients.length === 0) throw new Error(`there is no client "${options.client}"; see --help`);

await using kafka = jars === undefined || options.alone ? undefined : await startKafka(jars);
const settings = STRATALOG_SETTINGS;
await using stratalog = await ProcessCluster.start({ brokers: 3, servesKafka: true, settings });
const targets = targetsOf(stratalog, kafka);
for (const [at, name] of clients.entries()) {
  using client = startClient(name, jars);
  const samples: Sample[] = [];
  /** Runs below 1 only compile code. */
  const note = (run: number, sample: Sample): void => {
    console.error(JSON.stringify({ run, client: name, ...sample }));
    if (run >= 1) samples.push(sample);
  };
  // The brokers are warm after the first client.
  const warmCount = at === 0 ? options["warm-runs"] : 1;
  for (let run = 1 - warmCount; run <= options.runs; run++) {
    for (const target of run % 2 === 0 ? targets.toReversed() : targets) {
      const measured = await measureRates({ client, target, batchBytes: BATCH_BYTES });
      note(run, { target: target.name, measured });
    }
  }
  const pacedCount = 2 * options["latency-seconds"] * 1_000;
  for (const target of pacedCount > 0 ? targets : []) {
    const measured = await measureLatency({ client, target, batchBytes: BATCH_BYTES }, pacedCount);
    note(1, { target: target.name, measured });
  }
  console.log(`${name}: ${describeMachine(where)}, ${options.runs} runs\n\n${comparison(samples)}`);
}
