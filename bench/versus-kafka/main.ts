/**
 * The canonical workload on Stratalog, Apache Kafka and the bare path in turn:
 * `npm run bench -- versus-kafka [--runs 5] [--warm-runs 4] [--latency-seconds 5]`.
 *
 * Each system has its own client: the SDK, and Kafka's Java client. It needs Java 17, Maven and
 * Linux. `--kafka-port N --kafka-pids A,B,C` uses a cluster that runs on this machine instead of
 * starting one. The tables go to standard output and to bench/results/versus-kafka.md.
 */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import process from "node:process";
import { toolOptions } from "../../scripts/tool-options.ts";
import { ProcessCluster } from "../../test/integration/process-cluster.ts";
import { kafkaJars } from "../../test/kafka/tools/kafka-jars.ts";
import { BareCluster } from "../bare-path/bare-cluster.ts";
import { STRATALOG_SETTINGS, startClient, startKafka, targetsOf } from "../kafka/clusters.ts";
import { comparison, type Sample } from "../kafka/comparison.ts";
import { LoadClient } from "../kafka/load-client.ts";
import type { Measured } from "../kafka/workload.ts";
import { median } from "../report/figure.ts";
import { describeMachine, machine } from "../report/machine.ts";
import { bareSide, clusterSide, type Side } from "./sides.ts";

/** Stratalog's figure as a multiple of Kafka's, synced and not synced. Below 1 it is a maximum. */
const AIMS = [
  ["produce 1024 B, records/s", 2, 1.2],
  ["produce 100 B, records/s", 1.2, 1.2],
  ["replay 1024 B, records/s", 1.5, 1.5],
  ["replay 100 B, records/s", 1.5, 1.5],
  ["1,000/s, end to end p99, ms", 0.5, 0.5],
] as const;

function verdicts(samples: readonly Sample[]): string {
  const rows = AIMS.map(([figure, ...aims]) => {
    const of = (side: string): number =>
      median(samples.flatMap((one) => (one.target === side ? (one.measured[figure] ?? []) : [])));
    const cells = ["Kafka, synced", "Kafka, not synced"].map((side, at) => {
      const [ratio, aim] = [of("Stratalog") / of(side), aims[at] ?? 0];
      const isReached = aim < 1 ? ratio <= aim : ratio >= aim;
      const bare = (of("bare path") / of(side)).toFixed(2);
      return `${ratio.toFixed(2)} (aim ${aim}${isReached ? "" : `: missed; bare path ${bare}`})`;
    });
    return `| ${figure} | ${cells.join(" | ")} |\n`;
  });
  return `| Stratalog, times Kafka | synced | not synced |\n| --- | --- | --- |\n${rows.join("")}`;
}

const options = toolOptions({
  runs: 5,
  "warm-runs": 4,
  "latency-seconds": 5,
  "kafka-port": Number,
  "kafka-pids": String,
});
const where = machine();
const jars = await kafkaJars();
await using started = options["kafka-port"] === undefined ? await startKafka(jars) : undefined;
const kafka = started ?? {
  bootstrap: `127.0.0.1:${options["kafka-port"]}`,
  brokers: (options["kafka-pids"]?.split(",") ?? []).map((pid) => ({ pid: Number(pid) })),
};
const settings = STRATALOG_SETTINGS;
await using stratalog = await ProcessCluster.start({ brokers: 3, servesKafka: true, settings });
await using bare = await BareCluster.start("kept");
const program = join(import.meta.dirname, "sdk-load.ts");
using sdk = new LoadClient(process.execPath, ["--import", "tsx", program, ...stratalog.addresses]);
using java = startClient("java", jars);
const clusters = targetsOf(stratalog, kafka).map((one, at) =>
  clusterSide(at === 0 ? sdk : java, one),
);
const sides = [...clusters, bareSide("bare path", bare)];
const samples: Sample[] = [];

/** Runs below 1 only compile code, which Kafka's two kinds of topics share. */
async function alternate(warmRuns: number, step: (side: Side) => Promise<Measured>): Promise<void> {
  for (let run = 1 - warmRuns; run <= options.runs; run++) {
    const taking = run >= 0 ? sides : clusters.filter(({ name }) => name !== "Kafka, synced");
    for (const side of run % 2 === 0 ? taking.toReversed() : taking) {
      const sample = { client: "", target: side.name, measured: await step(side) };
      console.error(JSON.stringify({ run, ...sample }));
      if (run >= 1) samples.push(sample);
    }
  }
}

await alternate(options["warm-runs"], (side) => side.rates());
const pacedCount = 2 * options["latency-seconds"] * 1_000;
if (pacedCount > 0) await alternate(options["warm-runs"], (side) => side.latency(pacedCount));
const text = [
  "# Beside Apache Kafka\n",
  `${describeMachine(where)}, ${options.runs} runs ([method](../README.md#beside-apache-kafka))\n`,
  comparison(samples),
  verdicts(samples),
].join("\n");
await writeFile(join(import.meta.dirname, "../results/versus-kafka.md"), text);
console.log(text);
