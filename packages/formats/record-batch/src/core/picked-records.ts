import { isTimestampMs, patchProducer } from "./batch-builder.ts";
import {
  BASE_OFFSET_POSITION,
  BASE_TIMESTAMP_POSITION,
  BATCH_HEADER_BYTES,
  BATCH_LENGTH_POSITION,
  BATCH_MAGIC,
  BATCH_PREFIX_BYTES,
  baseOffsetOf,
  compressionTypeOf,
  isSparse,
  LAST_OFFSET_DELTA_POSITION,
  LEADER_EPOCH_POSITION,
  MAGIC_POSITION,
  MAX_TIMESTAMP_POSITION,
  RECORD_COUNT_POSITION,
} from "./header.ts";
import { writeInt32, writeInt64 } from "./integers.ts";
import { plainSection, RecordCursor } from "./record-cursor.ts";
import { varintBytes, varlongBytes, writeVarint, writeVarlong } from "./varint.ts";

/** A copy of a record that no longer depends on its batch. */
export interface PickedRecord {
  readonly offset: number;
  readonly timestampMs: number;
  /** −1 for a record without a key. */
  readonly keyLength: number;
  /** The encoded record from its key's first byte on. */
  readonly bytes: Uint8Array;
}

/** The number of offsets in a batch must fit into a signed 32-bit integer. */
const OFFSET_DELTA_MAX = 2 ** 31 - 2;

/**
 * Copies the records at ascending offsets out of a batch, leaving out those that compaction has
 * removed. A compressed or malformed batch yields none. `copy` makes the copies.
 */
export function pickRecords(
  batch: Uint8Array,
  offsets: readonly number[],
  copy: (bytes: Uint8Array) => Uint8Array,
): PickedRecord[] {
  if (compressionTypeOf(batch, 0) !== "none") return [];
  const cursor = new RecordCursor(plainSection(batch, 0));
  const hasGaps = isSparse(batch, 0);
  const picked: PickedRecord[] = [];
  let reached = baseOffsetOf(batch, 0) - 1;
  for (const offset of offsets) {
    // Without gaps, a record's offset tells its place.
    if (!hasGaps) cursor.skip(offset - reached - 1);
    while (reached < offset) reached = cursor.next() ? cursor.offset : Infinity;
    if (reached === offset) picked.push(pickedAt(cursor, copy));
  }
  return cursor.isCorrupt ? [] : picked;
}

/** Copies the record at which a cursor stands. */
export function pickedAt(
  { offset, timestampMs, keyLength, bytes, keyStart, recordEnd }: RecordCursor,
  copy: (bytes: Uint8Array) => Uint8Array,
): PickedRecord {
  return { offset, timestampMs, keyLength, bytes: copy(bytes.subarray(keyStart, recordEnd)) };
}

/**
 * Encodes records as uncompressed batches with gaps, usually as one. The offsets ascend or descend.
 * The batches keep that order, while the records in each ascend.
 */
export function sparseBatchesOf(records: readonly PickedRecord[]): Uint8Array[] {
  const groups: PickedRecord[][] = [];
  for (const record of records) {
    const group = groups.at(-1);
    if (group !== undefined && canShareBatch(group[0] as PickedRecord, record)) group.push(record);
    else groups.push([record]);
  }
  return groups.map((group) => {
    const isDescending = (group[0]?.offset ?? 0) > (group[1]?.offset ?? Infinity);
    return encodeBatch(isDescending ? group.toReversed() : group);
  });
}

/** A Kafka producer can store any 64-bit time, whose distance to another would not be exact. */
function canShareBatch(one: PickedRecord, other: PickedRecord): boolean {
  if (Math.abs(other.offset - one.offset) > OFFSET_DELTA_MAX) return false;
  return isTimestampMs(one.timestampMs) && isTimestampMs(other.timestampMs);
}

function encodeBatch(records: readonly PickedRecord[]): Uint8Array {
  const first = records[0] as PickedRecord;
  const bodyBytesOf = ({ offset, timestampMs, keyLength, bytes }: PickedRecord): number =>
    1 +
    varlongBytes(timestampMs - first.timestampMs) +
    varintBytes(offset - first.offset) +
    varintBytes(keyLength) +
    bytes.length;
  const bodySizes = records.map(bodyBytesOf);
  const batch = new Uint8Array(
    bodySizes.reduce((sum, size) => sum + varintBytes(size) + size, BATCH_HEADER_BYTES),
  );
  let [position, maxTimestampMs, offsetDelta] = [BATCH_HEADER_BYTES, first.timestampMs, 0];
  for (const [at, { offset, timestampMs, keyLength, bytes }] of records.entries()) {
    offsetDelta = offset - first.offset;
    maxTimestampMs = Math.max(maxTimestampMs, timestampMs);
    // The byte after the length has the record's attributes, of which none are defined.
    position = writeVarint(batch, position, bodySizes[at] as number) + 1;
    position = writeVarlong(batch, position, timestampMs - first.timestampMs);
    position = writeVarint(batch, position, offsetDelta);
    position = writeVarint(batch, position, keyLength);
    batch.set(bytes, position);
    position += bytes.length;
  }
  writeInt64(batch, BASE_OFFSET_POSITION, first.offset);
  writeInt32(batch, BATCH_LENGTH_POSITION, batch.length - BATCH_PREFIX_BYTES);
  writeInt32(batch, LEADER_EPOCH_POSITION, -1);
  batch[MAGIC_POSITION] = BATCH_MAGIC;
  writeInt32(batch, LAST_OFFSET_DELTA_POSITION, offsetDelta);
  writeInt64(batch, BASE_TIMESTAMP_POSITION, first.timestampMs);
  writeInt64(batch, MAX_TIMESTAMP_POSITION, maxTimestampMs);
  writeInt32(batch, RECORD_COUNT_POSITION, records.length);
  // This also computes the checksum.
  patchProducer(batch, {});
  return batch;
}
