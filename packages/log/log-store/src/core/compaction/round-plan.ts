import type { SegmentInfo } from "../checkpoint-format.ts";
import { type CleaningState, expiredOffset } from "./cleaning-state.ts";

/** When a log is compacted. */
export interface CompactionPolicy {
  /** A segment with a record younger than this is left alone. */
  readonly minLagMs: number;
  /** A segment that began this long ago is compacted, whatever the dirty ratio. */
  readonly maxLagMs: number;
  /** How long tombstones and ends of transactions stay after all replicas are clean beyond them. */
  readonly deleteRetentionMs: number;
  /** Share of dirty bytes from which a pass begins. */
  readonly minDirtyRatio: number;
  /** Segments are merged only if they were written within this time: retention removes whole ones. */
  readonly mergeSpanMs: number;
}

/** A log as the planner sees it. */
export interface PlannedLog {
  readonly segments: readonly SegmentInfo[];
  /** Entries up to here are committed, applied and in the segments. */
  readonly stableIndex: number;
  /** The transactions of all batches below this offset have ended. */
  readonly stableOffset: number;
  /** The last record that readers see. It stays, so that they reach the end. */
  readonly lastOffset: number;
  readonly cleaning: CleaningState;
}

/** One reading of segments, from the newest to the oldest. */
export interface RoundPlan {
  /** Whether only erasure marks remove earlier records, instead of every record with a key. */
  readonly isErasure: boolean;
  /** Consecutive, oldest first. */
  readonly segments: readonly SegmentInfo[];
  /** The records in [keysFrom, keysTo) remove earlier ones of their keys. */
  readonly keysFrom: number;
  readonly keysTo: number;
  readonly passEndOffset: number;
  /** Tombstones below this offset are removed. */
  readonly expiredOffset: number;
  /**
   * Commands that end transactions are removed below this offset. One at the offset stays: it
   * may follow a segment's last record, so a replica that is clean up to there may lack it.
   */
  readonly endsExpiredOffset: number;
  /** The last record that readers see. It stays in any case, so that they reach the end. */
  readonly lastOffset: number;
  /** Whether the log has older segments than these. */
  readonly skipsOldest: boolean;
}

/**
 * For a log whose commands may quote records: no entry after `index` is about a record below
 * `offset`. An erasure takes only the marks below that offset, and reads on to that index.
 */
export interface ErasureCut {
  readonly offset: number;
  readonly index: number;
}

/** What a round has learnt. */
export interface RoundOutcome {
  /** The keys of [coveredFrom, keysTo) fitted into memory. */
  readonly coveredFrom: number;
  /** Offset of the first tombstone that stayed. */
  readonly tombstoneOffset: number | undefined;
  /** Offset of the first command that ends a transaction and stayed. */
  readonly endCommandOffset: number | undefined;
  readonly unreadable: CleaningState["unreadable"];
}

/** The wall clock, and the time by which a window that must not be cut short has passed. */
export interface PlanTime {
  readonly wallMs: number;
  slowestMs(windowMs: number): number;
}

/**
 * The round that is due: the rest of a pass, a new pass, or the removal of expired tombstones and
 * ends of transactions.
 */
export function planRound(
  log: PlannedLog,
  policy: CompactionPolicy,
  now: PlanTime,
): RoundPlan | undefined {
  const { cleaning, lastOffset } = log;
  const { cleanOffset, resumeOffset, tombstoneOffset, endCommandOffset = Infinity } = cleaning;
  const cleanable = cleanableSegments(log, policy, now.slowestMs(policy.minLagMs));
  const endOffset = cleanable.at(-1)?.nextOffset ?? 0;
  // After a restart the replica has to apply its log again first.
  if (endOffset < resumeOffset) return undefined;
  const { deleteRetentionMs } = policy;
  const endsExpired = expiredOffset(cleaning, now.slowestMs(deleteRetentionMs), deleteRetentionMs);
  const expired = Math.min(endsExpired, lastOffset);
  const bounds = { expiredOffset: expired, endsExpiredOffset: endsExpired, lastOffset };
  const plan = { ...bounds, keysFrom: cleanOffset, skipsOldest: false, isErasure: false };
  if (resumeOffset > cleanOffset) {
    const segments = cleanable.filter(({ baseOffset }) => baseOffset < resumeOffset);
    return { ...plan, segments, keysTo: resumeOffset, passEndOffset: cleaning.passEndOffset };
  }
  const dirty = cleanable.filter((segment) => isDirty(segment, cleaning));
  const isDue =
    dirty.some((segment) => isOverdue(segment, policy, now.wallMs)) ||
    (dirty.length > 0 && bytesOf(dirty) >= policy.minDirtyRatio * bytesOf(cleanable));
  if (isDue) return { ...plan, segments: cleanable, keysTo: endOffset, passEndOffset: endOffset };
  const hasTombstones = ({ baseOffset, nextOffset }: SegmentInfo): boolean =>
    tombstoneOffset < expired && nextOffset > tombstoneOffset && baseOffset < expired;
  // A command at a segment's edge may be on either side.
  const hasEnds = ({ baseOffset, nextOffset }: SegmentInfo): boolean =>
    endCommandOffset < endsExpired && nextOffset >= endCommandOffset && baseOffset < endsExpired;
  const isWanted = (segment: SegmentInfo): boolean => hasTombstones(segment) || hasEnds(segment);
  const first = cleanable.findIndex(isWanted);
  if (first === -1) return undefined;
  const segments = cleanable.slice(first, cleanable.findLastIndex(isWanted) + 1);
  const skipsOldest = first > 0;
  return { ...plan, segments, keysTo: cleanOffset, passEndOffset: cleanOffset, skipsOldest };
}

/**
 * The round that carries out the erasure marks in [keysFrom, keysTo), as far as they are in sealed
 * and stable segments. It reads every segment up to there, so it relies on no index. Undefined
 * while the entry at `lastIndex`, which it must read too, is in no such segment.
 */
export function planErasure(
  log: Omit<PlannedLog, "lastOffset"> & { readonly firstOffset: number },
  marks: Pick<RoundPlan, "keysFrom" | "keysTo">,
  lastIndex = 0,
): RoundPlan | undefined {
  const cleanable = cleanableSegments(log, { minLagMs: 0, maxLagMs: Infinity }, 0);
  const [next] = log.segments.slice(cleanable.length);
  if (next !== undefined && next.baseIndex <= lastIndex) return undefined;
  const keysTo = Math.min(marks.keysTo, cleanable.at(-1)?.nextOffset ?? log.firstOffset);
  return {
    isErasure: true,
    segments: cleanable.filter((each) => each.baseOffset < keysTo || each.baseIndex <= lastIndex),
    keysFrom: marks.keysFrom,
    keysTo,
    passEndOffset: keysTo,
    // Nothing expires, and a mark always follows the records that go.
    expiredOffset: 0,
    endsExpiredOffset: 0,
    lastOffset: 0,
    skipsOldest: false,
  };
}

/** The state after a round whose segments are all in place. */
export function afterRound(
  state: CleaningState,
  { segments, keysFrom, passEndOffset, skipsOldest }: RoundPlan,
  outcome: RoundOutcome,
): CleaningState {
  const isPassOver = outcome.coveredFrom <= keysFrom;
  const readFromOffset = skipsOldest ? (segments[0]?.baseOffset ?? 0) : 0;
  const readToOffset = segments.at(-1)?.nextOffset ?? 0;
  const firstLeft = (before: number, met: number | undefined): number =>
    before < readFromOffset ? before : (met ?? Math.max(before, readToOffset));
  const endCommandOffset =
    state.endCommandOffset === undefined
      ? outcome.endCommandOffset
      : firstLeft(state.endCommandOffset, outcome.endCommandOffset);
  const [known, found] = [state.unreadable, outcome.unreadable];
  const both = known &&
    found && { from: Math.min(known.from, found.from), to: Math.max(known.to, found.to) };
  return {
    ...state,
    unreadable: both ?? known ?? found,
    cleanOffset: isPassOver ? passEndOffset : state.cleanOffset,
    resumeOffset: isPassOver ? passEndOffset : outcome.coveredFrom,
    passEndOffset,
    tombstoneOffset: firstLeft(state.tombstoneOffset, outcome.tombstoneOffset),
    ...(endCommandOffset !== undefined && { endCommandOffset }),
  };
}

/** Whether a segment has records that no pass has covered. */
export function isDirty(segment: SegmentInfo, { cleanOffset }: CleaningState): boolean {
  return segment.nextOffset > Math.max(cleanOffset, segment.baseOffset);
}

/** Whether the first record of a segment has waited for the longest time that is allowed. */
export function isOverdue(segment: SegmentInfo, policy: CompactionPolicy, nowMs: number): boolean {
  return nowMs - segment.createdMs >= policy.maxLagMs;
}

/** The size of segments together. */
export function bytesOf(segments: readonly Pick<SegmentInfo, "sizeBytes">[]): number {
  return segments.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
}

function cleanableSegments(
  { segments, stableIndex, stableOffset, cleaning }: Omit<PlannedLog, "lastOffset">,
  { minLagMs, maxLagMs }: Pick<CompactionPolicy, "minLagMs" | "maxLagMs">,
  nowMs: number,
): readonly SegmentInfo[] {
  const end = segments.findIndex((segment, at) => {
    if (!segment.isSealed || segment.lastIndex > stableIndex) return true;
    if (segment.nextOffset > stableOffset) return true;
    if (minLagMs === 0 || segment.nextOffset <= cleaning.passEndOffset) return false;
    const newestMs = segment.hasAllTimes === true ? segment.maxTimestampMs : Infinity;
    // No record is newer than the next segment, whatever its producer's clock said.
    // The last segment was sealed for the longest lag.
    const sealedMs = newestMs > nowMs ? segment.createdMs + maxLagMs : nowMs;
    const closedMs = segments[at + 1]?.createdMs ?? sealedMs;
    return nowMs - Math.min(newestMs, closedMs) < minLagMs;
  });
  return end === -1 ? segments : segments.slice(0, end);
}
