import { present } from "@stratalog/base";
import { withGaps } from "../core/archive-gaps.ts";
import type { ArchiveState } from "../core/archive-state.ts";
import { findMissingObjects } from "./lost-objects.ts";
import type { StoredPartition } from "./stored-partition.ts";

/**
 * Moves a restore point's start back to where it was at some time, as far as objects were kept.
 * Records that were deleted before their upload become gaps, so going back never costs a later
 * record. Rejects with a `StoreFailure`.
 */
export async function restorePointAt(
  stored: StoredPartition,
  newest: ArchiveState,
  atMs: number,
): Promise<ArchiveState> {
  // The notes under earlier ids may be of deletions that a restore has undone.
  const { clusterId } = present(newest.homes.at(-1), "a cluster prefix");
  const startOffset = await stored.notedStart(clusterId, atMs);
  if (startOffset === undefined || startOffset >= newest.startOffset) return newest;
  // The prefixes of an inferred restore point begin at its start.
  const homes = newest.homes.map((home, at) =>
    at === 0 ? { ...home, fromOffset: Math.min(home.fromOffset, startOffset) } : home,
  );
  const earlier = { ...newest, startOffset, homes };
  const gaps = (await findMissingObjects(stored, earlier))
    .map((lost) => ({ ...lost, endOffset: Math.min(lost.endOffset, newest.startOffset) }))
    .filter(({ fromOffset, endOffset }) => fromOffset < endOffset);
  return withGaps(earlier, gaps);
}
