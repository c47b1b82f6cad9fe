import { partitionFolder, type StoredObject } from "../core/object-name.ts";
import type { ArchiveTerm } from "./archive-term.ts";
import { crcEndingAt } from "./make-object.ts";

const CHECKED_OBJECTS = 16;

/**
 * An object beyond the archive's end with records that this leader's log lacks. There is one only
 * when the brokers were put back from copies of their disks: the cluster has then lived on once
 * before, under the same id, and uploads would mix the two histories.
 */
export async function findOtherFuture(context: ArchiveTerm): Promise<StoredObject | undefined> {
  const { replica, bucket, stored } = context;
  const { endOffset, completeOffset } = context.state();
  const folder = partitionFolder(bucket.clusterId, stored.place);
  const beyond = await stored.page(folder, endOffset, CHECKED_OBJECTS);
  if (beyond.length === 0) return undefined;
  // A deposed leader would take the objects of its successor for foreign ones.
  await replica.replication.confirmLeadership();
  for (const object of beyond) {
    if (object.endOffset > replica.highWatermark) return object;
    // Replicas differ in what they have compacted.
    if (object.endOffset <= completeOffset) continue;
    const range = { fromOffset: object.endOffset - 1, endOffset: replica.highWatermark };
    const read = await replica.log.readBatches({ ...range, maxBytes: 1 });
    if (read.kind !== "batches") continue;
    if (crcEndingAt(read.batches, object.endOffset) !== object.lastCrc) return object;
  }
  return undefined;
}
