import type { TraceCarrier } from "../ports/client-telemetry.ts";
import { copyWith, headerList, type ProducerRecord } from "../produce/producer-record.ts";

type Sent = Pick<ProducerRecord, "headers">;

/**
 * A copy of the record with the trace headers that it lacks. A record with its own trace context
 * stays as it is, as the semantic conventions ask. So does an invalid one, which is then refused.
 */
export function withTraceHeaders<Given extends Sent>(
  record: Given,
  trace: Readonly<Record<string, string>>,
): Given {
  const own = headersOf(record);
  if (own === undefined || hasContext(own)) return record;
  const added = headerList(trace).filter(({ key }) => !own.some((header) => header?.key === key));
  // The trace comes first, because a redrive drops everything after a dead letter's `dlq.topic`.
  return added.length === 0 ? record : copyWith(record, { headers: [...added, ...own] });
}

/** The records that the application has given a trace context. */
export function ownContexts(records: readonly Sent[]): readonly TraceCarrier[] {
  return records
    .map((record) => ({ headers: headersOf(record) ?? [] }))
    .filter(({ headers }) => hasContext(headers));
}

function hasContext(headers: TraceCarrier["headers"]): boolean {
  return headers.some((header) => header?.key === "traceparent");
}

/** Undefined if the record or its headers are invalid. */
function headersOf(record: Sent): TraceCarrier["headers"] | undefined {
  if (typeof record !== "object" || record === null) return undefined;
  try {
    return record.headers ? headerList(record.headers) : [];
  } catch {
    return undefined;
  }
}
