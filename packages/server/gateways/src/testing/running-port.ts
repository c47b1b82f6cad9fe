import { brokerId, machineClock, machineTime, machineTimers, silentLogger } from "@stratalog/base";
import { DEADLINES, ManualTime, testRandom } from "@stratalog/base/testing";
import { createServiceClient, type ServiceName, type Contract } from "@stratalog/protocol";
import { type ServiceClient } from "@stratalog/protocol/testing";
import { batchTasks } from "@stratalog/record-batch";
import { createServices, type ServiceMetrics, type Services } from "@stratalog/services";
import { type ServicesOptions } from "@stratalog/services/testing";
import {
  fakeAccessHost,
  fakeBrokerInfo,
  FakeCluster,
  FakeCoordinator,
  FakeDrains,
  FakeScrub,
  FakeRepairs,
  FakeUpgrade,
  noTransactionCoordinator,
} from "@stratalog/services/testing";
import type { ClientPort } from "../client-port.ts";
import type { CallMetrics } from "../grpc/call-environment.ts";
import { CallMemory } from "../sockets/call-memory.ts";
import { createGrpcPort, type GrpcPortOptions } from "../grpc/grpc-port.ts";

const STOP_GRACE_MS = 200;

/** Metrics that tests read. */
export class CountedCalls implements CallMetrics, ServiceMetrics {
  openStreamCount = 0;
  fetchedBytes = 0;

  streamOpened(): void {
    this.openStreamCount++;
  }

  streamClosed(): void {
    this.openStreamCount--;
  }

  fetched(_batchCount: number, bytes: number): void {
    this.fetchedBytes += bytes;
  }

  answered(): void {}
  relayed(): void {}
  watchConnections(): void {}
  appended(): void {}
  appendFailed(): void {}
  fetchedFromFollower(): void {}
  recoded(): void {}
  fetchFailed(): void {}
  watchInflightBytes(): void {}
}

/** A gRPC port on loopback over fakes, with clients. */
export interface RunningPort extends AsyncDisposable {
  readonly cluster: FakeCluster;
  readonly coordinator: FakeCoordinator;
  readonly services: Services;
  readonly listener: ClientPort;
  readonly metrics: CountedCalls;
  readonly port: number;
  client<Name extends ServiceName>(name: Name): ServiceClient<Contract[Name]>;
}

/** A formed cluster with topic "orders" of two partitions led by broker 1, and its services. */
export async function fakeServices(
  options: Partial<Omit<ServicesOptions, "metrics">> = {},
): Promise<{
  readonly cluster: FakeCluster;
  readonly coordinator: FakeCoordinator;
  readonly services: Services;
  readonly metrics: CountedCalls;
}> {
  const cluster = FakeCluster.formed();
  await cluster.addTopic("orders", 2);
  const coordinator = new FakeCoordinator();
  const metrics = new CountedCalls();
  const services = createServices({
    brokerId: brokerId(1),
    clock: machineClock,
    timers: machineTimers,
    random: testRandom,
    metrics,
    replicas: cluster,
    metadata: cluster,
    leaders: cluster,
    health: cluster,
    controller: cluster,
    coordinator,
    accessHost: fakeAccessHost,
    transactionCoordinator: noTransactionCoordinator,
    brokerInfo: fakeBrokerInfo,
    upgrade: new FakeUpgrade(),
    drains: new FakeDrains(),
    scrub: new FakeScrub(),
    erasures: { waitsFor: () => Promise.resolve([]) },
    elections: cluster,
    backups: cluster,
    contents: cluster,
    groupStates: { findGroups: () => Promise.resolve([]) },
    stores: cluster,
    queueActivity: cluster.queueActivity,
    queueLeaders: cluster,
    repairs: new FakeRepairs(cluster),
    topicDefaults: { partitionCount: 1, config: {} },
    produceInflightBytes: 64 * 1024 * 1024,
    recoder: batchTasks,
    ...options,
  });
  return { cluster, coordinator, services, metrics };
}

/** Starts a port over {@link fakeServices}; `options` apply to both. */
export async function startPort(
  options: Partial<Omit<ServicesOptions & GrpcPortOptions, "metrics" | "services">> = {},
): Promise<RunningPort> {
  const { cluster, coordinator, services, metrics } = await fakeServices(options);
  const listener = createGrpcPort({
    name: "client",
    host: "127.0.0.1",
    port: 0,
    clock: machineClock,
    timers: machineTimers,
    steadyTime: machineTime,
    random: testRandom,
    logger: silentLogger,
    callMemory: new CallMemory({
      connectionBytes: 32 * 1024 * 1024,
      totalBytes: 256 * 1024 * 1024,
      stalledMs: DEADLINES.testMs,
    }),
    ...options,
    limits: { handshakeMs: DEADLINES.testMs, ...options.limits },
    metrics,
    services,
  });
  const port = await listener.start();
  listener.setServing(true);
  const clients: { close(): void }[] = [];
  return {
    cluster,
    coordinator,
    services,
    listener,
    metrics,
    port,
    client: (name) => {
      const client = createServiceClient(name, { address: `127.0.0.1:${port}` });
      clients.push(client);
      return client;
    },
    [Symbol.asyncDispose]: async () => {
      for (const client of clients) client.close();
      await listener.stop(STOP_GRACE_MS);
    },
  };
}

/** Like {@link startPort}, but the port's time limits end only when the test advances `time`. */
export async function startManualPort(
  options: Parameters<typeof startPort>[0] = {},
): Promise<RunningPort & { readonly time: ManualTime }> {
  const time = new ManualTime();
  const steadyTime = { clock: time, timers: time.withRealTurns() };
  const port = await startPort({ ...options, steadyTime });
  return {
    ...port,
    time,
    [Symbol.asyncDispose]: async () => {
      const stopped = port[Symbol.asyncDispose]();
      time.advance(STOP_GRACE_MS);
      await stopped;
    },
  };
}
