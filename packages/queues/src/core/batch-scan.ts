import { decodeUtf8, encodeUtf8 } from "@stratalog/base";
import {
  DUE_HEADER,
  parseDueMs,
  parsePriority,
  PRIORITY_DEFAULT,
  PRIORITY_HEADER,
  type RecordCursor,
} from "@stratalog/record-batch";
import { truncateFailure, INVALID_HEADER, UNREADABLE } from "./failures.ts";
import type { JobFailure, JobRange } from "./job.ts";
import { endOf, RUN_JOBS_MAX } from "./job-run.ts";

const DUE_NAME = encodeUtf8(DUE_HEADER);
const PRIORITY_NAME = encodeUtf8(PRIORITY_HEADER);
const SHOWN_BYTES_MAX = 40;

/** Consecutive records with the same priority, due time and key hash. */
export interface FoundJobs extends JobRange {
  count: number;
  readonly priority: number;
  /** 0 for jobs that are not delayed. */
  readonly dueMs: number;
  readonly keyHash: number;
  /** Set when the records are invalid as jobs. They then become dead letters at once. */
  readonly failure: JobFailure | undefined;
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
 * Reads times, priorities and keys of the requested records in one batch. `cursor` is undefined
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
  const dueValue = cursor.header(DUE_NAME);
  const priorityValue = cursor.header(PRIORITY_NAME);
  const dueMs = dueValue === undefined ? 0 : parseDueMs(dueValue);
  const priority = priorityValue === undefined ? PRIORITY_DEFAULT : parsePriority(priorityValue);
  const keyHash = wantsKeys ? keyHashOf(cursor) : 0;
  if (dueMs === undefined || priority === undefined) {
    const failure =
      dueMs === undefined
        ? invalid(DUE_HEADER, dueValue, "milliseconds since 1970, or an ISO 8601 time with a zone")
        : invalid(PRIORITY_HEADER, priorityValue, "a digit from 0 to 9");
    const kept = priority ?? PRIORITY_DEFAULT;
    found.push({ offset, count: 1, priority: kept, dueMs: 0, keyHash, failure });
    return;
  }
  const last = found.at(-1);
  const isAlike = last?.dueMs === dueMs && last.priority === priority && last.keyHash === keyHash;
  const isNext = isAlike && endOf(last) === offset && last.failure === undefined;
  if (isNext && last.count < RUN_JOBS_MAX) last.count++;
  else found.push({ offset, count: 1, priority, dueMs, keyHash, failure: undefined });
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

function invalid(name: string, value: Uint8Array | null | undefined, wanted: string): JobFailure {
  const shown = value ? JSON.stringify(decodeUtf8(value.subarray(0, SHOWN_BYTES_MAX))) : "null";
  const message = `the header ${name} must be ${wanted}, not ${shown}`;
  return truncateFailure({ code: INVALID_HEADER, message });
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
