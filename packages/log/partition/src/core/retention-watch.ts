import { type RetentionPolicy, retentionStart, type RetentionSegment } from "./retention.ts";

/** The times and the high watermark of one retention check. */
export interface RetentionNow {
  readonly wallMs: number;
  readonly monotonicMs: number;
  readonly highWatermark: number;
}

/** Result of one retention check. */
export interface RetentionFinding {
  /** Records below this offset are deleted; undefined when all stay. */
  readonly start: number | undefined;
  /**
   * How far the wall clock has jumped since records were first found to be expired; undefined while
   * it has not.
   */
  readonly clockMovedMs: number | undefined;
}

/**
 * A first check's finding that the records below `start` have expired; a second must confirm it.
 */
interface Suspicion {
  readonly start: number;
  readonly sinceMs: number;
  /** Wall clock minus monotonic clock. */
  readonly skewMs: number;
}

/** Maximum time between the first and the second check. */
const CONFIRM_MS_MAX = 5 * 60_000;
/** Time between the two checks as a fraction of the retention time. */
const CONFIRM_SHARE = 0.01;
/** Small differences are normal, because the wall clock is adjusted all the time. */
const SKEW_MS_MAX = 1_000;

/**
 * Decides which records to delete. Records are never deleted for their age at the first check,
 * because a wall clock that jumps forward makes everything old at once. A second check, up to five
 * minutes later by the monotonic clock, must find them expired too, with no jump of the wall clock
 * in between. Retention by size applies at once.
 */
export class RetentionWatch {
  #suspicion: Suspicion | undefined;

  /** Runs one check; call it about every second. */
  check(
    segments: readonly RetentionSegment[],
    policy: RetentionPolicy,
    now: RetentionNow,
  ): RetentionFinding {
    // Both are offsets below which records may go: `bySize` ignores age, and `old` includes it.
    const bySize = retentionStart(segments, { ...policy, retentionMs: -1 }, now);
    const old = retentionStart(segments, policy, now);
    const skewMs = now.wallMs - now.monotonicMs;
    if (old === undefined || old === bySize) {
      this.#suspicion = undefined;
      return { start: bySize, clockMovedMs: undefined };
    }
    const first = this.#suspicion;
    if (first === undefined) {
      this.#suspicion = { start: old, sinceMs: now.monotonicMs, skewMs };
      return { start: bySize, clockMovedMs: undefined };
    }
    const clockMovedMs = skewMs - first.skewMs;
    if (Math.abs(clockMovedMs) > SKEW_MS_MAX) {
      this.#suspicion = { start: old, sinceMs: now.monotonicMs, skewMs };
      return { start: bySize, clockMovedMs };
    }
    const confirmMs = Math.min(CONFIRM_MS_MAX, policy.retentionMs * CONFIRM_SHARE);
    if (now.monotonicMs - first.sinceMs < confirmMs) {
      return { start: bySize, clockMovedMs: undefined };
    }
    this.#suspicion = undefined;
    // Records that expired after the first check need a second one of their own.
    const confirmed = Math.min(first.start, old);
    return { start: Math.max(confirmed, bySize ?? 0), clockMovedMs: undefined };
  }
}
