/**
 * With offset 0, this metadata says that a group reads a partition from its first remaining record.
 * The number of that record would make the group fail once retention has deleted it.
 */
export const FIRST_RECORD_METADATA = "new group: start at the first record";

/** Where a group goes on in a partition: at an offset, or at the first remaining record. */
export type GroupPlace = number | "first";

/** What a group's coordinator says about one partition. */
interface StoredPlace {
  /** Negative: nothing is committed. */
  readonly offset: number;
  readonly metadata: string;
  readonly fromFirst?: boolean;
}

/** Undefined if the group has stored nothing, so that its next consumer's options decide. */
export function groupPlaceOf({ offset, metadata, fromFirst }: StoredPlace): GroupPlace | undefined {
  if (offset < 0) return fromFirst === true ? "first" : undefined;
  return offset === 0 && metadata === FIRST_RECORD_METADATA ? "first" : offset;
}

/** The offset that a place stands for, in a partition whose first record is at `start`. */
export function nextOffsetAt(place: GroupPlace, start: number): number {
  return place === "first" ? start : place;
}
