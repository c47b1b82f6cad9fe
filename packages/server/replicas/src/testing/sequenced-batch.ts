import { encodeUtf8 } from "@stratalog/base";
import { BatchBuilder } from "@stratalog/record-batch";

/** A batch of one record of producer 9. */
export function sequencedBatch(value: string, sequence: number): Uint8Array {
  const builder = new BatchBuilder({ producerId: 9, producerEpoch: 0, baseSequence: sequence });
  builder.append({ key: null, value: encodeUtf8(value), timestampMs: 1_000 + sequence });
  return builder.build();
}
