import { importError } from "./import-error.ts";
import { groupObstacle } from "./import-plan.ts";
import type { SourceGroup, SourceQueue, SourceRange } from "./source-info.ts";

/**
 * The end offsets and group offsets of the source at one time, to detect whether clients are
 * active.
 */
export interface SourceSnapshot {
  /** By the partitions' labels. */
  readonly ranges: ReadonlyMap<string, SourceRange>;
  readonly groups: readonly SourceGroup[];
  readonly queues: readonly SourceQueue[];
}

const NAMES_SHOWN = 5;

/** Throws when a group has members or cannot be copied, a transaction is open, or jobs are left. */
export function checkIdle({ ranges, groups, queues }: SourceSnapshot): void {
  const [obstacle] = groups.flatMap((group) => groupObstacle(group) ?? []);
  if (obstacle !== undefined) throw importError("INVALID_GROUP_ID", obstacle);
  const busy = groups.filter(({ hasMembers }) => hasMembers).map(({ groupId }) => groupId);
  if (busy.length > 0) {
    const advice = "stop their consumers, or leave them behind with --exclude-groups";
    throw importError("GROUP_NOT_EMPTY", `groups have members: ${some(busy)}; ${advice}`);
  }
  const held = [...ranges].filter(([, range]) => range.stableOffset < range.endOffset);
  if (held.length > 0) {
    const places = some(held.map(([label]) => label));
    const message = `the source has open transactions in ${places}; wait until they have ended`;
    throw importError("WRONG_EXPECTED_OFFSET", message);
  }
  const unfinished = queues
    .filter(({ isExcluded, unfinishedCount }) => !isExcluded && unfinishedCount !== 0)
    .map(({ name, unfinishedCount }) => `${name} (${unfinishedCount ?? "number not reported"})`);
  if (unfinished.length > 0) {
    const advice =
      "let the source's workers finish them, or leave the queues behind with --exclude-groups";
    throw importError(
      "GROUP_NOT_EMPTY",
      `queues have unfinished jobs: ${some(unfinished)}; ${advice}`,
    );
  }
}

/**
 * Describes what the source's clients did between two snapshots, or returns undefined if nothing.
 */
export function activityBetween(before: SourceSnapshot, after: SourceSnapshot): string | undefined {
  const grown = [...after.ranges]
    .filter(([label, { endOffset }]) => before.ranges.get(label)?.endOffset !== endOffset)
    .map(([label]) => label);
  if (grown.length > 0) return `producers still write to ${some(grown)}`;
  const known = new Set(before.groups.flatMap(commitsOf));
  const moved = after.groups.filter((group) => !commitsOf(group).every((one) => known.has(one)));
  if (moved.length === 0) return undefined;
  return `consumers still commit offsets of ${some(moved.map(({ groupId }) => groupId))}`;
}

function commitsOf({ groupId, offsets }: SourceGroup): readonly string[] {
  return offsets.map(
    ({ topic, partition, offset }) => `${topic} ${partition} ${offset} ${groupId}`,
  );
}

function some(names: readonly string[]): string {
  const restCount = names.length - NAMES_SHOWN;
  const shown = names.toSorted().slice(0, NAMES_SHOWN).join(", ");
  return restCount > 0 ? `${shown} and ${restCount} more` : shown;
}
