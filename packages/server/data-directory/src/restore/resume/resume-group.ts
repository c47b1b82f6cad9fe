import type { BackedUpGroup, ProgressBackup } from "@stratalog/archive";
import { basisAfterRestore } from "@stratalog/base";
import type { FirstInputOf } from "./progress-history.ts";
import type { RestoredPartitions } from "./restored-partitions.ts";
import { type Resumed, totalWork, type WorkCounts } from "./resumption.ts";

type Offset = BackedUpGroup["offsets"][number];
type Position = Pick<Offset, "topicId" | "partition" | "offset">;

/** A group in one backup. */
export interface GroupStep {
  readonly offsets: ReadonlyMap<string, Offset>;
  /** Present if its transactions after these offsets are restored, and so are all side effects. */
  readonly restoredSince: ReadonlyMap<string, Position> | undefined;
  /** The topics that lack records from before this backup. */
  readonly laggingTopics: readonly string[];
}

/** For each backup, oldest first, its groups by name. */
export function groupStepsOf(
  backups: readonly ProgressBackup[],
  restored: RestoredPartitions,
): readonly ReadonlyMap<string, GroupStep>[] {
  // A loss counts for all later backups, which may no longer list the producer or the partition.
  const incomplete = new Set<number>();
  let lacksSideEffects = false;
  return backups.map(({ groups, ends }) => {
    lacksSideEffects ||= ends.some((end) => restored.lacksSideEffects(end));
    for (const { group, producers } of ends) {
      for (const { producerId, lastOffset } of producers) {
        if (restored.lacks({ group, endOffset: lastOffset + 1 })) incomplete.add(producerId);
      }
    }
    const laggingTopics = restored.topicsBehind(ends);
    return new Map(
      groups.map(({ groupId, offsets, transactions }) => {
        const isRestored =
          !lacksSideEffects &&
          transactions?.producerIds.every((id) => !incomplete.has(id)) === true;
        const restoredSince = isRestored ? byPartition(transactions.since) : undefined;
        return [groupId, { offsets: byPartition(offsets), restoredSince, laggingTopics }];
      }),
    );
  });
}

/** Combines two backups of a group whose order is unknown, by the times of their commits. */
export function withLaterCommits(group: BackedUpGroup, other: BackedUpGroup): BackedUpGroup {
  const all = [...other.offsets, ...group.offsets].toSorted(
    (a, b) => a.committedMs - b.committedMs,
  );
  return { ...group, offsets: [...byPartition(all).values()] };
}

/**
 * Adds offset 0 for each partition with records in which the group has not committed, among the
 * topics that it reads. Without an offset, a rewound group might begin at the end.
 */
export function withAllPartitions(
  group: BackedUpGroup,
  restored: RestoredPartitions,
): BackedUpGroup {
  return { ...group, offsets: [...group.offsets, ...missingOffsets(group, restored)] };
}

/** The ids of the topics that a group reads. */
export function inputsOf({ begun, offsets }: BackedUpGroup): ReadonlySet<string> {
  return new Set([...begun, ...offsets].map(({ topicId }) => topicId));
}

function missingOffsets(group: BackedUpGroup, restored: RestoredPartitions): readonly Offset[] {
  const committed = byPartition(group.offsets);
  return [...inputsOf(group)]
    .flatMap((topicId) => restored.topicOf({ topicId }) ?? [])
    .flatMap(({ topicId, name: topic, partitions }) =>
      partitions.map(({ partition }): Offset => {
        return { topicId, topic, partition, offset: 0, metadata: "", committedMs: 0 };
      }),
    )
    .filter((one) => !committed.has(keyOf(one)) && restored.boundsOf(one).endOffset > 0);
}

/** Chooses a group's offsets. `steps` has the group in each backup of a `ProgressHistory`. */
export function resumeGroup(
  newest: BackedUpGroup,
  steps: readonly (GroupStep | undefined)[],
  from: Resumed["from"],
  {
    restored,
    firstInputOf,
  }: { readonly restored: RestoredPartitions; readonly firstInputOf: FirstInputOf },
) {
  const unverifiedTopics = new Set<string>();
  const counts: WorkCounts[] = [];
  const offsets = newest.offsets.map((last): Offset => {
    // A negative offset is a Kafka client's mark for "earliest" or "latest".
    if (last.offset < 0 && from !== "start") return last;
    const { startOffset, endOffset } = restored.boundsOf(last);
    const within = (offset: number) => Math.min(Math.max(offset, startOffset), endOffset);
    const goesBack = from === "verified" || from === "start";
    const { verified, passed } = goesBack
      ? verifiedOffset(last, steps, startOffset)
      : { verified: last };
    if (from === "verified")
      for (const topic of passed?.laggingTopics ?? []) unverifiedTopics.add(topic);
    const doubtfulFrom = verified?.offset ?? firstInputOf(last);
    const chosen = from === "start" ? undefined : verified;
    const offset = within(chosen?.offset ?? 0);
    counts.push({
      pendingCount: endOffset - offset,
      repeatedCount: within(last.offset) - offset,
      deletedCount: Math.max(0, Math.min(startOffset, last.offset) - doubtfulFrom),
      lostCount: Math.max(0, last.offset - endOffset),
    });
    // States may include records beyond the restored end, whose offsets new records will take.
    const basis = basisAfterRestore(last.metadata, endOffset);
    if (chosen !== undefined && (chosen === last || chosen.offset >= startOffset)) {
      const metadata = basisAfterRestore(chosen.metadata, endOffset) || basis || chosen.metadata;
      return { ...chosen, metadata };
    }
    const { leaderEpoch: _, ...rest } = last;
    return { ...rest, offset, metadata: basis };
  });
  const { groupId, assignor, begun } = newest;
  const uncommittedCount = missingOffsets(newest, restored)
    .map((one) => restored.boundsOf(one))
    .reduce((sum, { startOffset, endOffset }) => sum + endOffset - startOffset, 0);
  return {
    group: { groupId, assignor, begun, offsets },
    work: {
      ...totalWork(counts),
      uncommittedCount,
      unverifiedTopics: [...unverifiedTopics].toSorted(),
    },
  };
}

/**
 * Begins with the first backup, whose output is restored. Follows the later ones forwards through
 * transactions whose results are restored, and backwards through resets. `passed` is the last backup
 * that it went forwards to. Without `verified`, the group resumes at the start of the partition.
 */
function verifiedOffset(
  last: Offset,
  [first, ...later]: readonly (GroupStep | undefined)[],
  startOffset: number,
): { readonly verified?: Offset; readonly passed?: GroupStep | undefined } {
  const key = keyOf(last);
  let safe = first?.offsets.get(key);
  let passed: GroupStep | undefined;
  for (const step of later) {
    const next = step?.offsets.get(key);
    const reached = Math.max(safe?.offset ?? 0, startOffset);
    const since = step?.restoredSince;
    const isRestored = since !== undefined && (since.get(key)?.offset ?? 0) <= reached;
    const isAhead = next !== undefined && next.offset > (safe?.offset ?? 0);
    if (isAhead && !isRestored) continue;
    if (isAhead) passed = step;
    safe = next;
  }
  if (safe === undefined || safe.offset < 0) return {};
  return { verified: last.offset <= safe.offset ? last : safe, passed };
}

function byPartition<T extends Position>(positions: readonly T[]): ReadonlyMap<string, T> {
  return new Map(positions.map((one) => [keyOf(one), one]));
}

function keyOf({ topicId, partition }: Position): string {
  return `${topicId}/${partition}`;
}
