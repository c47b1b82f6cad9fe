import { ARCHIVE_PART, archiveChunks, type ArchiveState } from "@stratalog/archive";
import type { GroupNumber, KeyValueChange } from "@stratalog/base";
import type { TopicImage } from "@stratalog/metadata";
import { type DeletedTimes, encodePartitionSnapshot } from "@stratalog/partition";
import { initialQueueChunks, QUEUES_PART, type SavedJobs } from "@stratalog/queues";
import { snapshotKey } from "./open-partition.ts";

/** What is known of a partition whose snapshot is lost. */
export interface RebuiltState {
  /** The replica replays its log from behind this frame. */
  readonly replayAfter: { readonly index: number; readonly nextOffset: number };
  readonly lastIndex: number;
  readonly logStartOffset: number;
  /** The offset from which all records are jobs of a queue again. */
  queueOffsetOf(queue: number): number;
  /** Jobs from a backup, which take the place of that offset. */
  readonly savedQueues?:
    | readonly { readonly queue: number; readonly jobs: SavedJobs }[]
    | undefined;
  readonly archive: ArchiveState | undefined;
  readonly deleted?: DeletedTimes | undefined;
}

/**
 * The snapshot for a log that has lost its state. The log's commands of queues and of the archive
 * build on that state, so the replica skips them.
 */
export function rebuiltSnapshot(
  group: GroupNumber,
  { queues = [] }: Pick<TopicImage, "queues">,
  state: RebuiltState,
): KeyValueChange {
  const { replayAfter, lastIndex: index, logStartOffset, archive, deleted } = state;
  const begun = queues.map(({ number, isOrderedByKey }) => {
    const saved = state.savedQueues?.find(({ queue }) => queue === number)?.jobs;
    const jobs = saved ?? { scannedTo: state.queueOffsetOf(number), unfinished: [], dead: [] };
    return { number, isOrderedByKey, jobs };
  });
  const parts = new Map([[QUEUES_PART, { index, chunks: initialQueueChunks(begun) }]]);
  if (archive !== undefined) parts.set(ARCHIVE_PART, { index, chunks: archiveChunks(archive) });
  const value = encodePartitionSnapshot({
    ...replayAfter,
    logStartOffset,
    deleted,
    producers: [],
    parts,
  });
  return { type: "put", key: snapshotKey(group), value };
}
