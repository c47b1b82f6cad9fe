import { CodedError } from "@stratalog/base";
import type { AppendCondition } from "../../core/produce-batch.ts";
import { fromPublicOffset } from "../../core/public-offset.ts";
import type { RecordContent } from "../producer/producer-record.ts";
import type { AppendOptions } from "./stream-types.ts";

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
    const id = ids[at];
    return {
      key,
      value: write(value, at),
      ...(own && { headers: own }),
      ...(id !== undefined && { id }),
      ...(timestamp !== undefined && { timestamp: timestampOf(value, timestamp) }),
    };
  });
  return { records, condition: { revision: revisionOf(options) } };
}

function timestampOf<Value>(value: Value, given: AppendOptions<Value>["timestamp"]): number | Date {
  const timestamp = typeof given === "function" ? given(value) : given;
  if (timestamp !== undefined && timestamp !== null) return timestamp;
  const advice = "return a Date or milliseconds since 1970 for each event";
  throw new CodedError("INVALID_REQUEST", `timestamp returned ${String(timestamp)}: ${advice}`);
}

/** The id of a whole append goes on its last event, whose offset is the revision. */
function idsOf(count: number, { id, ids }: Pick<AppendOptions<never>, "id" | "ids">) {
  if (ids === undefined || ids === null) {
    return Array.from({ length: count }, (_none, at) => (at === count - 1 ? id : undefined));
  }
  if (id !== undefined || ids.length !== count || ids.some((one) => one === undefined)) {
    throw new CodedError("INVALID_REQUEST", "append: pass one id, or ids with one for each event");
  }
  if (new Set(ids).size === count) return ids;
  throw new CodedError("MESSAGE_ID_CONFLICT", "two events of an append have the same id");
}

/** Undefined stands for any revision. Throws INVALID_REQUEST. */
export function revisionOf(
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
