import { formatBytes } from "@stratalog/base";
import { countText, plural } from "./count-text.ts";

/** How far the scan of a query has read, and what it could not read. */
export interface ScanProgress {
  /** Records in the range of the query, before its filter. */
  readonly totalCount: number;
  readonly readCount: number;
  /** Matches among the records that were read, including those that no list has taken yet. */
  readonly foundCount: number;
  readonly readBytes: number;
  /** Records without JSON where the filter asks for a field. */
  readonly unreadCount: number;
  /** Records that their schema did not decode, and why not the first of them. */
  readonly undecodedCount: number;
  readonly undecodedWhy: string;
  /** Undecoded records that the filter left out, and might have found in their JSON. */
  readonly undecidedCount: number;
  /** By partition: why records of it are missing for good, or from the live rows. */
  readonly problems: ReadonlyMap<number, string>;
  /** By partition: why it cannot be read at present. `resume` tries these again. */
  readonly lost: ReadonlyMap<number, string>;
  /** Partitions that were resumed after rows of others had left, which breaks the order of time. */
  readonly late: ReadonlySet<number>;
  /** By partition: the end of the offsets that are counted. `tail` goes on from there. */
  readonly ends: ReadonlyMap<number, number>;
}

/** Whether matches may be missing even when the scan has read all that it can. */
export function hasGaps({ problems, lost, undecidedCount }: ScanProgress): boolean {
  return problems.size > 0 || lost.size > 0 || undecidedCount > 0;
}

/** Whether `foundCount` is the number of all matches. */
export function isCountFinal(progress: ScanProgress): boolean {
  return progress.readCount >= progress.totalCount && !hasGaps(progress);
}

/** "150 found in 50,000 of 50,000 records (2 MiB)", with "At least" until that is final. */
export function foundText(progress: ScanProgress): string {
  const { foundCount, readCount, totalCount, readBytes } = progress;
  const bound = foundCount === 0 ? "So far " : "At least ";
  const found = `${isCountFinal(progress) ? "" : bound}${countText(foundCount)} found`;
  return `${found} in ${countText(readCount)} of ${plural(totalCount, "record")} (${formatBytes(readBytes)})`;
}
