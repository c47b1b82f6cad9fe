import { BATCH_HEADER_BYTES, recordCountOf, totalBytesOf } from "./header.ts";

const RECORDS_MAX = 32_768;
const NULL = 1;
/** The first number that takes three bytes as a varint. */
const TWO_BYTES_END = 0x4000;
/** A timestamp's delta of more bytes is no delta of real times. */
const DELTA_BYTES_MAX = 7;

/**
 * Finds the keys of an uncompressed batch whose records have no headers. One loop over the batch
 * takes a third of the time of a `RecordCursor`, which remains the reader of all other batches.
 */
export class BareKeys {
  /** By the record's place in the batch; valid until the next `scan`. */
  readonly offsetDeltas = new Int32Array(RECORDS_MAX);
  readonly keyStarts = new Int32Array(RECORDS_MAX);
  /** −1 for a record without a key. */
  readonly keyLengths = new Int32Array(RECORDS_MAX);
  /** 1 for a record without a value. */
  readonly tombstones = new Uint8Array(RECORDS_MAX);

  /**
   * The number of records of a batch that lies whole in `bytes`. Undefined when they have headers,
   * are very many, have 8 KiB or more, or are malformed.
   */
  scan(bytes: Uint8Array): number | undefined {
    const { offsetDeltas, keyStarts, keyLengths, tombstones } = this;
    const count = recordCountOf(bytes, 0);
    const end = totalBytesOf(bytes, 0);
    if (count < 0 || count > RECORDS_MAX) return undefined;
    let at = BATCH_HEADER_BYTES;
    for (let record = 0; record < count; record++) {
      // Each field is read as a zigzag number, in which 1 is null and no other odd one is valid.
      // A function for it would have to return the position too, and double the loop's time.
      let body = bytes[at++] as number;
      if (body >= 0x80) body += ((bytes[at++] as number) - 1) << 7;
      const recordEnd = at + (body >> 1);
      const timestampStart = ++at;
      while ((bytes[at++] as number) >= 0x80);
      if (at - timestampStart > DELTA_BYTES_MAX) return undefined;
      let offset = bytes[at++] as number;
      if (offset >= 0x80) offset += ((bytes[at++] as number) - 1) << 7;
      if (offset >= TWO_BYTES_END) offset += ((bytes[at++] as number) - 1) << 14;
      let key = bytes[at++] as number;
      if (key >= 0x80) key += ((bytes[at++] as number) - 1) << 7;
      offsetDeltas[record] = offset >> 1;
      keyStarts[record] = at;
      keyLengths[record] = key === NULL ? -1 : key >> 1;
      at += key >> 1;
      let value = bytes[at++] as number;
      if (value >= 0x80) value += ((bytes[at++] as number) - 1) << 7;
      tombstones[record] = value === NULL ? 1 : 0;
      at += value >> 1;
      const all = body | offset | (key === NULL ? 0 : key) | (value === NULL ? 0 : value);
      const isLong = (body | key | value | (offset >> 7)) >= TWO_BYTES_END;
      if ((all & 1) === 1 || isLong || bytes[at] !== 0 || at + 1 !== recordEnd) return undefined;
      at = recordEnd;
    }
    return at === end ? count : undefined;
  }
}
