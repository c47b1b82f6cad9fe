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
  /** Of a segment that compaction wrote. */
  readonly generation?: number;
  readonly position: number;
  readonly endPosition: number;
}

/** Whole committed frames of one segment. */
export interface Extent extends SegmentRange {
  /**
   * The creation time that the receiver records if it begins a segment with this extent. Every
   * earlier frame was written by then: retention counts the age of the previous segment from this
   * time.
   */
  readonly createdMs: number;
}

/**
 * The byte ranges of a log's segments that a new replica on another broker may copy. `CopySource`
 * makes the offer, and `LogCopy` receives its extents. Replicas cut and compact their segments
 * differently, so the extents are valid for the offering log only.
 */
export interface CopyOffer {
  readonly origin: LogOrigin;
  /** Consecutive, from the frame with the index that was asked for or from a higher origin. */
  readonly extents: readonly Extent[];
  /** All bytes that are left to copy, including extents beyond the length limit of the list. */
  readonly leftBytes: number;
  /** The log has earlier frames than the origin says, which the copy does not need. */
  readonly isShortened?: boolean;
}
