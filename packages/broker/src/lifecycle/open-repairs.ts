import { type BrokerId, CONTROLLER_GROUP } from "@stratalog/base";
import type { Repairs } from "@stratalog/services";
import { REPAIR_REPORT } from "../repair/broker-report.ts";
import { MemberChanges } from "../repair/member-changes.ts";
import { OldFiles } from "../repair/old-files.ts";
import { REPAIR_REQUEST, repairsAtController } from "../repair/repair-requests.ts";
import { Repairer } from "../repair/repairer.ts";
import { missingReplicaCount, repairsView } from "../repair/repairs-view.ts";
import type { ReplicaRegistry } from "../replicas/replica-registry.ts";
import type { JoinedParts } from "./broker-parts.ts";
import { ownReport, roomBytes } from "./own-report.ts";

/**
 * Starts this broker's share in repairing and moving replicas. The broker reports its health to the
 * controller, changes the members of the Raft groups that it leads, and deletes the files of
 * replicas that have moved away. While it is the controller, it also plans the repairs.
 */
export function openRepairs(
  parts: JoinedParts,
  replicas: ReplicaRegistry,
  maintenanceLeftMs: (broker: BrokerId) => number,
): Repairs {
  const { environment, config, peers, leaders, stops, controller } = parts;
  const { view, client } = controller.node;
  const { calls, gossip } = peers.hub;
  const logger = environment.logger.child({ part: "repair" });
  const shared = { view, client, calls, logger, ...environment.steadyTime };
  const members = new MemberChanges({
    ...shared,
    channel: gossip,
    raftGroupOf: (group) =>
      group === CONTROLLER_GROUP ? controller.group : replicas.runningReplica(group)?.group,
  });
  const repairer = new Repairer({
    ...shared,
    config: config.repair,
    rules: {
      lostAfterMs: config.repair.afterMs < 0 ? Number.POSITIVE_INFINITY : config.repair.afterMs,
      steadyAfterMs: config.leaderRebalance.delayMs,
      maintenanceLeftMs,
    },
    controllerTerm: () =>
      controller.group?.isLeaderReady === true ? controller.group.term : undefined,
  });
  stops.add("repairs", () => {
    members.stop();
    repairer.stop();
  });
  const oldFiles = new OldFiles({
    ...shared,
    brokerId: parts.brokerId,
    isCurrent: () => parts.storedMetadata.isCurrent,
    wasLed: (group) => leaders.leaderOf(group) !== undefined,
    logs: parts.storage.logs,
    keepMs: config.repair.keepFilesMs,
    needsRoom: () => roomBytes(parts) === 0,
    wallClock: environment.clock,
  });
  stops.add("old files", () => oldFiles.stop());
  REPAIR_REPORT.serve(calls, ({ withSizes }) => ({
    ...ownReport(parts, replicas, withSizes),
    steps: members.steps,
  }));
  REPAIR_REQUEST.serve(calls, (request) => repairer.handle(request));
  addRepairGauges(parts, repairer);
  return repairsAtController({ ...shared, leaders });
}

function addRepairGauges({ metrics }: JoinedParts, repairer: Repairer): void {
  metrics.addGauge({
    name: "replicas_missing",
    help: "Replicas that are away, damaged or still to be made. Only the controller counts them.",
    read: () => (repairer.facts === undefined ? 0 : missingReplicaCount(repairer.facts)),
  });
  metrics.addGauge({
    name: "repair_bytes_left",
    help: "Bytes that all repairs and moves have yet to copy. Only the controller counts them.",
    read: () => (repairer.facts === undefined ? 0 : repairsView(repairer.facts).bytesLeft),
  });
  metrics.addLabelledGauge({
    name: "repairs",
    help: "Changes of replicas that are moving, waiting or blocked. Only the controller counts them.",
    labels: ["state"],
    read: () => {
      const { facts } = repairer;
      const counts =
        facts === undefined ? { moving: 0, waiting: 0, blocked: 0 } : repairsView(facts).counts;
      return Object.entries(counts).map(([state, value]) => ({ labels: { state }, value }));
    },
  });
}
