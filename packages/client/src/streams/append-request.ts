import { CodedError } from "@stratalog/base";
import type { AppendCondition } from "../produce/core/produce-batch.ts";
import { fromPublicOffset } from "../core/public-offset.ts";
import type { RecordContent } from "../produce/producer-record.ts";
import type { AppendOptions } from "./stream-types.ts";

/** No key has this revision, so an append that expects it is never stored. */
export const IMPOSSIBLE_REVISION = Number.MAX_SAFE_INTEGER;

/** A record is filled in field by field, because spreads cost more than the rest of its encoding. */
type Draft<Value> = {
  -readonly [Field in keyof RecordContent]: RecordContent<Uint8Array, Value>[Field];
};

/** The records and the condition of an append. Throws INVALID_REQUEST. */
export function appendOf<Value, Written>(
  key: Uint8Array,
  values: readonly Value[],
  options: AppendOptions<Value>,
  write: (value: Value, at: number) => Written,
) {
  const { headers, timestamp } = options;
  const ids = idsOf(values.length, options);
  const records = values.map((value, at): RecordContent<Uint8Array, Written> => {
    const own = typeof headers === "function" ? headers(value) : headers;
    // The id of a whole append goes on its last event, whose offset is the revision.
    const id = ids ? ids[at] : at === values.length - 1 ? options.id : undefined;
    const record: Draft<Written> = { key, value: write(value, at) };
    if (own) record.headers = own;
    if (id !== undefined) record.id = id;
    if (timestamp !== undefined) record.timestamp = timestampOf(value, timestamp);
    return record;
  });
  return { records, condition: { revision: expectedOf(options) } };
}

function timestampOf<Value>(value: Value, given: AppendOptions<Value>["timestamp"]) {
  const timestamp = typeof given === "function" ? given(value) : given;
  if (timestamp !== undefined && timestamp !== null) return timestamp;
  const advice = "return a time, such as a Date, for each event";
  throw new CodedError("INVALID_REQUEST", `timestamp returned ${String(timestamp)}: ${advice}`);
}

/** The checked `ids`, if the append has them. */
function idsOf(count: number, { id, ids }: Pick<AppendOptions<never>, "id" | "ids">) {
  if (ids === undefined || ids === null) return undefined;
  if (id !== undefined || ids.length !== count || ids.some((one) => one === undefined)) {
    throw new CodedError("INVALID_REQUEST", "append: pass one id, or ids with one for each event");
  }
  if (new Set(ids).size === count) return ids;
  throw new CodedError("MESSAGE_ID_CONFLICT", "two events of an append have the same id");
}

/** Undefined stands for any revision. Throws INVALID_REQUEST. */
export function expectedOf(
  options: Pick<AppendOptions<never>, "expected">,
): AppendCondition["revision"] {
  const { expected } = options;
  if (expected === "none" || expected === "some") return expected;
  if (expected === "any" || !("expected" in options)) return undefined;
  // A revision that got lost on its way here must not turn the check off.
  if (expected !== undefined && expected !== null) return fromPublicOffset(expected, "expected");
  const advice = 'pass a revision, "none", "some" or "any"';
  throw new CodedError("INVALID_REQUEST", `expected is ${String(expected)}: ${advice}`);
}
