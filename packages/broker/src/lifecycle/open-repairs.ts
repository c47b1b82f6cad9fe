import type { BrokerId } from "@stratalog/base";
import {
  type ReplicaRegistry,
  type RunningRepairs,
  startRepairs,
  type UnfinishedErasures,
} from "@stratalog/replicas";
import type { Repairs } from "@stratalog/services";
import { oncePerScrape } from "../telemetry/broker-metrics.ts";
import { type JoinedDependencies, localBrokerOf } from "./broker-dependencies.ts";

/** Starts this broker's share in repairing and moving replicas, with its metrics. */
export function openRepairs(
  deps: JoinedDependencies,
  replicas: ReplicaRegistry,
  maintenanceLeftMs: (broker: BrokerId) => number,
  unfinished: UnfinishedErasures,
): Repairs {
  const { environment, config, storage, storedMetadata, stops, controller } = deps;
  const repairs = startRepairs(localBrokerOf(deps), {
    replicas,
    client: controller.node.client,
    config: config.repair,
    steadyAfterMs: config.leaderRebalance.delayMs,
    maintenanceLeftMs,
    isCurrent: () => storedMetadata.isCurrent,
    fileSystem: environment.fileSystem,
    directory: config.dataDir,
    freeBytes: () => storage.freeSpace.bytes,
    reserveBytes: config.storage.diskReserveBytes,
    unfinished,
    wallClock: environment.clock,
    logger: environment.logger.child({ part: "repair" }),
  });
  stops.add("repairs", () => repairs.stopChanges());
  stops.add("old files", () => repairs.stopDeleting());
  addRepairGauges(deps, repairs);
  return repairs.requests;
}

function addRepairGauges({ metrics }: JoinedDependencies, repairs: RunningRepairs): void {
  const view = oncePerScrape(() => repairs.describe());
  metrics.addGauge({
    name: "replicas_missing",
    help:
      "Replicas that are unreachable, damaged or not created yet. Only the controller reports " +
      "this.",
    read: () => repairs.missingCount(),
  });
  metrics.addGauge({
    name: "repair_bytes_left",
    help: "Bytes that all repairs and moves still have to copy. Only the controller reports this.",
    read: () => view()?.bytesLeft ?? 0,
  });
  metrics.addLabelledGauge({
    name: "repairs",
    help: "Replica changes that are moving, waiting or blocked. Only the controller reports this.",
    labels: ["state"],
    read: () => {
      const counts = view()?.counts ?? { moving: 0, waiting: 0, blocked: 0 };
      return Object.entries(counts).map(([state, value]) => ({ labels: { state }, value }));
    },
  });
}
