// Kafka's own tools print with Stratalog what they print with Apache Kafka.
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it } from "vitest";
import { freePorts } from "../../kit/clusters/free-ports.ts";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { canRun, isRequired } from "../../kit/skips.ts";
import { KAFKAJS } from "../scenarios/clients.ts";
import { TransactingClient } from "../scenarios/transacting-client.ts";
import { ApacheKafka } from "../../kit/outside/kafka/apache-kafka.ts";
import { comparable } from "./comparable.ts";
import { kafkaJars } from "../../kit/outside/kafka/kafka-jars.ts";
import { ToolRunner } from "./tool-runner.ts";
import { TOOL_STEPS, type ToolStep, TRANSACTION_STEPS, wordsOf } from "./tool-steps.ts";

const isPossible = canRun({
  need: "kafka-clients",
  isMet: isRequired("kafka-clients"),
  name: "Kafka's command line tools",
  reason: "they need Java 25 and Maven 3.10: STRATALOG_REQUIRE=kafka-clients",
});
const FIRST_KEPT_OFFSET = 7;

it.skipIf(!isPossible)("Kafka's tools print what they print with Apache Kafka", async () => {
  const jars = await kafkaJars();
  await using kafka = await ApacheKafka.start(jars);
  const [port = 0] = await freePorts(1);
  const settings = { "listeners.kafka.port": port };
  await using _cluster = await ProcessCluster.start({ brokers: 1, settings });
  const bootstrap = `127.0.0.1:${port}`;
  const directory = await mkdtemp(join(tmpdir(), "kafka-tools-"));
  const offsets = join(directory, "offsets.json");
  const partitions = [{ topic: "one", partition: 0, offset: FIRST_KEPT_OFFSET }];
  await writeFile(offsets, JSON.stringify({ version: 1, partitions }));
  const moves = join(directory, "moves.json");
  const placed = [{ topic: "one", partition: 0, replicas: [1] }];
  await writeFile(moves, JSON.stringify({ version: 1, partitions: placed }));
  using runner = new ToolRunner(jars);

  const unexpected: string[] = [];
  const compare = async (steps: readonly ToolStep[]): Promise<void> => {
    for (const { command, difference, until } of steps) {
      const [tool, ...args] = wordsOf(
        command.replace("{offsets}", offsets).replace("{moves}", moves),
      );
      for (const address of until === undefined ? [] : [kafka.bootstrap, bootstrap]) {
        await expect
          .poll(async () => (await runner.run(tool, address, args)).output)
          .toContain(until);
      }
      const theirs = comparable(await runner.run(tool, kafka.bootstrap, args));
      const ours = comparable(await runner.run(tool, bootstrap, args));
      if ((theirs === ours) === (difference === undefined)) continue;
      unexpected.push(`$ ${command}\n--- Apache Kafka\n${theirs}\n--- Stratalog\n${ours}`);
    }
  };
  await compare([...TOOL_STEPS, { command: "kafka-topics --create --topic paid --partitions 1" }]);
  const reassign = ["--reassignment-json-file", moves, "--execute"];
  const { output } = await runner.run("kafka-reassign-partitions", bootstrap, reassign);
  // The printed plan for a rollback names the broker's data directory.
  await writeFile(moves, /^\{.*"log_dirs".*$/m.exec(output)?.[0] ?? "");
  const rollback = await runner.run("kafka-reassign-partitions", bootstrap, reassign);
  expect(rollback.status, rollback.output).toBe(0);
  await using theirWriter = new TransactingClient(KAFKAJS, kafka.bootstrap, "paid");
  await using ourWriter = new TransactingClient(KAFKAJS, bootstrap, "paid");
  for (const writer of [theirWriter, ourWriter])
    await writer.do("begin", "send a", "commit", "begin", "send b");
  const producers = ["describe-producers", "--topic", "paid", "--partition", "0"];
  // Epoch, coordinator's epoch, last sequence, time, and the first offset of the open transaction.
  expect((await runner.run("kafka-transactions", bootstrap, producers)).output).toMatch(
    /\n\d+\s+0\s+-1\s+1\s+\d{13}\s+1\s/,
  );
  await compare(TRANSACTION_STEPS);
  await expect(ourWriter.do("commit")).rejects.toThrow("epoch");
  await rm(directory, { recursive: true });
  expect(unexpected.join("\n\n")).toBe("");
});
