/** The leader's offsets, against which a fetch offset is checked. */
export interface FetchBounds {
  readonly logStartOffset: number;
  /** End of what the reader may see: the stable offset, or the high watermark. */
  readonly readEndOffset: number;
  /** End of the leader's log, including uncommitted records. */
  readonly logEndOffset: number;
}

/**
 * readable: there are records to read. wait: at or above their end, but not past the end of
 * the log.
 *
 * The end of the log decides, not the high watermark: the watermark of a new leader may lag behind
 * its predecessor's, and a consumer must not be reset for that.
 */
export type FetchPosition = "readable" | "wait" | "below-start" | "past-end";

/** Where an offset is in relation to the records that may be read. */
export function fetchPosition(offset: number, bounds: FetchBounds): FetchPosition {
  if (offset < bounds.logStartOffset) return "below-start";
  if (offset < bounds.readEndOffset) return "readable";
  return offset <= bounds.logEndOffset ? "wait" : "past-end";
}
