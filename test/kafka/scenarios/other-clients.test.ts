import { afterAll, beforeAll, describe } from "vitest";
import { canRun, isRequired } from "../../kit/skips.ts";
import { describeClient } from "./client-scenario.ts";
import { goClients, javaClients, pythonClients, rustClient } from "./clients.ts";
import {
  builtGoClients,
  builtJavaClients,
  builtRustClient,
  pythonWithClients,
} from "../../kit/outside/kafka/installed-clients.ts";
import type { KafkaServer } from "./kafka-server.ts";
import { StratalogServer } from "./stratalog-server.ts";

// Kafka's clients for other languages, unmodified, against Stratalog.

const isPossible = canRun({
  need: "kafka-clients",
  isMet: isRequired("kafka-clients"),
  name: "Kafka's clients for Python, Go, Java and Rust",
  reason:
    "they need Python 3.15, Go 1.27, Java 25, Maven 3.10 and Rust 1.100: STRATALOG_REQUIRE=kafka-clients",
});
/** The newest client, and the last one of Kafka 3, which sends older versions of the requests. */
const JAVA_VERSIONS = ["4.4.0", "3.9.2"];
const clients = isPossible
  ? [
      ...pythonClients(await pythonWithClients()),
      ...goClients(await builtGoClients()),
      ...javaClients(await builtJavaClients(JAVA_VERSIONS)),
      rustClient(await builtRustClient()),
    ]
  : [];

let server: KafkaServer;

beforeAll(async () => {
  if (isPossible) server = await StratalogServer.start();
});

afterAll(async () => {
  await server?.[Symbol.asyncDispose]();
});

describe.skipIf(!isPossible)("with Stratalog", () => {
  for (const client of clients) describeClient(client, () => server);
});
