import { baseOffsetOf, endOffsetOf, totalBytesOf } from "@stratalog/record-batch";
import type { TransactionTable } from "./transaction-table.ts";

/** `count` aborted offsets that end at `endOffset`, with no other batch between them. */
export interface AbortedSpan {
  readonly endOffset: number;
  readonly count: number;
}

/**
 * Leaves the aborted batches out of a read from `fromOffset`. An element with several batches is
 * cut around them, and nothing is copied.
 */
export function withoutAborted(
  elements: readonly Uint8Array[],
  fromOffset: number,
  transactions: Pick<TransactionTable, "isAborted">,
) {
  const batches: Uint8Array[] = [];
  const abortedSpans: { endOffset: number; count: number }[] = [];
  let span: (typeof abortedSpans)[number] | undefined;
  for (const element of elements) {
    let keptFrom = 0;
    for (let at = 0; at < element.length; at += totalBytesOf(element, at)) {
      if (!transactions.isAborted(element, at)) {
        span = undefined;
        continue;
      }
      if (at > keptFrom) batches.push(element.subarray(keptFrom, at));
      keptFrom = at + totalBytesOf(element, at);
      if (span === undefined) abortedSpans.push((span = { endOffset: 0, count: 0 }));
      span.endOffset = endOffsetOf(element, at);
      span.count += span.endOffset - Math.max(baseOffsetOf(element, at), fromOffset);
    }
    if (keptFrom === 0) batches.push(element);
    else if (keptFrom < element.length) batches.push(element.subarray(keptFrom));
  }
  const bytes = batches.reduce((sum, { length }) => sum + length, 0);
  const abortedCount = abortedSpans.reduce((sum, { count }) => sum + count, 0);
  return { batches, bytes, abortedCount, abortedSpans };
}
