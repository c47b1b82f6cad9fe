// The examples for Kafka's clients in docs/guides/kafka-clients.md, run as they stand.
import { execFile, type ExecFileOptions } from "node:child_process";
import { readFileSync } from "node:fs";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect, it } from "vitest";
import { blocksOf } from "../../kit/repository/told-commands.ts";
import { canRun, isRequired, repositoryRoot } from "../../kit/skips.ts";
import { kafkaJars } from "../../kit/outside/kafka/kafka-jars.ts";
import { pythonWithClients } from "../../kit/outside/kafka/installed-clients.ts";
import { StratalogServer } from "./stratalog-server.ts";

const isPossible = canRun({
  need: "kafka-clients",
  isMet: isRequired("kafka-clients"),
  name: "the examples for Kafka's clients in docs/guides/kafka-clients.md",
  reason: "they need Python 3.15, Java 25, Maven 3.10 and kcat: STRATALOG_REQUIRE=kafka-clients",
});
const [, section = ""] = readFileSync(
  join(repositoryRoot, "docs/guides/kafka-clients.md"),
  "utf8",
).split("\n## Connect a client\n");
const run = promisify(execFile);

let server: StratalogServer;

beforeAll(async () => {
  if (!isPossible) return;
  server = await StratalogServer.start();
  await server.client.admin().createTopic({ name: "payments", partitions: 3 });
});

afterAll(async () => {
  await server?.[Symbol.asyncDispose]();
});

/** The example in a language, for the test's brokers. */
function example(language: string): string {
  const block = blocksOf(section).find((each) => each.language === language);
  expect(block?.code).toContain("localhost:9092");
  const [address = ""] = server.bootstrap.split(",");
  return block?.code.replaceAll("localhost:9092", address) ?? "";
}

async function storedKeys(): Promise<readonly (string | null)[]> {
  return (await server.read("payments")).map(({ key }) => key);
}

it.skipIf(!isPossible)("kafkajs", async () => {
  const program = `import { Kafka } from "kafkajs";\n${example("js")}`;
  const options: ExecFileOptions = { cwd: join(repositoryRoot, "test") };
  await run(process.execPath, ["--input-type=module", "--eval", program], options);
  expect(await storedKeys()).toContain("p-2");
});

it.skipIf(!isPossible)("confluent-kafka", async () => {
  const program = [
    "from confluent_kafka import Consumer, Producer",
    example("python"),
    "print(len(consumer.consume(1, timeout=30)))",
    "consumer.close()",
  ].join("\n");
  const { stdout } = await run(await pythonWithClients(), ["-c", program]);
  expect(await storedKeys()).toContain("p-3");
  expect(stdout).toBe("1\n");
});

it.skipIf(!isPossible)("the Java client", async () => {
  const program = `
    import java.util.Map;
    import org.apache.kafka.clients.producer.*;
    import org.apache.kafka.common.serialization.StringSerializer;
    class Example {
      public static void main(String[] arguments) {
        ${example("java")}
      }
    }`;
  const directory = await mkdtemp(join(tmpdir(), "stratalog-readme-"));
  const source = join(directory, "Example.java");
  await writeFile(source, program);
  await run("java", ["-cp", join(await kafkaJars(), "*"), source]);
  await rm(directory, { recursive: true });
  expect(await storedKeys()).toContain("p-4");
});

it.skipIf(!isPossible)("kcat", async () => {
  const { stdout } = await run("sh", ["-e", "-c", example("console")]);
  expect(await storedKeys()).toContain("p-5");
  expect(stdout.trim().split("\n").length).toBeGreaterThanOrEqual((await storedKeys()).length);
});
