/** Where a log begins. */
export interface LogOrigin {
  readonly firstIndex: number;
  readonly firstOffset: number;
  /** Term of the frame before the first one. */
  readonly termBefore: number;
}

/** Bytes [position, endPosition) of the segment file with a base index. */
export interface SegmentRange {
  readonly baseIndex: number;
  readonly position: number;
  readonly endPosition: number;
}

/** Whole committed frames of one segment. */
export interface Extent extends SegmentRange {
  /**
   * The creation time of a segment that begins with these frames: every earlier frame was written
   * by then. Retention counts the age of the segment before it from this time.
   */
  readonly createdMs: number;
}

/**
 * What a log can give to a copy. Committed frames are the same bytes on every replica, but each
 * replica cuts its segments elsewhere, so the extents hold for this log only.
 */
export interface CopyOffer {
  readonly origin: LogOrigin;
  /** From the index that was asked for, or from the origin when that is higher; without a gap. */
  readonly extents: readonly Extent[];
  /** Bytes of these extents and of those that did not fit into the list. */
  readonly leftBytes: number;
}
