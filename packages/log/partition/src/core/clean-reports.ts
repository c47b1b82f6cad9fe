/** What a replica tells the others of its partition about its compaction. */
export interface CleanReport {
  readonly group: number;
  readonly replica: number;
  /** Below this offset the replica has each key once, durably. */
  readonly cleanOffset: number;
  /** Every replica that its broker knows of, also those that are still being copied. */
  readonly placed: readonly number[];
}

/**
 * The offset below which no replica of a partition has a superseded record; undefined while one has
 * not reported. A tombstone there has done its work on every replica.
 *
 * A broker gives records only to replicas that it knows of. So a replica that no report names gets
 * all its records after these reports, however old the asker's metadata is.
 */
export function agreedOffset(reports: readonly CleanReport[]): number | undefined {
  const reported = new Set(reports.map(({ replica }) => replica));
  const isComplete = reports.every(({ placed }) => placed.every((each) => reported.has(each)));
  return isComplete ? Math.min(...reports.map(({ cleanOffset }) => cleanOffset)) : undefined;
}
