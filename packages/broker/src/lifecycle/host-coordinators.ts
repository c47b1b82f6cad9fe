import { type BrokerCoordinators, brokerCoordinators } from "@stratalog/coordinators";
import type { ReplicaRegistry } from "@stratalog/replicas";
import type { ReplicaCensus } from "../telemetry/replica-census.ts";
import { addTransactionMetrics } from "../telemetry/transaction-metrics.ts";
import type { JoinedDependencies } from "./broker-dependencies.ts";

/** Creates a host for each kind of coordinator, from the broker's components and settings. */
export function hostCoordinators(
  deps: JoinedDependencies,
  replicas: () => ReplicaRegistry,
  census: () => ReplicaCensus,
): BrokerCoordinators {
  const { brokerId, environment, config, storage, peers, leaders, controller } = deps;
  const { clock, timers, random, logger } = environment;
  const { view, client } = controller.node;
  const { replicationFactor } = config.topicDefaults;
  const context = {
    brokerId,
    client,
    leaders,
    view,
    isCurrent: () => view.image.brokers.get(brokerId)?.incarnation === peers.incarnation,
    store: storage.directory.keyValue,
    clock,
    timers,
    random,
    logger,
    replicationFactor: replicationFactor === "auto" ? undefined : replicationFactor,
    requestTimeoutMs: config.limits.requestTimeoutMs,
    onFatal: (what: string, error: Error) => environment.onFatal(what, error),
  };
  const { partitions: partitionCount, heartbeatIntervalMs: pingIntervalMs } = config.groups;
  const groups = { ...config.groups, partitionCount, pingIntervalMs };
  const transactions = { partitionCount, limits: { timeoutMsMax: config.transactionTimeoutMsMax } };
  const coordinators = brokerCoordinators(
    context,
    { groups, transactions },
    {
      calls: peers.hub.calls,
      leaders,
      timers: environment.steadyTime.timers,
      replicaOf: (group) => replicas().runningReplica(group)?.replica,
    },
  );
  addTransactionMetrics(deps.metrics, {
    clock,
    active: () => coordinators.transactions.active(),
    decidedCounts: coordinators.decidedCounts,
    partitions: () => census().partitions,
    byTopic: () => census().byTopic,
  });
  return coordinators;
}
