import type { PartContext } from "@stratalog/partition";
import type { JobTable } from "../core/job-table.ts";
import type { ErasedJobs } from "../ports/partition-queues.ts";
import type { Inflate } from "./job-records.ts";

const READ_BYTES = 1024 * 1024;
const READ_OFFSETS = 1_024;

/** The locked jobs below an offset, ascending. */
export function lockedOffsets(jobs: JobTable, endOffset: number): readonly number[] {
  return [...jobs.runs(["locked"], 0, endOffset)].flatMap(({ offset, count }) =>
    Array.from({ length: count }, (_, at) => offset + at),
  );
}

/** Looks up which of some ascending offsets have no record. Damage rejects, and is not taken for that. */
export async function findErased(
  log: PartContext["state"]["log"],
  inflate: Inflate,
  asked: readonly number[],
): Promise<ErasedJobs> {
  const offsetBefore = log.erasedOffset ?? 0;
  const wanted = asked.filter((offset) => offset < offsetBefore);
  const found = new Set<number>();
  for (let at = 0; at < wanted.length;) {
    const offsets = wanted.slice(at, at + READ_OFFSETS);
    const { records, count } = await log.readRecords({ offsets, maxBytes: READ_BYTES, inflate });
    for (const { offset } of records) found.add(offset);
    at += count;
  }
  return {
    // A repair may have brought records back during the reads.
    erasedOffset: Math.min(offsetBefore, log.erasedOffset ?? 0),
    offsets: wanted.filter((offset) => !found.has(offset)),
  };
}
