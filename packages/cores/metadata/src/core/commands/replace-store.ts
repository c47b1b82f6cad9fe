import { accept, type Done, refuse, shape, type Shaped } from "@stratalog/base";
import { isArchived } from "../archive-topic-config.ts";
import { type MetadataImage, storedTopics } from "../image.ts";
import type { MetadataRecord } from "../records.ts";
import type { CommandResult } from "./command-result.ts";

/** Gives up the cluster's object store, and continues in the one that is marked with `storeId`. */
export const replaceStoreShape = shape.object({
  lostStoreId: shape.optional(shape.text),
  storeId: shape.text,
});

export function handleReplaceStore(
  image: MetadataImage,
  { lostStoreId, storeId }: Shaped<typeof replaceStoreShape>,
): CommandResult<Done> {
  const { archive, clusterId } = image;
  if (archive === undefined || clusterId === undefined) {
    return refuse("INVALID_REQUEST", "the cluster has no archive");
  }
  // A repeated or concurrent command must not give up the new store too.
  if (archive.storeId !== lostStoreId) return accept([], {});
  const records: MetadataRecord[] = [];
  for (const { topicId, config, archiveGeneration = 0 } of storedTopics(image)) {
    if (isArchived(config))
      records.push({ type: "topic-archive-lost", topicId, turn: archiveGeneration + 1 });
  }
  // This record comes last. A replica that trusted the new store before it knew of the loss would
  // drop records from its disk that only the lost store had.
  records.push({ type: "archive-changed", archive: { ...archive, claimedBy: clusterId, storeId } });
  return accept(records, {});
}
