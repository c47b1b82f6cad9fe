import { agreedWallMs, CONTROLLER_GROUP } from "@stratalog/base";
import {
  ControllerGroup,
  ControllerNode,
  controllerVoters,
  type FormedCluster,
  startUpgrade,
} from "@stratalog/controller";
import type { ClusterUpgrade } from "@stratalog/services";
import type { BrokerDependencies } from "./broker-dependencies.ts";

/** Creates the controller on this broker. Its replica opens in `start`. */
export function createController(
  deps: BrokerDependencies,
  cluster: FormedCluster,
): ControllerGroup {
  const { brokerId, environment, storage, storedMetadata, peers, leaders, stops } = deps;
  const controller = new ControllerGroup({
    brokerId,
    node: createNode(deps, cluster),
    cluster,
    storedMetadata,
    logs: storage.logs,
    host: peers.raftHost,
    timers: environment.steadyTime.timers,
    logger: environment.logger,
    onLeader: (leader) => leaders.learn(CONTROLLER_GROUP, leader),
    onFatal: (error) => environment.onFatal("the controller's replica stopped", error),
  });
  stops.add("controller changes", () => controller.stopChanges());
  stops.add("controller", () => controller.stop());
  return controller;
}

/** Starts this broker's share in raising the cluster's feature level. */
export async function openUpgrade(
  deps: BrokerDependencies,
  node: ControllerNode,
): Promise<ClusterUpgrade> {
  const { environment, storage, peers, stops } = deps;
  const { upgrade, stop } = await startUpgrade({
    node,
    store: storage.directory.keyValue,
    calls: peers.hub.calls,
    claims: () => peers.claims,
    clock: environment.clock,
    timers: environment.steadyTime.timers,
    logger: environment.logger.child({ part: "upgrade" }),
  });
  stops.add("upgrade", stop);
  return upgrade;
}

function createNode(deps: BrokerDependencies, cluster: FormedCluster): ControllerNode {
  const { brokerId, environment, config, storage, storedMetadata, peers } = deps;
  const { clusterId, founders, featureLevel } = cluster;
  const file = deps.access.adminFile;
  const administrator = file && { name: file.name, verifiers: file.verifiers, mode: file.mode };
  return new ControllerNode({
    brokerId,
    formation: {
      clusterId,
      voters: founders,
      featureLevel,
      ...(administrator && { administrator }),
    },
    migration: {
      level: environment.featureLevels.min,
      nowMs: () => Math.floor(agreedWallMs(environment.clock)),
    },
    voters: () => controllerVoters(storedMetadata.image, founders),
    peers: () => [...peers.hub.peersUp().keys()],
    store: storage.directory.keyValue,
    calls: peers.hub.calls,
    ...environment.steadyTime,
    topicTimeMs: () => agreedWallMs(environment.clock),
    random: environment.random,
    logger: environment.logger.child({ part: "controller" }),
    liveness: config.liveness,
    featureLevels: environment.featureLevels,
    // The directory records the highest feature level in use, so that an older release refuses it.
    levelMark: storage.directory,
    onFatal: (error) => environment.onFatal("the controller's state cannot be trusted", error),
  });
}
