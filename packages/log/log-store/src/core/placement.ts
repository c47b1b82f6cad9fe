import type { SegmentInfo } from "./checkpoint-format.ts";

/** A SEGMENTS record of the write-ahead log (WAL), with the state of the replay that met it. */
export interface Placement {
  /** The group's newest segments, which were synced before the record was written. */
  readonly segments: readonly SegmentInfo[];
  /** First index of the log. */
  readonly firstIndex: number;
  /** Segments recorded earlier hold up to this index. A truncation lowers it, a reset to −1. */
  readonly keptIndex: number;
}

/** The segments of a group: those of its checkpoint, updated by the WAL's later records. */
export function placeSegments(
  stored: readonly SegmentInfo[],
  placements: readonly Placement[],
): readonly SegmentInfo[] {
  if (placements.length === 0) return stored;
  const list = [...stored];
  for (const { segments, firstIndex, keptIndex } of placements) {
    list.length = list.findLastIndex(({ lastIndex }) => lastIndex <= keptIndex) + 1;
    for (const info of segments) {
      // A checkpoint can be newer than a record's older segments, for example after retention.
      if (info.lastIndex <= (list.at(-1)?.lastIndex ?? firstIndex - 1)) continue;
      if (list.at(-1)?.baseIndex === info.baseIndex) list.pop();
      list.push(info);
    }
  }
  return list.map((info, at) => (at + 1 < list.length ? sealed(info) : info));
}

function sealed(info: SegmentInfo): SegmentInfo {
  return info.isSealed ? info : { ...info, isSealed: true };
}
