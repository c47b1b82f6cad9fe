import type { BrokerId } from "@stratalog/base";
import type { OpenController, StoredMetadata } from "@stratalog/controller";
import type { LeaderTable, LocalBroker } from "@stratalog/replicas";
import type { BrokerAccess } from "../access/broker-access.ts";
import type { BrokerConfig } from "../config/broker-config.ts";
import type { Environment } from "../environment.ts";
import type { BrokerMetrics } from "../telemetry/broker-metrics.ts";
import type { Storage } from "./open-storage.ts";
import type { Peers } from "./peers.ts";
import type { StopStep } from "./stop-order.ts";
import type { StopSequence } from "./stop-sequence.ts";

/**
 * The components of a broker that is open but not yet in its cluster. Later steps depend on them.
 */
export interface BrokerDependencies {
  readonly brokerId: BrokerId;
  readonly environment: Environment;
  readonly config: BrokerConfig;
  readonly storage: Storage;
  readonly storedMetadata: StoredMetadata;
  readonly peers: Peers;
  readonly access: BrokerAccess;
  readonly leaders: LeaderTable;
  readonly metrics: BrokerMetrics;
  readonly stops: StopSequence<StopStep>;
}

/** The components of a broker that has entered its cluster. */
export interface JoinedDependencies extends BrokerDependencies {
  readonly controller: OpenController;
}

/** What the package of the replicas needs from its broker. */
export function localBrokerOf(deps: JoinedDependencies): LocalBroker {
  const { brokerId, environment, storage, peers, leaders, controller } = deps;
  return {
    brokerId,
    view: controller.node.view,
    controller,
    logs: storage.logs,
    leaders,
    calls: peers.hub.calls,
    gossip: peers.hub.gossip,
    isUp: (broker) => peers.isUp(broker),
    steadyTime: environment.steadyTime,
  };
}
