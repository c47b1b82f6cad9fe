import { CodedError, encodeUtf8 } from "@stratalog/base";
import type { JobRange, JobRetry } from "./job.ts";
import { endOf, type JobRun } from "./job-run.ts";
import { CODE_BYTES_MAX } from "./queue-limits.ts";

/** Limits how many records one scan reads for restored jobs. */
export const RESTORED_RUN_JOBS = 1_024;
/** A backup has fewer ranges, and this many fit into one command. */
const RANGES_MAX = 30_000;

export interface DeadJobs extends JobRange, Pick<JobRun, "priority" | "keyHash" | "failedCount"> {
  readonly sinceMs: number;
  readonly code: string;
  readonly isSuperseded?: boolean;
  readonly retry?: JobRetry;
}

/** The jobs below the offset at which a restored queue begins to scan. */
export interface EarlierJobs {
  readonly unfinished: readonly JobRange[];
  readonly dead: readonly DeadJobs[];
}

/**
 * Throws INVALID_REQUEST unless the jobs lie in `[startOffset, scannedTo)` and fit into a job table.
 * A replica that could not apply them would stop.
 */
export function checkEarlierJobs(
  { unfinished, dead }: EarlierJobs,
  room: { readonly startOffset: number; readonly scannedTo: number; readonly entriesMax: number },
): void {
  const all = [...unfinished, ...dead].toSorted((a, b) => a.offset - b.offset);
  checkWithin("the number of ranges", all.length, 0, RANGES_MAX);
  // A command stores each list in its own order.
  for (const ranges of [all, unfinished, dead]) {
    let end = room.startOffset;
    for (const range of ranges) {
      checkWithin("offset", range.offset, end, room.scannedTo - 1);
      checkWithin("count", range.count, 1, room.scannedTo - range.offset);
      end = endOf(range);
    }
  }
  const runCount = all.reduce((sum, { count }) => sum + Math.ceil(count / RESTORED_RUN_JOBS), 0);
  checkWithin("the number of entries", runCount, 0, room.entriesMax);
  // These are the widths of the fields of a `RunBlock`.
  for (const { count, priority, keyHash, failedCount, sinceMs, code, retry } of dead) {
    checkWithin("count", count, 1, 2 ** 16 - 1);
    checkWithin("priority", priority, 0, 2 ** 4 - 1);
    checkWithin("key_hash", keyHash, 0, 2 ** 32 - 1);
    checkWithin("failed_count", failedCount, 0, 2 ** 14 - 1);
    checkWithin("since_ms", sinceMs, 0, 2 ** 48 - 1);
    checkWithin("attempts", retry?.attempts ?? 1, 1, 2 ** 14 - 1);
    checkWithin("backoff_ms", retry?.backoffMs ?? 0, 0, 2 ** 40 - 2);
    checkWithin("the size of code", encodeUtf8(code).length, 0, CODE_BYTES_MAX);
  }
}

function checkWithin(name: string, value: number, min: number, max: number): void {
  if (Number.isSafeInteger(value) && value >= min && value <= max) return;
  const message = `imported jobs: ${name} must be an integer from ${min} to ${max}, not ${value}`;
  throw new CodedError("INVALID_REQUEST", message);
}
