import {
  type BatchHeader,
  baseSequenceOf,
  logAppendTimeOf,
  producerEpochOf,
  producerIdOf,
} from "@stratalog/record-batch";
import type { BatchIdentity } from "./producer-history.ts";

/** The producer fields of a header; undefined when the batch is not idempotent. */
export function identityOf(
  header: Pick<BatchHeader, "producerId" | "producerEpoch" | "baseSequence" | "recordCount">,
  logAppendTimeMs?: number,
): BatchIdentity | undefined {
  if (header.producerId < 0 || header.baseSequence < 0) return undefined;
  return {
    producerId: header.producerId,
    epoch: header.producerEpoch,
    firstSequence: header.baseSequence,
    recordCount: header.recordCount,
    logAppendTimeMs,
  };
}

/** The identity of a batch in the log. Compaction removes records, but not their sequences. */
export function storedIdentity(frame: {
  readonly payload: Uint8Array;
  readonly span: number;
}): BatchIdentity | undefined {
  const header = {
    producerId: producerIdOf(frame.payload, 0),
    producerEpoch: producerEpochOf(frame.payload, 0),
    baseSequence: baseSequenceOf(frame.payload, 0),
    recordCount: frame.span,
  };
  return identityOf(header, logAppendTimeOf(frame.payload));
}
