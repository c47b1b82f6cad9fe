import { decodeUtf8, encodeUtf8, present } from "@stratalog/base";
import type { ProducerRecord } from "@stratalog/client";
import {
  ATTEMPTS_HEADER,
  BACKOFF_HEADER,
  decodeBatch,
  DUE_HEADER,
  PRIORITY_DEFAULT,
  PRIORITY_HEADER,
  type RecordHeader,
} from "@stratalog/record-batch";

/** What a producer meant by a record. The ledgers learn it from here, not from the headers. */
export interface SimJob {
  /** Its place among all jobs that were made, stored or not. It is the record's value. */
  readonly id: number;
  readonly key: string | undefined;
  readonly priority: number;
  readonly dueMs: number | undefined;
  readonly hasBadHeader: boolean;
  readonly attempts?: number | undefined;
  readonly backoffMs?: number | undefined;
}

const BAD_HEADERS: readonly RecordHeader[] = [
  { key: DUE_HEADER, value: encodeUtf8("tomorrow") },
  { key: DUE_HEADER, value: encodeUtf8("2030-01-01T00:00:00") },
  { key: DUE_HEADER, value: null },
  { key: PRIORITY_HEADER, value: encodeUtf8("10") },
];
/** Long enough for a batch to shrink when it is compressed. */
const VALUE_BYTES = 48;

/** The record of a job. */
export function recordOfJob(job: SimJob): Omit<ProducerRecord, "topic"> {
  const { id, key, priority, dueMs, attempts, backoffMs } = job;
  const headers: RecordHeader[] = [];
  if (priority !== PRIORITY_DEFAULT) {
    headers.push({ key: PRIORITY_HEADER, value: encodeUtf8(String(priority)) });
  }
  if (dueMs !== undefined) {
    const text = id % 4 === 0 ? new Date(dueMs).toISOString() : String(dueMs);
    headers.push({ key: DUE_HEADER, value: encodeUtf8(text) });
  }
  if (attempts !== undefined) {
    headers.push({ key: ATTEMPTS_HEADER, value: encodeUtf8(String(attempts)) });
  }
  if (backoffMs !== undefined) {
    headers.push({ key: BACKOFF_HEADER, value: encodeUtf8(String(backoffMs)) });
  }
  // Of two headers with one name the last counts.
  if (job.hasBadHeader) headers.push(present(BAD_HEADERS[id % BAD_HEADERS.length], "header"));
  const value = encodeUtf8(String(id).padEnd(VALUE_BYTES));
  return { key: key === undefined ? null : encodeUtf8(key), value, headers };
}

/** The offsets of a batch's records, with the ids of their jobs. */
export function jobIdsOf(batch: Uint8Array): readonly (readonly [offset: number, id: number])[] {
  return Array.from(decodeBatch(batch), ({ offset, value }) => [
    offset,
    Number(decodeUtf8(present(value ?? undefined, "value"))),
  ]);
}
