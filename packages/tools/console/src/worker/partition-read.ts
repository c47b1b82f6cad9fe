import { CodedError, retry } from "@stratalog/base";
import {
  baseOffsetOf,
  endOffsetOf,
  isControl,
  type RecordView,
  totalBytesOf,
} from "@stratalog/record-batch";
import { browserTimers } from "../browser/browser-time.ts";
import { fetchStoredBatches } from "../data/api.ts";
import { decodeStoredBatch } from "./batch-decoding.ts";

/** The gateway's limit for one read. */
export const BLOCK_BYTES_MAX = 1024 * 1024;
/** Batches beyond this much decompressed data are left to the next read. */
const PLAIN_BYTES_MAX = 8 * 1024 * 1024;
/** Enough to outlast the election after a broker's death. */
const RETRIES = { maxAttempts: 4, backoff: { firstMs: 100, factor: 4, maxMs: 1_000 } };

/** The offsets [start, end) of a partition. */
export interface OffsetSpan {
  readonly partition: number;
  readonly start: number;
  readonly end: number;
}

/** The records of whole batches, whose offsets are [start, end). */
export interface RecordBlock {
  readonly start: number;
  readonly end: number;
  readonly records: readonly RecordView[];
  readonly sizeBytes: number;
  /** Why a batch among them was left out. */
  readonly problem: string | undefined;
}

/**
 * Reads the first batches of a span, or passes offsets that have none. The block may reach beyond
 * both ends of the span.
 */
export async function readBlock(
  topic: string,
  span: OffsetSpan,
  maxBytes = BLOCK_BYTES_MAX,
): Promise<RecordBlock> {
  const { partition, start: offset } = span;
  const { batches, nextOffset } = await fetchPatiently({ topic, partition, offset, maxBytes });
  const decoded: RecordView[][] = [];
  let [end, sizeBytes] = [offset, 0];
  let problem: string | undefined;
  let at = 0;
  while (at < batches.length && end < span.end && sizeBytes < PLAIN_BYTES_MAX) {
    const batch = batches.subarray(at, at + totalBytesOf(batches, at));
    at += batch.length;
    end = endOffsetOf(batch, 0);
    if (isControl(batch, 0)) continue;
    try {
      const plain = await decodeStoredBatch(batch);
      decoded.push(plain.records);
      sizeBytes += plain.sizeBytes;
    } catch (error) {
      problem = `offsets ${baseOffsetOf(batch, 0)} to ${end - 1} cannot be read: ${CodedError.from(error).message}`;
    }
  }
  return {
    start: batches.length === 0 ? offset : Math.min(offset, baseOffsetOf(batches, 0)),
    // The broker has left out aborted batches after the last one.
    end: at < batches.length ? end : Math.max(end, nextOffset),
    records: decoded.flat(),
    sizeBytes,
    problem,
  };
}

export function recordsWithin(
  { records }: RecordBlock,
  start: number,
  end: number,
): readonly RecordView[] {
  return records.filter(({ offset }) => offset >= start && offset < end);
}

function fetchPatiently(read: Parameters<typeof fetchStoredBatches>[0]) {
  const attempt = async () => {
    const fetched = await fetchStoredBatches(read);
    if (fetched.batches.length > 0 || fetched.nextOffset > read.offset) return fetched;
    throw new CodedError("OFFSET_NOT_AVAILABLE", `there is no record at offset ${read.offset} yet`);
  };
  const shouldRetry = (error: unknown): boolean => CodedError.from(error).retriable;
  return retry(attempt, { ...RETRIES, timers: browserTimers, shouldRetry });
}
