// An entry is a record with the job's address as its key, and the other fields as JSON in a header.
import { decodeUtf8, present, shape } from "@stratalog/base";
import { ERASE_HEADER, type RecordInput, type RecordView } from "@stratalog/record-batch";
import type { ResultEntry, ResultPlace } from "../../ports/result-log.ts";
import type { JobAddress } from "../job-query.ts";

const count = shape.integer(0);

/** The fields of an entry, without its value. */
export const RESULT_FIELDS = {
  partition: count,
  offset: count,
  term: count,
  token: count,
  attempt: count,
  worker: shape.text,
  startedMs: count,
  finishedMs: count,
  isNull: shape.optional<boolean | undefined>(shape.flag),
  problem: shape.optional<string | undefined>(shape.text),
};
const headerShape = shape.object(RESULT_FIELDS);

/**
 * A copy of an entry with another value. The fields are listed, because object spread would cost
 * several times as much as everything else that a job needs.
 */
export function withResultValue<Value>(
  entry: Omit<ResultEntry, "value">,
  value: Value,
): Omit<ResultEntry, "value"> & { readonly value: Value } {
  const {
    partition,
    offset,
    term,
    token,
    attempt,
    worker,
    startedMs,
    finishedMs,
    isNull,
    problem,
  } = entry;
  return {
    partition,
    offset,
    term,
    token,
    attempt,
    worker,
    startedMs,
    finishedMs,
    isNull,
    problem,
    value,
  };
}

// `Buffer.from` takes short texts from a pool, where `TextEncoder` allocates memory for each.
export function resultKey({ partition, offset }: JobAddress): Uint8Array {
  return Buffer.from(`${partition}/${offset}`);
}

export function resultRecord(entry: ResultEntry): RecordInput {
  const json = JSON.stringify(withResultValue(entry, undefined));
  const headers = [{ key: "job", value: Buffer.from(json) }];
  return {
    key: resultKey(entry),
    value: entry.value ?? null,
    headers,
    timestampMs: entry.finishedMs,
  };
}

/** The record that erases all earlier entries of a job. */
export function resultMark(job: JobAddress, timestampMs: number): RecordInput {
  const headers = [{ key: ERASE_HEADER, value: null }];
  return { key: resultKey(job), value: null, headers, timestampMs };
}

/** An entry without a value is a tombstone too, so only the header tells a mark from it. */
export function isResultMark({ headers }: RecordView): boolean {
  return headers[0]?.key === ERASE_HEADER;
}

/** The place of an entry or a mark. */
export function resultPlaceOf({ key, offset: position, timestampMs }: RecordView): ResultPlace {
  const [partition, offset] = decodeUtf8(present(key ?? undefined, "the key of a result")).split(
    "/",
  );
  return {
    partition: Number(partition),
    offset: Number(offset),
    position,
    finishedMs: timestampMs,
  };
}

export function resultEntryOf({ offset, value, headers }: RecordView): ResultEntry & ResultPlace {
  const json = decodeUtf8(present(headers[0]?.value ?? undefined, "the header of a result"));
  const fields = headerShape.read(JSON.parse(json), "result");
  return { ...fields, value: value ?? undefined, position: offset };
}

/**
 * Whether `entry` is of a later attempt than `other`. No attempt follows the one that succeeded,
 * but the entry of an earlier one may reach the log later. Offsets and tokens repeat after a
 * restore or a recovery. Terms do not, so they are compared first.
 */
export function outranks(entry: ResultEntry, other: ResultEntry): boolean {
  return entry.term === other.term ? entry.token > other.token : entry.term > other.term;
}

/** About how many bytes an entry takes in a batch or a message. */
export function resultBytes({ value, problem = "" }: ResultEntry): number {
  return 300 + (value?.length ?? 0) + 3 * problem.length;
}
