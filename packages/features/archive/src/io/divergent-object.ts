import { partitionFolder, type StoredObject } from "../core/object-name.ts";
import type { ArchiveContext } from "./archive-context.ts";
import { crcEndingAt } from "./make-object.ts";

const CHECKED_OBJECTS = 16;

/**
 * Finds an object beyond the archive's end whose records are not in this leader's log. That happens
 * only when the brokers were restored from old copies of their disks. The cluster has then already
 * written other records at these offsets under the same id, and uploading would mix the two
 * histories.
 */
export async function findDivergentObject(
  context: ArchiveContext,
): Promise<StoredObject | undefined> {
  const { replica, bucket, stored } = context;
  const { endOffset, completeOffset } = context.state();
  const folder = partitionFolder(bucket.clusterId, stored.place);
  const beyond = await stored.page(folder, endOffset, CHECKED_OBJECTS);
  if (beyond.length === 0) return undefined;
  // A deposed leader would mistake its successor's objects for divergent ones.
  await replica.replication.confirmLeadership();
  for (const object of beyond) {
    if (object.endOffset > replica.highWatermark) return object;
    // Replicas compact at different times, so checksums in this range cannot be compared.
    if (object.endOffset <= completeOffset) continue;
    const range = { fromOffset: object.endOffset - 1, endOffset: replica.highWatermark };
    const read = await replica.log.readBatches({ ...range, maxBytes: 1 });
    if (read.kind !== "batches") continue;
    if (crcEndingAt(read.batches, object.endOffset) !== object.lastCrc) return object;
  }
  return undefined;
}
