import { join } from "node:path";
import process from "node:process";
import type { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";
import { ApacheKafka } from "../../test/kit/outside/kafka/apache-kafka.ts";
import { kafkaJars } from "../../test/kit/outside/kafka/kafka-jars.ts";
import { PRODUCTION_SETTINGS } from "../canonical/run.ts";
import { CpuMeter } from "../process-cpu.ts";
import { LoadClient } from "./load-client.ts";
import type { Target } from "./target.ts";

const SETTINGS = { "group.initial.rebalance.delay.ms": 0 };
export const STRATALOG_SETTINGS = { ...PRODUCTION_SETTINGS, ...SETTINGS };
/** Heap and collector as Kafka's start scripts set them. */
const KAFKA_JVM = [
  "-Xms1G",
  "-Xmx1G",
  "-XX:+UseG1GC",
  "-XX:MaxGCPauseMillis=20",
  "-XX:InitiatingHeapOccupancyPercent=35",
];

function logLevel(level: "warn" | "error"): string {
  return `-Dorg.slf4j.simpleLogger.defaultLogLevel=${level}`;
}

/** The jars of this folder's pom.xml. */
export async function comparedKafkaJars(): Promise<string> {
  return await kafkaJars(import.meta.dirname);
}

export function startKafka(
  jars: string,
  brokers: 1 | 3 = 3,
  moreSettings: Readonly<Record<string, string>> = {},
): Promise<ApacheKafka> {
  // Files that were deleted later would be deleted during another target's run.
  const settings = {
    ...SETTINGS,
    "log.segment.delete.delay.ms": 100,
    "auto.create.topics.enable": "false",
    ...moreSettings,
  };
  return ApacheKafka.start(jars, {
    brokers,
    jvmFlags: [...KAFKA_JVM, logLevel("warn")],
    settings,
  });
}

interface RunningKafka {
  readonly bootstrap: string;
  readonly brokers: readonly { readonly pid?: number | undefined }[];
}

export function targetsOf(
  stratalog: ProcessCluster,
  kafka: RunningKafka | undefined,
): readonly Target[] {
  const ours = {
    name: "Stratalog",
    bootstrap: stratalog.kafkaAddresses.join(","),
    meter: new CpuMeter(stratalog.brokers),
    // A log would otherwise be compressed in the middle of a long comparison.
    topicSettings: { "segment.compression.delay.ms": "-1" },
  };
  if (kafka === undefined) return [ours];
  const theirs = { bootstrap: kafka.bootstrap, meter: new CpuMeter(kafka.brokers) };
  return [
    ours,
    { ...theirs, name: "Kafka, synced", topicSettings: { "flush.messages": "1" } },
    { ...theirs, name: "Kafka, not synced", topicSettings: {} },
  ];
}

/** Runs a Java source file with these arguments. */
export function startJavaClient(jars: string, ...command: readonly string[]): LoadClient {
  return new LoadClient("java", [logLevel("error"), "-cp", join(jars, "*"), ...command]);
}

/** The Java client can keep `heapMiB` of objects alive. */
export function startClient(name: string, jars = "", heapMiB = 0): LoadClient {
  const here = import.meta.dirname;
  return name === "java"
    ? startJavaClient(jars, join(here, "JavaLoad.java"), `${heapMiB}`)
    : new LoadClient(process.execPath, [join(here, "node-load.ts"), name]);
}
