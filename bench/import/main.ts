/**
 * An import from Apache Kafka, beside MirrorMaker 2 on the same records: `npm run bench -- import`.
 * It takes about two minutes, and needs Linux, Java 25, Maven 3.10, and temporary space for the
 * records on each broker. bench/README.md has the method.
 *
 *   --mb 5000    megabytes in the source, as records of 1,000 bytes in 12 partitions
 *   --brokers 1  of Stratalog: 1 or 3
 */
import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect } from "@stratalog/client";
import { toolOptions } from "../../scripts/tool-options.ts";
import { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";
import { ApacheKafka } from "../../test/kit/outside/kafka/apache-kafka.ts";
import { kafkaJars } from "../../test/kit/outside/kafka/kafka-jars.ts";
import { repositoryRoot } from "../../test/kit/skips.ts";
import { STRATA } from "../../test/kit/strata/strata-program.ts";
import { PRODUCTION_SETTINGS } from "../canonical/run.ts";
import { describeMachine, machine } from "../report/machine.ts";
import { watchProcess } from "./watch-process.ts";

const options = toolOptions({ mb: 5_000, brokers: 1 });
const TOPIC = "records";
const RECORD_BYTES = 1_000;
const recordCount = (options.mb * 1e6) / RECORD_BYTES;
const JVM = ["-Xmx1g"];

console.log(describeMachine(machine()));
const jars = await kafkaJars();
const mirrorJars = await kafkaJars(join(repositoryRoot, "lab/kafka-ecosystem"));
const directory = await mkdtemp(join(tmpdir(), "import-bench-"));
try {
  await using kafka = await ApacheKafka.start(jars, {
    jvmFlags: JVM,
    settings: { "num.partitions": 12 },
  });
  await fill(kafka.bootstrap);
  await measureImport(kafka.bootstrap);
  await measureMirror(kafka.bootstrap);
} finally {
  await rm(directory, { recursive: true });
}

function java(from: string, ...args: readonly string[]) {
  const flags = [...JVM, "-Dorg.slf4j.simpleLogger.defaultLogLevel=error", "-cp", join(from, "*")];
  return spawn("java", [...flags, ...args], { stdio: ["ignore", "ignore", "inherit"] });
}

function startTarget(): Promise<ProcessCluster> {
  const brokers = options.brokers === 3 ? 3 : 1;
  return ProcessCluster.start({ brokers, servesKafka: true, settings: PRODUCTION_SETTINGS });
}

/** Java's producer with its defaults, and so batches of 16 KiB. */
async function fill(bootstrap: string): Promise<void> {
  const payloads = join(directory, "payloads");
  const lines = Array.from({ length: 1_000 }, () => randomBytes(RECORD_BYTES / 2).toString("hex"));
  await writeFile(payloads, lines.join("\n"));
  const load = `--topic ${TOPIC} --num-records ${recordCount} --throughput -1`.split(" ");
  const rest = ["--payload-file", payloads, "--producer-props", `bootstrap.servers=${bootstrap}`];
  const [code] = await once(
    java(jars, "org.apache.kafka.tools.ProducerPerformance", ...load, ...rest),
    "exit",
  );
  if (code !== 0) throw new Error("the source cannot be filled");
}

async function measureImport(bootstrap: string): Promise<void> {
  await using cluster = await startTarget();
  const flags = [TOPIC, "--from", bootstrap, "--brokers", cluster.addresses.join(","), "--json"];
  for (const step of ["run", "finish --still 0s"]) {
    const child = spawn(process.execPath, [
      STRATA,
      "import",
      "kafka",
      ...step.split(" "),
      ...flags,
    ]);
    let [printed, notes] = ["", ""];
    child.stdout.on("data", (text) => (printed += text));
    child.stderr.on("data", (text) => (notes += text));
    const closed = once(child, "close");
    const figures = await watchProcess(child, () => child.exitCode !== null);
    await closed;
    if (!printed.includes(`"recordCount": ${recordCount},`)) throw new Error(printed + notes);
    console.log(`import ${step.split(" ")[0]}: ${figures.describe(options.mb)}`);
  }
}

/** The recipe of docs/operations/moving-from-kafka.md, with larger batches and fetches, which make it faster. */
async function measureMirror(bootstrap: string): Promise<void> {
  await using cluster = await startTarget();
  await using log = connect({ brokers: cluster.addresses });
  const internal = ["checkpoints.topic", "heartbeats.topic", "offset-syncs.topic"]
    .concat("offset.storage", "status.storage", "config.storage")
    .map((name) => [`${name}.replication.factor`, 1]);
  const settings = {
    clusters: "old, new",
    "old.bootstrap.servers": bootstrap,
    "new.bootstrap.servers": cluster.kafkaAddresses.join(","),
    "old->new.enabled": true,
    "old->new.topics": TOPIC,
    "replication.policy.class": "org.apache.kafka.connect.mirror.IdentityReplicationPolicy",
    "replication.factor": options.brokers,
    "sync.group.offsets.enabled": true,
    "old.consumer.isolation.level": "read_committed",
    ...Object.fromEntries(internal),
    "plugin.discovery": "service_load",
    "tasks.max": 2,
    "old.consumer.max.poll.records": 5_000,
    "old.consumer.receive.buffer.bytes": -1,
    "old->new.producer.override.batch.size": 512 * 1024,
    "old->new.producer.override.linger.ms": 20,
    "old->new.producer.override.max.request.size": 4 * 1024 * 1024,
    "old->new.producer.override.send.buffer.bytes": -1,
    "old->new.producer.override.enable.idempotence": true,
    "old->new.producer.override.max.in.flight.requests.per.connection": 5,
  };
  const file = join(directory, "mirror.properties");
  await writeFile(
    file,
    Object.entries(settings).map(([name, value]) => `${name}=${String(value)}\n`),
  );
  const child = java(mirrorJars, "org.apache.kafka.connect.mirror.MirrorMaker", file);
  let firstAtMs: number | undefined;
  const isCopied = async (): Promise<boolean> => {
    if (child.exitCode !== null) throw new Error("MirrorMaker has ended");
    const topics = await log.admin().listTopics({ prefix: TOPIC });
    if (topics.length === 0) return false;
    const ends = await log.admin().listOffsets({ topic: TOPIC, at: "latest" });
    const count = ends.reduce((sum, { offset }) => sum + Number(offset), 0);
    if (count > 0) firstAtMs ??= performance.now();
    return count >= recordCount;
  };
  try {
    const figures = await watchProcess(child, isCopied);
    const copyingSeconds = (performance.now() - (firstAtMs ?? 0)) / 1_000;
    console.log(`MirrorMaker: ${figures.describe(options.mb)}`);
    const rate = Math.round(options.mb / copyingSeconds);
    console.log(
      `MirrorMaker from its first record on: ${copyingSeconds.toFixed(1)} s, ${rate} MB/s`,
    );
  } finally {
    if (child.kill("SIGKILL")) await once(child, "exit");
  }
}
