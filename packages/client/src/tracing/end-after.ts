import type { SpanOutcome, TelemetrySpan } from "../ports/client-telemetry.ts";

/** Calls `work` at once, and ends the span with its outcome. A failure has no result. */
export async function endAfter<Result>(
  span: TelemetrySpan,
  work: () => Result | PromiseLike<Result>,
  recordOf?: (result?: Result) => SpanOutcome["record"],
): Promise<Result> {
  let result: Result;
  try {
    result = await work();
  } catch (error) {
    span.end({ record: recordOf?.(), failure: { error } });
    throw error;
  }
  span.end({ record: recordOf?.(result) });
  return result;
}
