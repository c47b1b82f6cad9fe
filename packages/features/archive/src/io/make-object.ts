import { applyTransactionOutcome } from "@stratalog/log-store";
import { crcOf, endOffsetOf } from "@stratalog/record-batch";
import type { ArchiveTip } from "../core/archive-state.ts";
import { writtenByMs } from "../core/backlog.ts";
import { ObjectBuilder } from "../core/object-format.ts";
import type { ObjectNameFields } from "../core/object-name.ts";
import { AHEAD_MS_MAX, newestTimeIn } from "./archived-times.ts";
import type { ArchiveContext } from "./archive-context.ts";

/** An object that has been built in memory and is ready for upload. */
export interface MadeObject {
  readonly fields: ObjectNameFields;
  readonly parts: readonly Uint8Array[];
  /** The archive's end and totals once this object is added. */
  readonly tip: ArchiveTip;
  /** Its newest time, if that lies so far in the future that the archive's state must note it. */
  readonly aheadMs: number | undefined;
}

/**
 * Builds one object from the log, starting at `before.endOffset` and stopping when the object is
 * full or at `limitOffset`, which must not exceed the stable offset. Returns undefined if the
 * records were deleted meanwhile.
 */
export async function makeObject(
  context: ArchiveContext,
  before: ArchiveTip,
  limitOffset: number,
): Promise<MadeObject | undefined> {
  const { replica, bucket, signal } = context;
  const { log, transactions } = replica;
  const { objectBytes, blockBytes, readBytes: maxBytes } = bucket.limits;
  const { clock, timers } = bucket.options;
  const builder = new ObjectBuilder(blockBytes);
  const firstOffset = before.endOffset;
  let [endOffset, lastCrc] = [firstOffset, 0];
  let aheadMs: number | undefined;
  while (endOffset < limitOffset && builder.sizeBytes < objectBytes) {
    const { forgottenBelow } = transactions.aborted;
    const read = await bucket.logReads.run(async () => {
      await new Promise<void>((resolve) => timers.endOfTurn(resolve));
      signal.throwIfAborted();
      return await log.readBatches({ fromOffset: endOffset, endOffset: limitOffset, maxBytes });
    });
    if (read.kind !== "batches" || read.nextOffset <= endOffset) return undefined;
    // The partition forgot aborted ranges during the read, and those may be needed for it. Read
    // again.
    if (transactions.aborted.forgottenBelow > Math.max(forgottenBelow, endOffset)) continue;
    const settled = read.batches.flatMap(
      (batch) => applyTransactionOutcome(batch, transactions) ?? [],
    );
    endOffset = read.nextOffset;
    lastCrc = crcEndingAt(read.batches, endOffset);
    const newestMs = newestTimeIn(settled);
    const nowMs = clock.wallMs();
    if (newestMs > nowMs + AHEAD_MS_MAX) aheadMs = Math.max(aheadMs ?? 0, newestMs);
    builder.add(settled, endOffset, Math.min(newestMs, nowMs));
    read.release?.();
  }
  const blocks = builder.end(endOffset);
  if (context.settings().allowsCompression === true) {
    for (const [at, block] of blocks.entries()) {
      signal.throwIfAborted();
      const frame = await bucket.blockTasks.compress(block);
      if (frame !== undefined) builder.useFrame(at, frame);
    }
  }
  const parts = builder.finish(context.stored.place, firstOffset, context.queues());
  const maxTimestampMs = Math.floor(Math.max(before.maxTimestampMs, builder.maxTimestampMs));
  const closedMs = Math.floor(writtenByMs(log.segments(), endOffset, clock.wallMs()));
  const { totalBytes: bytesBefore } = before;
  const totalBytes = parts.reduce((sum, { length }) => sum + length, bytesBefore);
  context.made.plainBytes += builder.sizeBytes;
  context.made.storedBytes += totalBytes - bytesBefore;
  const fields = { firstOffset, endOffset, bytesBefore, maxTimestampMs, closedMs, lastCrc };
  return { fields, parts, tip: { endOffset, totalBytes, maxTimestampMs }, aheadMs };
}

/** Returns the checksum of the last batch if that batch ends at `endOffset`, and otherwise 0. */
export function crcEndingAt(batches: readonly Uint8Array[], endOffset: number): number {
  const last = batches.at(-1);
  return last !== undefined && endOffsetOf(last, 0) === endOffset ? crcOf(last, 0) : 0;
}
