// Kafka's console and verifiable producers and consumers, against three brokers.
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { canRun, isRequired } from "../../kit/skips.ts";
import { ClientProcess } from "../scenarios/client-process.ts";
import { GroupWork } from "../scenarios/group-work.ts";
import { StratalogServer } from "../scenarios/stratalog-server.ts";
import { kafkaJars } from "../../kit/outside/kafka/kafka-jars.ts";

const isPossible = canRun({
  need: "kafka-clients",
  isMet: isRequired("kafka-clients"),
  name: "Kafka's console and verifiable tools",
  reason: "they need Java 25 and Maven 3.10: STRATALOG_REQUIRE=kafka-clients",
});
const CONSUMER = "consumer.ConsoleConsumer";
const COOPERATIVE = "org.apache.kafka.clients.consumer.CooperativeStickyAssignor";
const LOAD_COUNT = 20_000;

let server: StratalogServer;
let jars = "";

function start(tool: string, topic: string, options: string): ClientProcess {
  const java = ["java", "-XX:TieredStopAtLevel=1", "-cp", join(jars, "*")];
  const args = `--bootstrap-server ${server.bootstrap} --topic ${topic} ${options}`.split(" ");
  return new ClientProcess([...java, `org.apache.kafka.tools.${tool}`], ...args);
}

/** The records in one kind of the events that a verifiable tool prints. */
function recordsOf({ lines }: ClientProcess, event: string): readonly string[] {
  return lines
    .filter((line) => line.includes(`"name":"${event}"`))
    .map((line) => {
      const { partition, offset, value } = JSON.parse(line) as Record<string, string | number>;
      return `${partition}/${offset}: ${value}`;
    });
}

describe.skipIf(!isPossible)("Kafka's tools for records", () => {
  beforeAll(async () => {
    jars = await kafkaJars();
    server = await StratalogServer.start();
  });

  afterAll(async () => {
    await server[Symbol.asyncDispose]();
  });

  it("the console consumer prints what the console producer read, in every codec", async () => {
    await server.client.admin().createTopic({ name: "typed", partitions: 1 });
    const codecs = ["none", "gzip", "snappy", "lz4", "zstd"];
    for (const codec of codecs) {
      const producer = start("ConsoleProducer", "typed", `--compression-codec ${codec}`);
      producer.write([codec]);
      await producer.finish();
    }
    const consumer = start(CONSUMER, "typed", `--from-beginning --max-messages ${codecs.length}`);
    await consumer.finish();
    expect(consumer.lines).toEqual(codecs);
  });

  it.each([
    ["cooperative", () => `partition.assignment.strategy=${COOPERATIVE}`],
    ["static", (name: string) => `group.instance.id=${name}`],
    ["server-assigned", () => "group.protocol=consumer"],
  ])("%s members read each record once while one of them restarts", async (name, settingOf) => {
    await server.client.admin().createTopic({ name, partitions: 6 });
    const work = new GroupWork(server, name, name);
    const member = (id: string): ClientProcess => {
      return start(
        CONSUMER,
        name,
        `--group ${name} --from-beginning --command-property ${settingOf(id)}`,
      );
    };
    await using first = member("a");
    await using second = member("b");
    await work.settled(2);
    await work.add();
    await work.settled(2);
    await second.stop();
    await using third = member("b");
    await work.add();
    await work.settled(2);
    const seen = [first, second, third].flatMap(({ lines }) => lines.map(Number));
    expect(seen.toSorted((a, b) => a - b)).toEqual(work.numbers());
  });

  it("the verifiable consumer gets what the verifiable producer stored while a leader was killed", async () => {
    await server.client.admin().createTopic({ name: "verified", partitions: 6 });
    await using consumer = start(
      "VerifiableConsumer",
      "verified",
      "--group-id verifiers --verbose",
    );
    const load = `--max-messages ${LOAD_COUNT} --throughput 2000 --repeating-keys 20`;
    await using producer = start("VerifiableProducer", "verified", load);
    await producer.until("the first records", () => producer.lines.length > 1_000);
    const restart = await server.killLeader("verified");
    await restart();
    await producer.finish();
    // This producer has no retries, so the records in flight at the kill fail.
    const stored = recordsOf(producer, "producer_send_success");
    expect(stored.length).toBeGreaterThan(1_000);
    await consumer.until("every stored record", () => {
      const seen = new Set(recordsOf(consumer, "record_data"));
      return stored.every((record) => seen.has(record));
    });
    const seen = recordsOf(consumer, "record_data");
    expect(new Set(seen).size).toBe(seen.length);
  });
});
