import { fnv1a } from "@stratalog/base";
import {
  baseOffsetOf,
  compressionTypeOf,
  endOffsetOf,
  isControl,
  openBatch,
  PRIORITY_DEFAULT,
  type RecordCursor,
} from "@stratalog/record-batch";
import { UNREADABLE } from "./failures.ts";
import type { JobRange } from "./job.ts";
import { type JobOptions, readJobOptions } from "./job-options.ts";
import { isSameRetry } from "./job-retry.ts";
import { endOf, RUN_JOBS_MAX } from "./job-run.ts";
import { uniqueHashOf } from "./unique/job-key.ts";

/** Consecutive records with the same options and key hash. */
export interface FoundJobs extends JobRange, JobOptions {
  count: number;
  readonly keyHash: number;
  /** With `wantsKeyBytes`, a view of the key of a single record. */
  readonly key?: Uint8Array | undefined;
}

/** The records that a queue wants to read next. */
export interface ScanRequest {
  readonly fromOffset: number;
  readonly endOffset: number;
  readonly wantsKeys: boolean;
  /** With `wantsKeys`, the records without a key share the hash 0, which no key has. */
  readonly groupsKeyless?: boolean;
  readonly wantsKeyBytes: boolean;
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

/** Scans a batch that was decompressed. If it is still compressed, it is unreadable. */
export function scanPlainBatch(batch: Uint8Array, request: ScanRequest): ScanResult {
  const [offset, endOffset] = [baseOffsetOf(batch, 0), endOffsetOf(batch, 0)];
  if (isControl(batch, 0)) return { found: [], endOffset };
  const opened = compressionTypeOf(batch, 0) === "none" ? openBatch(batch) : undefined;
  const cursor = opened?.ok === true ? opened.cursor : undefined;
  return scanBatch({ offset, count: endOffset - offset }, cursor, request);
}

/**
 * Reads the options and keys of the requested records in one batch. `cursor` is undefined
 * when the batch cannot be opened.
 */
function scanBatch(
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
    add(found, cursor, request);
    if (++jobCount >= request.jobsMax || found.length >= request.runsMax) endOffset = nextOffset;
  }
  return cursor === undefined || cursor.isCorrupt
    ? unreadable(batch, request)
    : { found, endOffset };
}

function add(found: FoundJobs[], cursor: RecordCursor, request: ScanRequest): void {
  const { offset } = cursor;
  const { priority, dueMs, retry, failure } = readJobOptions(cursor);
  const key = request.wantsKeyBytes ? keyOf(cursor) : undefined;
  const keyHash = key ? uniqueHashOf(key) : request.wantsKeys ? keyHashOf(cursor, request) : 0;
  const last = key === undefined ? found.at(-1) : undefined;
  const isAlike = last?.dueMs === dueMs && last.priority === priority && last.keyHash === keyHash;
  const isNext =
    isAlike && !last.key && endOf(last) === offset && (last.failure ?? failure) === undefined;
  if (isNext && last.count < RUN_JOBS_MAX && isSameRetry(last.retry, retry)) last.count++;
  else found.push({ offset, count: 1, priority, dueMs, keyHash, key, retry, failure });
}

function keyOf({ bytes, keyStart, keyLength }: RecordCursor): Uint8Array | undefined {
  return keyLength < 0 ? undefined : bytes.subarray(keyStart, keyStart + keyLength);
}

function keyHashOf(cursor: RecordCursor, { groupsKeyless = false }: ScanRequest): number {
  const { bytes, keyStart, keyLength, offset } = cursor;
  // A record without a key needs no order, so an ordered queue hashes its offset.
  if (keyLength < 0) return groupsKeyless ? 0 : Math.imul(offset, 0x9e3779b1) >>> 0;
  const hash = fnv1a(bytes, keyStart, keyStart + keyLength);
  return groupsKeyless ? Math.max(1, hash) : hash;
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
