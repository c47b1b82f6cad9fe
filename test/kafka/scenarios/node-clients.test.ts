import { afterAll, beforeAll } from "vitest";
import { canRun, isRequired } from "../../kit/skips.ts";
import { describeClient } from "./client-scenario.ts";
import { KAFKAJS, NODE_CLIENTS } from "./clients.ts";
import type { KafkaServer } from "./kafka-server.ts";
import { StratalogServer } from "./stratalog-server.ts";

// Kafka's clients for Node, unmodified, against Stratalog.

/**
 * Leaders change only when a test kills one. A consumer of @platformatic/kafka looks its
 * coordinator up once, and after NOT_COORDINATOR it sends no heartbeat again. It would miss every
 * later rebalance if the broker that an earlier test killed got its leaderships back, or if a pause
 * of the machine caused an election.
 */
const STEADY_LEADERS = {
  "auto.leader.rebalance.enable": "false",
  "raft.election.ms": 5_000,
};

const runsAll = canRun({
  need: "slow",
  isMet: isRequired("slow") || isRequired("kafka-clients"),
  name: "the scenarios of @platformatic/kafka",
  reason: "they take a minute: STRATALOG_REQUIRE=slow runs them",
});

let server: KafkaServer;

beforeAll(async () => {
  server = await StratalogServer.start(STEADY_LEADERS);
});

afterAll(async () => {
  await server[Symbol.asyncDispose]();
});

for (const client of runsAll ? NODE_CLIENTS : [KAFKAJS]) describeClient(client, () => server);
