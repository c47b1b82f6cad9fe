/**
 * Stratalog with its SDK beside Apache Kafka with its Java client, kafkajs and @platformatic/kafka:
 * `npm run bench -- versus-kafka`. It needs Java 17, Maven and Linux. Progress goes to standard
 * error, and the table for docs/performance.md to standard output.
 *
 *   --minutes 11        no run begins that would end later; the first one always does
 *   --runs 5            at most
 *   --warm-seconds 150  load on Kafka alone, before one run of all sides that does not count
 *   --scale 1           multiplies the numbers of records; 0.01 shows whether the program works
 */
import { join } from "node:path";
import process from "node:process";
import { toolOptions } from "../../scripts/tool-options.ts";
import { ProcessCluster } from "../../test/integration/process-cluster.ts";
import { kafkaJars } from "../../test/kafka/tools/kafka-jars.ts";
import { STRATALOG_SETTINGS, startClient, startKafka, targetsOf } from "../kafka/clusters.ts";
import { LoadClient } from "../kafka/load-client.ts";
import { type Counts, PAUSE_SETTINGS, side, whilePaused } from "./sides.ts";
import { compareInTurns, warmUp } from "./turns.ts";

/** The canonical volumes, and smaller ones that take the libraries for Node about as long. */
const FULL: Counts = { large: 390_000, small: 1_500_000, paced: 8_000 };
const LIBRARY: Counts = { large: 100_000, small: 250_000, paced: 8_000 };

const options = toolOptions({ minutes: 11, runs: 5, "warm-seconds": 150, scale: 1 });
const scaled = ({ large, small, paced }: Counts): Counts => ({
  large: Math.ceil(large * options.scale),
  small: Math.ceil(small * options.scale),
  paced: Math.ceil(paced * options.scale),
});

const jars = await kafkaJars();
await using kafka = await startKafka(jars, PAUSE_SETTINGS);
const settings = STRATALOG_SETTINGS;
await using stratalog = await ProcessCluster.start({ brokers: 3, servesKafka: true, settings });
const [ours, synced, notSynced] = targetsOf(stratalog, kafka);
if (!ours || !synced || !notSynced) throw new Error("a cluster is missing");

const program = join(import.meta.dirname, "sdk-load.ts");
using sdk = new LoadClient(process.execPath, ["--import", "tsx", program, ...stratalog.addresses]);
using java = startClient("java", jars);
using kafkajs = startClient("kafkajs");
using platformatic = startClient("platformatic");

const sdkSide = whilePaused(kafka.brokers, side("Stratalog, SDK", sdk, ours, scaled(FULL)));
const javaSide = side("Kafka, Java", java, notSynced, scaled(FULL));
const sides = [
  sdkSide,
  side("Kafka synced, Java", java, synced, scaled(FULL)),
  javaSide,
  side("Kafka, kafkajs", kafkajs, notSynced, scaled(LIBRARY)),
  side("Kafka, @platformatic/kafka", platformatic, notSynced, scaled(LIBRARY)),
];

await warmUp(javaSide, options["warm-seconds"], [sdkSide, ...sides]);
console.log(await compareInTurns(sides, options));
