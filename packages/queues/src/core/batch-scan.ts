import { PRIORITY_DEFAULT, type RecordCursor } from "@stratalog/record-batch";
import { UNREADABLE } from "./failures.ts";
import type { JobRange } from "./job.ts";
import { type JobOptions, readJobOptions } from "./job-options.ts";
import { isSameRetry } from "./job-retry.ts";
import { endOf, RUN_JOBS_MAX } from "./job-run.ts";

/** Consecutive records with the same options and key hash. */
export interface FoundJobs extends JobRange, JobOptions {
  count: number;
  readonly keyHash: number;
}

/** The records that a queue wants to read next. */
export interface ScanRequest {
  readonly fromOffset: number;
  readonly endOffset: number;
  readonly wantsKeys: boolean;
  /** True when the records belong to folded jobs, which were scanned before. */
  readonly isRepeated: boolean;
  /** The scan ends early once it has found `runsMax` runs or `jobsMax` jobs. */
  readonly runsMax: number;
  readonly jobsMax: number;
}

/** All jobs between the request's `fromOffset` and `endOffset`. */
export interface ScanResult {
  readonly found: readonly FoundJobs[];
  readonly endOffset: number;
}

/**
 * Reads the options and keys of the requested records in one batch. `cursor` is undefined
 * when the batch cannot be opened.
 */
export function scanBatch(
  batch: JobRange,
  cursor: RecordCursor | undefined,
  request: ScanRequest,
): ScanResult {
  const found: FoundJobs[] = [];
  let endOffset = Math.min(endOf(batch), request.endOffset);
  let [nextOffset, jobCount] = [batch.offset, 0];
  // Always read to the end of the batch, because one malformed record makes all of it unreadable.
  while (cursor?.next() === true) {
    const { offset } = cursor;
    if (offset < nextOffset || offset >= endOf(batch)) return unreadable(batch, request);
    nextOffset = offset + 1;
    if (offset < request.fromOffset || offset >= endOffset) continue;
    add(found, cursor, request.wantsKeys);
    if (++jobCount >= request.jobsMax || found.length >= request.runsMax) endOffset = nextOffset;
  }
  return cursor === undefined || cursor.isCorrupt
    ? unreadable(batch, request)
    : { found, endOffset };
}

function add(found: FoundJobs[], cursor: RecordCursor, wantsKeys: boolean): void {
  const { offset } = cursor;
  const { priority, dueMs, retry, failure } = readJobOptions(cursor);
  const keyHash = wantsKeys ? keyHashOf(cursor) : 0;
  const last = found.at(-1);
  const isAlike = last?.dueMs === dueMs && last.priority === priority && last.keyHash === keyHash;
  const isNext = isAlike && endOf(last) === offset && (last.failure ?? failure) === undefined;
  if (isNext && last.count < RUN_JOBS_MAX && isSameRetry(last.retry, retry)) last.count++;
  else found.push({ offset, count: 1, priority, dueMs, keyHash, retry, failure });
}

/** Hashes the key with FNV-1a. A record without a key needs no order, so its offset is hashed. */
function keyHashOf({ bytes, keyStart, keyLength, offset }: RecordCursor): number {
  if (keyLength < 0) return Math.imul(offset, 0x9e3779b1) >>> 0;
  let hash = 0x811c9dc5;
  for (let at = keyStart; at < keyStart + keyLength; at++) {
    hash = Math.imul(hash ^ (bytes[at] ?? 0), 0x01000193);
  }
  return hash >>> 0;
}

function unreadable(batch: JobRange, request: ScanRequest): ScanResult {
  const offset = Math.max(batch.offset, request.fromOffset);
  const endOffset = Math.min(endOf(batch), request.endOffset, offset + RUN_JOBS_MAX);
  const message = "the records of its batch are malformed, or too large when decompressed";
  const failure = { code: UNREADABLE, message };
  const count = endOffset - offset;
  const jobs = { offset, count, priority: PRIORITY_DEFAULT, dueMs: 0, keyHash: 0, failure };
  return { found: count > 0 ? [jobs] : [], endOffset };
}
