import { isCount } from "../group-descriptor.ts";

/**
 * Since `wallMs` no replica has a record that a later one below `offset` supersedes, or a batch
 * there that depends on a transaction's outcome.
 */
interface Agreement {
  readonly offset: number;
  readonly wallMs: number;
}

/**
 * How far one replica's log is compacted. It is part of the group's checkpoint, so it is never
 * ahead of the segments.
 */
export interface CleaningState {
  /** Below this offset each key occurs once. */
  readonly cleanOffset: number;
  /**
   * A pass takes several rounds when its keys do not fit into memory. The records in [resumeOffset,
   * passEndOffset) have removed their predecessors. Both equal `cleanOffset` between passes.
   */
  readonly resumeOffset: number;
  readonly passEndOffset: number;
  /** No tombstone is below this offset. */
  readonly tombstoneOffset: number;
  /** No command that ends a transaction is below this offset. Absent until a round meets one. */
  readonly endCommandOffset?: number | undefined;
  /** Such commands may be missing below this offset. Absent until one has expired. */
  readonly endsRemovedBelow?: number | undefined;
  /** Offset after the last tombstone that expired here, or at the source of this log's copy. */
  readonly tombstonesRemovedBelow: number;
  /** Offsets [from, to) include all batches that stayed because they could not be read. */
  readonly unreadable?: { readonly from: number; readonly to: number } | undefined;
  /**
   * No file of this replica, and none of its broker's write-ahead log, has a record that an erasure
   * mark below this offset removes. Absent until the first erasure.
   */
  readonly erasedOffset?: number | undefined;
  /** Ascending. */
  readonly agreements: readonly Agreement[];
  readonly removedBytes: number;
  /** Wall clock at the end of the last round; 0 before the first. */
  readonly cleanedMs: number;
}

/** The state of a log that was never compacted. */
export const NEVER_CLEANED: CleaningState = {
  cleanOffset: 0,
  resumeOffset: 0,
  passEndOffset: 0,
  tombstoneOffset: 0,
  tombstonesRemovedBelow: 0,
  agreements: [],
  removedBytes: 0,
  cleanedMs: 0,
};

/** Agreements are kept this much of the tombstones' retention apart, which bounds their number. */
const AGREEMENT_SPACING = 1 / 8;
/** Only reached while a slow clock keeps agreements from expiring. */
const AGREEMENTS_MAX = 32;

/**
 * The offset below which the log has no predecessor of a tombstone. An unreadable batch may hold
 * any key, so later tombstones stay for as long as it does.
 */
export function provenOffset(state: CleaningState, logStartOffset: number): number {
  const { cleanOffset, unreadable } = state;
  if (unreadable === undefined || unreadable.to <= logStartOffset) return cleanOffset;
  return Math.min(cleanOffset, unreadable.from);
}

/** The offset below which tombstones have been kept long enough. */
export function expiredOffset(state: CleaningState, nowMs: number, retentionMs: number): number {
  return state.agreements.findLast(({ wallMs }) => nowMs - wallMs >= retentionMs)?.offset ?? 0;
}

/** The offset of the newest agreement; 0 before the first. */
export function lastAgreedOffset({ agreements }: CleaningState): number {
  return agreements.at(-1)?.offset ?? 0;
}

/**
 * The state with one more agreement. Leaving an older one out only keeps tombstones longer. `nowMs`
 * is the time by which tombstones expire, which may be behind that of the agreement.
 */
export function withAgreement(
  state: CleaningState,
  agreement: Agreement,
  retentionMs: number,
  nowMs: number,
): CleaningState {
  if (agreement.offset <= lastAgreedOffset(state)) return state;
  const expired = expiredOffset(state, nowMs, retentionMs);
  const kept = state.agreements.filter(({ offset }) => offset >= expired);
  const [before, last] = [kept.at(-2), kept.at(-1)];
  const spacingMs = before && last ? Math.abs(last.wallMs - before.wallMs) : Infinity;
  if (spacingMs < retentionMs * AGREEMENT_SPACING || kept.length >= AGREEMENTS_MAX) kept.pop();
  return { ...state, agreements: [...kept, agreement] };
}

/** Whether parsed JSON is a cleaning state. */
export function isCleaningState(value: unknown): value is CleaningState {
  const { agreements: _, ...counts } = NEVER_CLEANED;
  if (!hasCounts(value, Object.keys(counts))) return false;
  const { agreements, unreadable, endCommandOffset = 0, endsRemovedBelow = 0 } = value;
  const { erasedOffset = 0 } = value;
  if (![endCommandOffset, endsRemovedBelow, erasedOffset].every(isCount)) return false;
  if (unreadable !== undefined && !hasCounts(unreadable, ["from", "to"])) return false;
  return (
    Array.isArray(agreements) && agreements.every((each) => hasCounts(each, ["offset", "wallMs"]))
  );
}

function hasCounts(value: unknown, names: readonly string[]): value is Record<string, unknown> {
  if (typeof value !== "object" || value === null) return false;
  const fields: Record<string, unknown> = { ...value };
  return names.every((name) => isCount(fields[name]));
}
