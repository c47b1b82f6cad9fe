import type { GroupNumber, KeyValueChange } from "@stratalog/base";
import type { TopicImage } from "@stratalog/metadata";
import { encodePartitionSnapshot } from "@stratalog/partition";
import { begunQueues, QUEUES_PART } from "@stratalog/queues";
import { snapshotKey } from "../hosting/open-partition.ts";

/**
 * The snapshot for a log that has lost both its beginning and its state. The commands of its queues
 * build on that state, so the replica skips them, and all records are jobs again.
 */
export function restartedQueues(
  group: GroupNumber,
  { queues = [] }: Pick<TopicImage, "queues">,
  log: { readonly firstIndex: number; readonly firstOffset: number; readonly lastIndex: number },
): KeyValueChange {
  const part = { index: log.lastIndex, chunks: begunQueues(queues, log.firstOffset) };
  const value = encodePartitionSnapshot({
    index: log.firstIndex - 1,
    nextOffset: log.firstOffset,
    logStartOffset: log.firstOffset,
    producers: [],
    parts: new Map([[QUEUES_PART, part]]),
  });
  return { type: "put", key: snapshotKey(group), value };
}
