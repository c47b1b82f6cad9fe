// The way back to Apache Kafka, with the commands and the configuration that the guide prints.
import { execFile } from "node:child_process";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { silentLogger } from "@stratalog/base";
import { connect } from "@stratalog/client";
import { expect, it, onTestFinished } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { ApacheKafka, QUICK_START_JVM } from "../../kit/outside/kafka/apache-kafka.ts";
import { kafkaJars } from "../../kit/outside/kafka/kafka-jars.ts";
import { blocksOf, textOf } from "../../kit/repository/told-commands.ts";
import { canRun, isRequired } from "../../kit/skips.ts";
import { localEnvironment, STRATA } from "../../kit/strata/strata-program.ts";
import { eventually } from "../../kit/waits/eventually.ts";
import { ClientProcess } from "../scenarios/client-process.ts";

const isPossible = canRun({
  need: "kafka-clients",
  isMet: isRequired("kafka-clients"),
  name: "a rollback to Apache Kafka",
  reason: "it needs Java 25, Maven 3.10 and kcat: STRATALOG_REQUIRE=kafka-clients",
});
const TOOLS = {
  "kafka-topics": "TopicCommand",
  "kafka-get-offsets": "GetOffsetShell",
  "kafka-consumer-groups": "consumer.group.ConsumerGroupCommand",
  "kafka-console-consumer": "consumer.ConsoleConsumer",
};
/** MirrorMaker's own topics have three replicas by default. */
const ON_ONE_BROKER = ["config.storage", "offset.storage", "status.storage", "offset-syncs.topic"]
  .map((name) => `${name}.replication.factor=1\n`)
  .join("");

function guideSteps() {
  const [, section] = textOf("docs/operations/moving-from-kafka.md").split("## Roll back to Kafka");
  const [markEnds, properties, showProgress, copyGroup] = blocksOf(section).map(({ code }) => code);
  return { markEnds, properties, showProgress, copyGroup };
}

/** Whether the guide's two listings agree on the last offset of each of three partitions. */
function hasCaughtUp(printed: string): boolean {
  const lines = printed.split("\n");
  const last = lines.filter((line) => line.startsWith("{")).map((line) => JSON.parse(line));
  expect(last).toHaveLength(3);
  return last.every(({ partition, offset }) => {
    return printed.includes(`"partition":${partition},"topic":"orders"}]\t{"offset":${offset}}`);
  });
}

/** A shell with Kafka's tools and `strata`, in which the guide's addresses are the clusters'. */
async function openShell(jars: string, old: ApacheKafka, cluster: ProcessCluster) {
  const cwd = await mkdtemp(join(tmpdir(), "rollback-"));
  onTestFinished(() => rm(cwd, { recursive: true }));
  const env = { ...localEnvironment(), STRATALOG_BROKERS: cluster.addresses[0] };
  const logLevel = "-Dorg.slf4j.simpleLogger.defaultLogLevel=error";
  const java = ["java", ...QUICK_START_JVM, logLevel, "-cp", join(jars, "*")];
  const define = (name: string, ...words: string[]) => `${name}() { '${words.join("' '")}' "$@"; }`;
  const programs = Object.entries(TOOLS)
    .map(([name, tool]) => define(name, ...java, `org.apache.kafka.tools.${tool}`))
    .concat(define("strata", process.execPath, STRATA));
  const localized = (text: string): string =>
    text.replaceAll("old:9092", old.bootstrap).replaceAll("new:9092", cluster.kafkaAddresses[0]);
  return {
    async run(commands: string): Promise<string> {
      const args = ["-ec", [...programs, localized(commands)].join("\n")];
      return (await promisify(execFile)("bash", args, { cwd, env })).stdout;
    },
    async startMirrorMaker(properties: string): Promise<ClientProcess> {
      const file = join(cwd, "rollback.properties");
      await writeFile(file, localized(properties) + ON_ONE_BROKER);
      return new ClientProcess(java, "org.apache.kafka.connect.mirror.MirrorMaker", file);
    },
  };
}

it.skipIf(!isPossible)(
  "the guide's rollback brings every committed record back to Kafka, once and in order",
  async () => {
    const guide = guideSteps();
    const jars = await kafkaJars(import.meta.dirname);
    const settings = { "offsets.topic.num.partitions": 1, "group.initial.rebalance.delay.ms": 0 };
    await using old = await ApacheKafka.start(jars, { settings });
    await using cluster = await ProcessCluster.start({ brokers: 1, servesKafka: true });
    await using log = connect({ brokers: cluster.addresses, logger: silentLogger });
    const shell = await openShell(jars, old, cluster);
    const topic = "orders";
    await shell.run(`
      kafka-topics --bootstrap-server old:9092 --create --topic orders --partitions 2
      for partition in 0 1; do seq 5 | kcat -b old:9092 -P -t orders -p $partition; done
      strata import kafka finish --from old:9092 orders --still 0s`);

    await log.admin().addPartitions(topic, 3);
    await using producer = log.producer();
    await using transactional = log.producer({ transactionalId: "payments" });
    const write = (value: string | null) => {
      const record = { key: "k", value, headers: { from: "new" } };
      const records = [0, 1, 2].map((partition) => ({ ...record, partition }));
      return producer.sendBatch({ topic, records });
    };
    const abort = async () => {
      const ended = transactional.transaction(async (tx) => {
        await tx.send({ topic, partition: 1, value: "aborted" });
        throw new Error("on purpose");
      });
      await expect(ended).rejects.toThrow("on purpose");
    };
    await write("after the switch");
    await abort();
    await write(null);
    await log.admin().commitOffsets("billing", [{ topic, partition: 0, offset: 7n }]);

    await shell.run(guide.markEnds);
    await shell.run(
      "kafka-topics --bootstrap-server old:9092 --alter --topic orders --partitions 3",
    );
    await using mirrorMaker = await shell.startMirrorMaker(guide.properties);
    await write("while MirrorMaker starts");
    const read = (brokers: string, partition: number, from = "-o beginning") =>
      shell.run(`kcat -b ${brokers} -C -t orders -p ${partition} ${from} -eZ -f '%T %k %h %s\\n'`);
    await eventually("MirrorMaker copies", async () => (await read("old:9092", 2)) !== "");
    await write("while MirrorMaker runs");
    await abort();
    await eventually("it has caught up", async () =>
      hasCaughtUp(await shell.run(guide.showProgress)),
    );
    await mirrorMaker.stop();
    await shell.run(guide.copyGroup);

    for (const partition of [0, 1, 2]) {
      const records = await read("old:9092", partition);
      expect(records).toContain("after the switch");
      expect(records).toBe(await read("new:9092", partition));
    }
    expect(await read("old:9092", 0, "-o stored -X group.id=billing")).toMatch(
      /^.* while MirrorMaker starts\n.* while MirrorMaker runs\n$/,
    );
  },
);
