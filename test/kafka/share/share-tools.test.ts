// kafka-share-groups, kafka-configs and the console share consumer, against three brokers.
import { execFile } from "node:child_process";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { canRun, isRequired } from "../../kit/skips.ts";
import { ClientProcess } from "../scenarios/client-process.ts";
import { StratalogServer } from "../scenarios/stratalog-server.ts";
import { kafkaJars } from "../../kit/outside/kafka/kafka-jars.ts";

const isPossible = canRun({
  need: "kafka-clients",
  isMet: isRequired("kafka-clients"),
  name: "Kafka's tools for share groups",
  reason: "they need Java 25 and Maven 3.10: STRATALOG_REQUIRE=kafka-clients",
});
const SHARE_GROUPS = "org.apache.kafka.tools.consumer.group.ShareGroupCommand";
const CONSUMER = "org.apache.kafka.tools.consumer.ConsoleShareConsumer";
const CONFIGS = "org.apache.kafka.tools.ConfigCommand";
const LOG_LEVEL = "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn";

let server: StratalogServer;
let jars = "";

function argumentsOf(tool: string, options: string): string[] {
  const machine = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", join(jars, "*")];
  return [
    ...machine,
    LOG_LEVEL,
    tool,
    "--bootstrap-server",
    server.bootstrap,
    ...options.split(" "),
  ];
}

/** What a tool prints, whatever its exit status, with single spaces between its columns. */
function run(tool: string, options: string): Promise<string> {
  return new Promise((resolve) => {
    execFile("java", argumentsOf(tool, options), (_, output, errors) => {
      resolve(`${output}${errors}`.replaceAll(/ +/g, " "));
    });
  });
}

describe.skipIf(!isPossible)("Kafka's tools", () => {
  beforeAll(async () => {
    jars = await kafkaJars(import.meta.dirname);
    server = await StratalogServer.start();
  });

  afterAll(async () => {
    await server[Symbol.asyncDispose]();
  });

  it("set up, show, reset and delete a share group", async () => {
    const admin = server.client.admin();
    const groups = (options: string) => run(SHARE_GROUPS, options);
    await admin.createTopic({ name: "mail", partitions: 1 });
    await using producer = server.client.producer();
    const values = ["a", "b", "c"];
    await producer.sendBatch({ topic: "mail", records: values.map((value) => ({ value })) });
    const settings = "share.auto.offset.reset=earliest,share.record.lock.duration.ms=20000";
    const altered = await run(CONFIGS, `--alter --group senders --add-config ${settings}`);
    expect(altered).toContain("Completed updating");

    const consumerArguments = argumentsOf(CONSUMER, "--topic mail --group senders");
    await using consumer = new ClientProcess(["java", ...consumerArguments]);
    await consumer.until("the records", () => consumer.lines.length >= values.length);
    expect(consumer.lines).toEqual(values);
    expect(await admin.listQueues()).toMatchObject([{ lockMs: 20_000, holdsRecords: false }]);
    expect(await groups("--list --state")).toContain("senders Stable");
    expect(await groups("--describe --group senders --state")).toMatch(/ Stable 1\b/);
    expect(await groups("--describe --group senders --members")).toContain("mail:0");
    expect(await groups("--delete --group senders")).toContain("not EMPTY");
    await consumer.stop();

    expect(await groups("--describe --group senders")).toMatch(/senders mail 0 (\d+ )?3 0\b/);
    await groups("--reset-offsets --group senders --topic mail --to-earliest --execute");
    expect(await groups("--describe --group senders")).toMatch(/senders mail 0 (\d+ )?0 3\b/);
    await groups("--reset-offsets --group later --topic mail --to-latest --execute");
    expect(await admin.describeQueue("later")).toMatchObject({ partitions: [{ startOffset: 3n }] });

    expect(await groups("--delete-offsets --group later --topic mail")).toContain(
      "mail Successful",
    );
    expect(await groups("--delete --group senders")).toContain("was successful");
    expect(await admin.listQueues()).toEqual([]);
  });

  it("show why a share group cannot read a compacted topic", async () => {
    const config = { "cleanup.policy": "compact" };
    await server.client.admin().createTopic({ name: "prices", partitions: 1, config });
    const java = ["java", "-Dorg.slf4j.simpleLogger.logFile=System.out"];
    await using consumer = new ClientProcess(java, ...argumentsOf(CONSUMER, "--topic prices"));
    const error = () => consumer.lines.find((line) => line.includes(" ERROR "));
    await consumer.until("an error", () => error() !== undefined);
    expect(error()).toContain("topic prices is compacted");
  });
});
