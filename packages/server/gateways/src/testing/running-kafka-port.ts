import { type LogFields, type Logger, machineTime, silentLogger, type Time } from "@stratalog/base";
import { DEADLINES, testRandom } from "@stratalog/base/testing";
import type { Services, TokenIssuer, TransactionCoordinator } from "@stratalog/services";
import {
  fakeAccessHost,
  type FakeCluster,
  type FakeCoordinator,
} from "@stratalog/services/testing";
import { KafkaPort, type KafkaPortOptions } from "../kafka/kafka-port.ts";
import { CallMemory } from "../sockets/call-memory.ts";
import { fakeServices } from "./running-port.ts";
import { WireClient } from "./wire-client.ts";

/** A port for Kafka's clients on loopback, over fakes, and what it logs as warnings. */
export interface RunningKafkaPort extends AsyncDisposable {
  readonly cluster: FakeCluster;
  readonly coordinator: FakeCoordinator;
  readonly services: Services;
  readonly port: KafkaPort;
  readonly number: number;
  readonly warnings: readonly LogFields[];
  connect(): Promise<WireClient>;
}

/** Starts a port whose listener has the name that the brokers of `FakeCluster` have addresses for. */
export async function startKafkaPort(
  options: Partial<KafkaPortOptions["limits"]> &
    Pick<Partial<KafkaPortOptions>, "autoCreateTopics" | "redirectsKafkajs" | "callMemory"> & {
      /** The time of quotas, tokens and connections. */
      readonly time?: Time;
      readonly issuer?: TokenIssuer;
      readonly transactionCoordinator?: TransactionCoordinator;
    } = {},
): Promise<RunningKafkaPort> {
  const { time = machineTime, issuer, transactionCoordinator } = options;
  const accessHost = { ...fakeAccessHost, time, issuer };
  const { cluster, coordinator, services } = await fakeServices({
    accessHost,
    ...(transactionCoordinator && { transactionCoordinator }),
  });
  const warnings: LogFields[] = [];
  const logger: Logger = {
    ...silentLogger,
    warn: (fields) => warnings.push(fields),
    error: (fields) => warnings.push(fields),
    child: () => logger,
  };
  const clients: WireClient[] = [];
  const port = new KafkaPort({
    ...machineTime,
    name: "client",
    host: "127.0.0.1",
    port: 0,
    steadyTime: time,
    random: testRandom,
    services,
    logger,
    metrics: { kafkaAnswered: () => {}, watchConnections: () => {} },
    callMemory:
      options.callMemory ??
      new CallMemory({
        connectionBytes: 32 * 1024 * 1024,
        totalBytes: 256 * 1024 * 1024,
        stalledMs: DEADLINES.testMs,
      }),
    limits: {
      connections: 100,
      connectionsPerAddress: 100,
      handshakeMs: 3_600_000,
      ageMs: 0,
      idleMs: 3_600_000,
      keepaliveMs: 20_000,
      messageBytes: 1024 * 1024,
      ...options,
    },
    requestTimeoutMs: DEADLINES.testMs,
    autoCreateTopics: options.autoCreateTopics ?? false,
    redirectsKafkajs: options.redirectsKafkajs ?? false,
  });
  const number = await port.start();
  return {
    cluster,
    coordinator,
    services,
    port,
    number,
    warnings,
    connect: async () => {
      const client = await WireClient.connect(number);
      clients.push(client);
      return client;
    },
    [Symbol.asyncDispose]: async () => {
      for (const client of clients) client[Symbol.dispose]();
      await port.stop(200);
    },
  };
}
