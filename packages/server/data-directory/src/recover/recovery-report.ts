import { TRANSACTIONS_TOPIC } from "@stratalog/coordinators";
import { GROUPS_TOPIC, type PartitionKey } from "@stratalog/groups";
import { isArchived, staysWhole, STORED_LEVEL, topicsByName } from "@stratalog/metadata";
import { type ArchivedRange, rangeOf } from "../restore/restore-report.ts";
import { type PlannedGroup, keyOfPartition, type RecoveryPlan } from "./recovery-plan.ts";
import { lowestFeatureLevel } from "./surviving-metadata.ts";

/** What is left of the controller or of one partition. */
export interface RecoveredLog {
  /** `controller`, or a partition such as `orders/3`. */
  readonly name: string;
  readonly kind: "controller" | "coordinator" | "clients";
  /**
   * How many of the replicas survive.
   * - majority: nothing acknowledged is missing.
   * - minority: the newest entries may be missing.
   * - none: a partition begins again at offset 0, unless it comes from the archive.
   */
  readonly left: "majority" | "minority" | "none";
  /** The broker with the most recent copy. */
  readonly brokerId: number | undefined;
  /** Present when that copy is in the old files of a replica that had moved away. */
  readonly isSetAside?: true;
  /** Present when the archive takes the place of the logs. */
  readonly fromArchive?: ArchivedRange;
  /** Present when the groups of a coordinator come from the backup of this time. */
  readonly backupAtMs?: number;
  /** The archive may have more of it, and the command had no store to look. */
  readonly mayHaveMoreInArchive?: true;
  /** The partition will begin here. Its earlier records stay in the store, where no reader finds them. */
  readonly leftInArchiveBelow?: number;
  /** The offset after the last record that is left. */
  readonly endOffset: number;
  /** The highest offset that consumers committed, if it is above `endOffset`: proof of a loss. */
  readonly committedOffset: number | undefined;
  /** Copies that are not used because they are damaged. */
  readonly damagedCount: number;
}

/** What a recovery does, for people. */
export interface RecoveryReport {
  readonly formerClusterId: string;
  readonly clusterId: string;
  /** False when every Raft group has its majority, so that the brokers only need to be started. */
  readonly isNeeded: boolean;
  /** The cluster has an archive, and the command had no store to compare it with the logs. */
  readonly isArchiveUnseen?: true;
  readonly survivingBrokers: readonly number[];
  readonly lostBrokers: readonly number[];
  /** Topics that are known only from their logs. Their settings and last partitions may be lost. */
  readonly rebuiltTopics: readonly string[];
  /** Whether the cluster has had transactions, of which only a part may be left. */
  readonly mayTearTransactions: boolean;
  /** Whether an open transaction may lack its number, and so get the outcome of another one. */
  readonly mayConfuseTransactions: boolean;
  /** Whether groups or queues keep progress whose output may be among the lost records. */
  readonly maySkipWork: boolean;
  /** The controller, then the partitions by topic and number. */
  readonly logs: readonly RecoveredLog[];
}

/** Describes a plan. `isWanted` makes it needed although no majority is lost. */
export function reportOfPlan(plan: RecoveryPlan, isWanted: boolean): RecoveryReport {
  const { formerClusterId, clusterId, surveys, former, image, groups } = plan;
  const survivingBrokers = surveys.map(({ brokerId }) => brokerId);
  const committed = new Map<PartitionKey, number>();
  for (const each of groups.flatMap(({ remains }) => remains.best?.committed ?? [])) {
    const key = keyOfPartition(each);
    committed.set(key, Math.max(each.offset, committed.get(key) ?? 0));
  }
  const hasLoss = groups.some(({ remains }) => !remains.isComplete);
  const isArchiveUnseen =
    former.archive?.claimedBy !== undefined &&
    surveys.every(({ archive }) => archive === undefined);
  const hasConsumers =
    committed.size > 0 ||
    groups.some(({ topic, backup }) => (backup ?? topic?.queues?.[0]) !== undefined);
  const hasTransactions =
    former.topicIds.has(TRANSACTIONS_TOPIC) ||
    surveys.some(({ logs }) => logs.some(({ topic }) => topic === TRANSACTIONS_TOPIC));
  return {
    formerClusterId,
    clusterId,
    isNeeded: hasLoss || isWanted,
    ...(isArchiveUnseen && { isArchiveUnseen }),
    survivingBrokers,
    lostBrokers: [...image.brokers.keys()].filter((id) => !survivingBrokers.includes(id)),
    rebuiltTopics: topicsByName(image)
      .filter(({ topicId }) => !former.topics.has(topicId))
      .map(({ name }) => name),
    mayTearTransactions: hasLoss && hasTransactions,
    mayConfuseTransactions:
      hasLoss && hasTransactions && lowestFeatureLevel(surveys) < STORED_LEVEL.transactionNumbers,
    maySkipWork:
      hasConsumers &&
      groups.some(({ topic, remains }) => topic?.kind === "clients" && !remains.isComplete),
    logs: groups
      .toSorted((a, b) => (a.topic?.name ?? "").localeCompare(b.topic?.name ?? "", "en"))
      .map((group) => logOf(group, committed, isArchiveUnseen)),
  };
}

function logOf(
  planned: PlannedGroup,
  committed: ReadonlyMap<PartitionKey, number>,
  isArchiveUnseen: boolean,
): RecoveredLog {
  const { name, topic, address, remains, archived } = planned;
  const { best, isComplete, damagedCount } = remains;
  const endOffset = best?.nextOffset ?? archived?.state.endOffset ?? 0;
  const highest = address.type === "partition" ? (committed.get(keyOfPartition(address)) ?? 0) : 0;
  const share = isComplete ? "majority" : "minority";
  return {
    name,
    kind: topic?.kind ?? "controller",
    left: best === undefined ? "none" : share,
    brokerId: best?.replica.brokerId,
    ...(best?.setAside !== undefined && { isSetAside: true }),
    ...archiveInfoOf(planned, isArchiveUnseen),
    endOffset,
    committedOffset: !isComplete && highest > endOffset ? highest : undefined,
    damagedCount,
  };
}

function archiveInfoOf(
  { topic, remains: { best, isComplete }, archived, backup }: PlannedGroup,
  isArchiveUnseen: boolean,
): Partial<RecoveredLog> {
  if (backup !== undefined) return { backupAtMs: backup.takenMs };
  if (archived !== undefined) return best === undefined ? { fromArchive: rangeOf(archived) } : {};
  if (topic === undefined || isComplete) return {};
  const couldUseIt = topic.name === GROUPS_TOPIC ? best === undefined : isArchived(topic.config);
  const firstOffset = staysWhole(topic.config) ? 0 : (best?.setAside?.firstOffset ?? 0);
  return {
    ...(isArchiveUnseen && couldUseIt && { mayHaveMoreInArchive: true }),
    ...(firstOffset > 0 && { leftInArchiveBelow: firstOffset }),
  };
}
