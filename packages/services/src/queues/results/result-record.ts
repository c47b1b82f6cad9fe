// An entry is a record with the job's address as its key, and the other facts as JSON in a header.
import { decodeUtf8, encodeUtf8, present, shape } from "@stratalog/base";
import type { RecordInput, RecordView } from "@stratalog/record-batch";
import type { ResultEntry, ResultPlace } from "../../ports/result-log.ts";
import type { JobAddress } from "../job-query.ts";

const count = shape.integer(0);

/** The fields of an entry, without its value. */
export const RESULT_FACTS = {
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
const factsShape = shape.object(RESULT_FACTS);

export function resultKey({ partition, offset }: JobAddress): Uint8Array {
  return encodeUtf8(`${partition}/${offset}`);
}

export function resultRecord({ value, ...facts }: ResultEntry): RecordInput {
  const headers = [{ key: "job", value: encodeUtf8(JSON.stringify(facts)) }];
  return { key: resultKey(facts), value: value ?? null, headers, timestampMs: facts.finishedMs };
}

export function resultEntryOf({ offset, value, headers }: RecordView): ResultEntry & ResultPlace {
  const json = decodeUtf8(present(headers[0]?.value ?? undefined, "the header of a result"));
  const facts = factsShape.read(JSON.parse(json), "result");
  return { ...facts, value: value ?? undefined, position: offset };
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
