import {
  type BrokerId,
  type Clock,
  CONTROLLER_GROUP,
  type GroupNumber,
  type Logger,
} from "@stratalog/base";
import type { FileSystem } from "@stratalog/log-store";
import type { Controller, Repairs, RepairsView } from "@stratalog/services";
import type { UnfinishedErasures } from "../erasure/unfinished-erasures.ts";
import type { ReplicaRegistry } from "../hosting/replica-registry.ts";
import type { LocalBroker } from "../local-broker.ts";
import { REPAIR_REPORT } from "./broker-report.ts";
import { DeletedTopicWatch } from "./deleted-topic-watch.ts";
import { MemberChanges } from "./member-changes.ts";
import { OldFiles } from "./old-files.ts";
import { OwnDisk, reportable } from "./own-disk.ts";
import { ownReport } from "./own-report.ts";
import type { RepairConfig } from "./repair-config.ts";
import { REPAIR_REQUEST, repairsAtController } from "./repair-requests.ts";
import { Repairer } from "./repairer.ts";
import { missingReplicaCount, repairsView } from "./repairs-view.ts";

export interface RepairOptions {
  readonly replicas: ReplicaRegistry;
  readonly client: Controller;
  readonly config: RepairConfig;
  /** How long a broker must answer before it takes part in balancing. */
  readonly steadyAfterMs: number;
  /** How long a broker's announced maintenance still lasts. */
  readonly maintenanceLeftMs: (broker: BrokerId) => number;
  /** Whether the stored metadata has everything committed before this broker started. */
  readonly isCurrent: () => boolean;
  readonly fileSystem: FileSystem;
  /** The log store's directory. */
  readonly directory: string;
  /** Free bytes of the data directory's disk. */
  readonly freeBytes: () => number;
  /** Free bytes below which producers are refused. */
  readonly reserveBytes: number;
  readonly unfinished: UnfinishedErasures;
  /** Measures the age of files that were set aside, and of deletions. */
  readonly wallClock: Clock;
  readonly logger: Logger;
}

/** A broker's running share in repairs. */
export interface RunningRepairs {
  /** Carries the requests of operators to the controller. */
  readonly requests: Repairs;
  /** Replicas that are away, damaged or still to be made; 0 unless this broker is the controller. */
  missingCount(): number;
  /** Undefined unless this broker is the controller. */
  describe(): RepairsView | undefined;
  /** Plans nothing more, and changes no more members. */
  stopChanges(): void;
  /** Deletes no more files that were set aside. */
  stopDeleting(): Promise<void>;
}

/**
 * Starts this broker's share in repairing and moving replicas. The broker reports its health to the
 * controller, changes the members of the Raft groups that it leads, and deletes the files of
 * replicas that have moved away and purges deleted topics. While it is the controller, it also
 * plans the repairs.
 */
export function startRepairs(local: LocalBroker, options: RepairOptions): RunningRepairs {
  const { view, calls, leaders, controller } = local;
  const { replicas, client, config, steadyAfterMs, maintenanceLeftMs, logger } = options;
  const shared = { view, client, calls, logger, ...local.steadyTime };
  const members = new MemberChanges({
    ...shared,
    channel: local.gossip,
    isPreparing: (group) => replicas.runningReplica(group)?.replica.keys?.isCatchingUp === true,
    raftGroupOf: (group) =>
      group === CONTROLLER_GROUP ? controller.group : replicas.runningReplica(group)?.group,
  });
  const lostAfterMs = config.afterMs < 0 ? Number.POSITIVE_INFINITY : config.afterMs;
  const repairer = new Repairer({
    ...shared,
    config,
    rules: { lostAfterMs, steadyAfterMs, maintenanceLeftMs },
    controllerTerm: () =>
      controller.group?.isLeaderReady === true ? controller.group.term : undefined,
  });
  const ownDisk = new OwnDisk({ ...options, ...shared, logs: local.logs });
  const oldFiles = new OldFiles({
    ...shared,
    brokerId: local.brokerId,
    isCurrent: options.isCurrent,
    wasLeader: (group) => leaders.leaderOf(group) !== undefined,
    logs: local.logs,
    keepMs: config.keepFilesMs,
    needsRoom: () => roomBytes(options) === 0 || ownDisk.isFilling,
    wallClock: options.wallClock,
  });
  const deletedTopics = watchDeletedTopics(local, options);
  REPAIR_REPORT.serve(calls, ({ withSizes }) => {
    const report = {
      roomBytes: roomBytes(options, deletedTopics.heldBytes),
      ...ownReport(local, replicas, withSizes),
      steps: members.steps,
    };
    const disk = ownDisk.report();
    if (disk === undefined) return report;
    const sizes = report.sizes.map((size) => ({
      ...size,
      peakBytes: ownDisk.peakBytes.of(size.group),
    }));
    return { ...report, disk, sizes };
  });
  REPAIR_REQUEST.serve(calls, async (request) => {
    // A deposed controller would find nothing to cancel in a move that its successor has begun.
    if (request.type !== "describe") await controller.group?.confirmLeadership();
    return await repairer.handle(request);
  });
  return {
    requests: repairsAtController({ ...shared, leaders }),
    missingCount: () => (repairer.info === undefined ? 0 : missingReplicaCount(repairer.info)),
    describe: () => (repairer.info === undefined ? undefined : repairsView(repairer.info)),
    stopChanges: () => {
      members.stop();
      repairer.stop();
      deletedTopics.stop();
    },
    stopDeleting: () => oldFiles.stop(),
  };
}

function watchDeletedTopics(local: LocalBroker, options: RepairOptions): DeletedTopicWatch {
  const { view, logs, controller, steadyTime } = local;
  const storedBytes = (group: GroupNumber): number => logs.group(group)?.storedBytes ?? 0;
  return new DeletedTopicWatch({
    ...options,
    ...steadyTime,
    view,
    isController: () => controller.group?.isLeaderReady === true,
    storedBytes,
    // `freeBytes` is too old for this, because producers can use up a reserve within seconds.
    measureDisk: async () => {
      const { totalBytes, freeBytes } = await options.fileSystem.space(options.directory);
      return {
        freeBytes: reportable(freeBytes),
        reserveBytes: Math.min(options.reserveBytes, totalBytes / 2),
        logBytes: logs.groups().reduce((sum, { group }) => sum + storedBytes(group), 0),
      };
    },
  });
}

/**
 * Bytes that new replicas may take. Producers are refused once only the disk's reserve is free. To
 * stay clear of that point, copies leave twice the reserve free. Deleted topics give way to them.
 */
function roomBytes({ freeBytes, reserveBytes }: RepairOptions, deletedBytes = 0): number {
  return reportable(freeBytes() + deletedBytes - 2 * reserveBytes);
}
