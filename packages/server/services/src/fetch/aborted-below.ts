import type { FetchResult } from "@stratalog/partition";

/** The aborted offsets that a read has passed if it is cut short at `nextOffset`. */
export function abortedBelow({ abortedSpans = [] }: FetchResult, nextOffset: number): number {
  return abortedSpans.reduce(
    (sum, span) => sum + (span.endOffset <= nextOffset ? span.count : 0),
    0,
  );
}
