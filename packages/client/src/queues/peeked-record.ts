import type { WireRecord } from "@stratalog/protocol";
import { ConsumedRecord, type RecordOrigin } from "../core/consumed-record.ts";
import { copyBytes } from "../core/copy-bytes.ts";
import { asBuffer } from "../runtime/as-buffer.ts";

/** A record that a broker has decoded, in the form of those that come in batches. */
export function consumedRecordOf<Key, Value, Null extends null = null>(
  origin: RecordOrigin<Key, Value>,
  record: WireRecord,
): ConsumedRecord<Key, Value, Null> {
  // The records of one answer share a buffer, which a transfer of one value would detach.
  const fields = [record.key, record.value].map((bytes) => bytes && copyBytes(asBuffer(bytes)));
  return new ConsumedRecord(origin, {
    offset: record.offset,
    timestampMs: record.timestampMs ?? -1,
    // A start is a place in `fields` here.
    views: { of: (start) => fields[start] ?? null },
    keyStart: 0,
    keyLength: record.key?.length ?? -1,
    valueStart: 1,
    valueLength: record.value?.length ?? -1,
    headers: () =>
      record.headers.map(({ key, value }) => ({
        key,
        value: value ? copyBytes(asBuffer(value)) : null,
      })),
  });
}
