import type { LogRepairer, SegmentInfo } from "@stratalog/log-store";
import type { HostedReplica } from "../hosting/hosting.ts";

/** One step downloads about this much, so that the repairs of other logs can run too. */
const STEP_BYTES = 64 * 1024 * 1024;

/**
 * Moves the start of a tiered log towards the end of its first damaged segment, so that readers get
 * those records from the archive. The disk may have the only other copy, so it drops only what the
 * archive has just returned. Resolves with whether the start has moved.
 */
export async function dropArchived(
  replica: HostedReplica,
  log: { readonly logStartOffset: number; segments(): readonly SegmentInfo[] },
  { holes: [hole] }: Pick<LogRepairer, "holes">,
): Promise<boolean> {
  const droppableOffset = replica.droppableOffset?.() ?? 0;
  if (hole === undefined || hole.toOffset > droppableOffset) return false;
  // A segment without records is removed only together with the next one.
  const last = log
    .segments()
    .find((each) => each.lastIndex >= hole.fromIndex && each.nextOffset > each.baseOffset);
  const endOffset = Math.min(last?.nextOffset ?? 0, droppableOffset);
  const startOffset = log.logStartOffset;
  let [fromOffset, maxBytes] = [startOffset, STEP_BYTES];
  while (fromOffset < endOffset && maxBytes > 0) {
    const read = await replica.archive?.read({ fromOffset, endOffset, maxBytes });
    if (read?.kind !== "batches") break;
    read.release?.();
    if (read.nextOffset <= fromOffset) break;
    [fromOffset, maxBytes] = [read.nextOffset, maxBytes - read.bytes];
  }
  // The store may have been replaced during the download.
  replica.forgetBelow?.(Math.min(fromOffset, endOffset, replica.droppableOffset?.() ?? 0));
  return log.logStartOffset > startOffset;
}
