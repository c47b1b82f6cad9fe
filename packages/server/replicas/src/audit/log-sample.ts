import { firstWhere, isRepairableDamage, shape, type Shaped } from "@stratalog/base";
import { isQueueCommand } from "@stratalog/queues";
import type { Frame, LogView } from "@stratalog/raft-host";
import {
  belongsToTransaction,
  crc32c,
  isSparse,
  withoutTransaction,
} from "@stratalog/record-batch";

const count = shape.integer(0);

/** What two replicas compare of one entry. */
export const sampleShape = shape.object({
  index: count,
  term: count,
  baseOffset: count,
  span: count,
  /**
   * Absent when compaction has removed records, and for the commands of queues, from which an
   * erasure removes errors. Each replica does both at its own time.
   */
  checksum: shape.optional(count),
});
export type Sample = Shaped<typeof sampleShape>;

/**
 * The last index up to `index` that can tell two logs apart. The first entry of a term cannot: it
 * is empty under any leader.
 */
export function tellingIndex(log: LogView, index: number): number {
  let telling = Math.min(index, log.lastIndex);
  while (telling >= log.firstIndex && log.term(telling) !== log.term(telling - 1)) telling--;
  return telling;
}

/** The entry that a leader shows when it is asked for `index`. */
export function answeredIndex(log: LogView, index: number): number {
  return index <= log.lastIndex ? index : tellingIndex(log, index);
}

/**
 * The first telling entry of the term of `index`. Two leaders of one term usually differ from there
 * on, so it shows a fork even after one log has taken the other's later entries.
 */
export function firstTellingIndex(log: LogView, index: number): number {
  return firstWhere(log.firstIndex, index, (at) => log.term(at - 1) === log.term(index));
}

/** The sample of an entry; undefined when the log does not have it, or has to repair it. */
export async function sampleAt(log: LogView, index: number): Promise<Sample | undefined> {
  if (index < log.firstIndex || index > log.lastIndex) return undefined;
  const frames = await log.fetchFrames(index, index + 1, 1).catch((error: unknown) => {
    if (isRepairableDamage(error)) return [];
    throw error;
  });
  const frame = frames === "compacted" ? undefined : frames[0];
  if (frame === undefined) return undefined;
  const { term, baseOffset, span } = frame;
  const checksum = isWhole(frame) ? checksumOf(frame) : undefined;
  return { index, term, baseOffset, span, ...(checksum !== undefined && { checksum }) };
}

/** Whether two entries of one index and term differ, which takes two leaders in that term. */
export function differ(a: Sample, b: Sample): boolean {
  const areWhole = a.checksum !== undefined && b.checksum !== undefined;
  return (
    a.baseOffset !== b.baseOffset || a.span !== b.span || (areWhole && a.checksum !== b.checksum)
  );
}

/** Leaves out the transactional bit, which each replica's compaction clears at its own time. */
function checksumOf({ kind, payload }: Frame): number {
  const isUnsettled = kind === "data" && belongsToTransaction(payload, 0);
  const bytes = isUnsettled ? withoutTransaction(payload) : payload;
  return crc32c(bytes, 0, bytes.length) >>> 0;
}

function isWhole({ kind, payload }: Frame): boolean {
  if (kind === "command") return !isQueueCommand(payload);
  return kind === "data" ? !isSparse(payload, 0) : kind !== "gap";
}
