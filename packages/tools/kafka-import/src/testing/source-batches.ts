import { BatchBuilder, patchBaseOffset } from "@stratalog/record-batch";

/** A batch as a source has it. A record is "key=value", or "key=" for a tombstone. */
export function sourceBatch(
  baseOffset: number,
  records: readonly string[],
  producer: { readonly producerId?: number; readonly isTransactional?: boolean } = {},
): Uint8Array {
  const fields = producer.producerId === undefined ? {} : { producerEpoch: 0, baseSequence: 0 };
  const builder = new BatchBuilder({ ...producer, ...fields });
  for (const [key = "", value = ""] of records.map((record) => record.split("="))) {
    builder.append({
      key: Buffer.from(key),
      value: value === "" ? null : Buffer.from(value),
      timestampMs: 1,
    });
  }
  const batch = builder.build();
  patchBaseOffset(batch, 0, baseOffset);
  return batch;
}

/** The end of a transaction, as Kafka stores it. */
export function markerBatch(
  offset: number,
  producerId: number,
  end: "abort" | "commit",
): Uint8Array {
  const builder = new BatchBuilder({
    producerId,
    producerEpoch: 0,
    isTransactional: true,
    isControl: true,
  });
  const key = Uint8Array.of(0, 0, 0, end === "abort" ? 0 : 1);
  builder.append({ key, value: new Uint8Array(6), timestampMs: 1 });
  const batch = builder.build();
  patchBaseOffset(batch, 0, offset);
  return batch;
}
