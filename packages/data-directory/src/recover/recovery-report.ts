import { TRANSACTIONS_TOPIC } from "@stratalog/coordinators";
import type { PartitionKey } from "@stratalog/groups";
import { topicsByName } from "@stratalog/metadata";
import { type PlannedGroup, keyOfPartition, type RecoveryPlan } from "./recovery-plan.ts";

/** What is left of the controller or of one partition. */
export interface RecoveredLog {
  /** `controller`, or a partition such as `orders/3`. */
  readonly name: string;
  readonly kind: "controller" | "coordinator" | "clients";
  /**
   * How many of the replicas survive.
   * - majority: nothing acknowledged is missing.
   * - minority: the newest entries may be missing.
   * - none: a partition begins again at offset 0.
   */
  readonly left: "majority" | "minority" | "none";
  /** The broker with the most recent copy. */
  readonly brokerId: number | undefined;
  /** Present when that copy is in the old files of a replica that had moved away. */
  readonly isSetAside?: true;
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
  readonly survivingBrokers: readonly number[];
  readonly lostBrokers: readonly number[];
  /** Topics that are known only from their logs. Their settings and last partitions may be lost. */
  readonly rebuiltTopics: readonly string[];
  /** Whether the cluster has had transactions, of which only a part may be left. */
  readonly mayTearTransactions: boolean;
  /** The controller, then the partitions by topic and number. */
  readonly logs: readonly RecoveredLog[];
}

/** Describes a plan. */
export function reportOfPlan(plan: RecoveryPlan): RecoveryReport {
  const { formerClusterId, clusterId, surveys, former, image, groups } = plan;
  const survivingBrokers = surveys.map(({ brokerId }) => brokerId);
  const committed = new Map<PartitionKey, number>();
  for (const each of groups.flatMap(({ remains }) => remains.best?.committed ?? [])) {
    const key = keyOfPartition(each);
    committed.set(key, Math.max(each.offset, committed.get(key) ?? 0));
  }
  const isNeeded = groups.some(({ remains }) => !remains.isComplete);
  const hasTransactions =
    former.topicIds.has(TRANSACTIONS_TOPIC) ||
    surveys.some(({ logs }) => logs.some(({ topic }) => topic === TRANSACTIONS_TOPIC));
  return {
    formerClusterId,
    clusterId,
    isNeeded,
    survivingBrokers,
    lostBrokers: [...image.brokers.keys()].filter((id) => !survivingBrokers.includes(id)),
    rebuiltTopics: topicsByName(image)
      .filter(({ topicId }) => !former.topics.has(topicId))
      .map(({ name }) => name),
    mayTearTransactions: isNeeded && hasTransactions,
    logs: groups
      .toSorted((a, b) => (a.topic?.name ?? "").localeCompare(b.topic?.name ?? "", "en"))
      .map((group) => logOf(group, committed)),
  };
}

function logOf(
  { name, topic, address, remains }: PlannedGroup,
  committed: ReadonlyMap<PartitionKey, number>,
): RecoveredLog {
  const { best, isComplete, damagedCount } = remains;
  const endOffset = best?.nextOffset ?? 0;
  const highest = address.type === "partition" ? (committed.get(keyOfPartition(address)) ?? 0) : 0;
  const share = isComplete ? "majority" : "minority";
  return {
    name,
    kind: topic?.kind ?? "controller",
    left: best === undefined ? "none" : share,
    brokerId: best?.replica.brokerId,
    ...(best?.setAside !== undefined && { isSetAside: true }),
    endOffset,
    committedOffset: !isComplete && highest > endOffset ? highest : undefined,
    damagedCount,
  };
}
