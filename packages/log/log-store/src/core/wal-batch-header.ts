import { crc32c, readUint32, writeInt16, writeInt32, writeInt64 } from "@stratalog/record-batch";
import { readUint16, readUint64 } from "./bytes.ts";

// WAL batch header, 64 bytes, big-endian, always at a multiple of 512 in its file:
//
//   0  4  magic "SWAL"                        32  8  number of records
//   4  2  version 1                           40  8  replayFrom: recovery must begin there
//   6  2  flags: 1 head of a file, 2 seal     48  4  bytes of the table, head records first
//   8  8  file number                         52  4  bytes of the payloads after the table
//  16  8  batch number, never used twice      56  4  CRC-32C of the table, seeded (see below)
//  24  8  syncedThrough: known durable then   60  4  CRC-32C of [0, 60), seeded (see below)
//
// A recycled file gets a new number and keeps its old bytes. Both checksums are seeded with the
// file number, so old batches never validate.
const MAGIC = 0x5357414c;
const VERSION = 1;
const HEAD_FLAG = 1;
const SEAL_FLAG = 2;

/** Size of the header of a WAL batch. */
export const WAL_BATCH_HEADER_BYTES = 64;
/**
 * Batches begin at multiples of this, which makes the search for the next batch after damage cheap.
 */
export const WAL_ALIGNMENT_BYTES = 512;

/** Header of a batch. Batch numbers grow by one across all files. */
export interface WalBatchHeader {
  readonly fileNumber: number;
  readonly batch: number;
  /** Every batch up to this one was synced before this batch was written. */
  readonly syncedThrough: number;
  /** The batch at which recovery begins; always the first batch of a file. */
  readonly replayFrom: number;
  readonly recordCount: number;
  /** Size of the table, which follows the header and lists the batch's records. */
  readonly tableBytes: number;
  readonly payloadBytes: number;
  readonly tableCrc: number;
  /** First batch of its file: its first records are the hard states of all groups. */
  readonly isHead: boolean;
  /** Written and synced by a clean stop, so this batch itself is durable. */
  readonly isSeal: boolean;
}

/** The checksum seed of a file number, from both halves of the number. */
export function checksumSeed(fileNumber: number): number {
  return (fileNumber ^ Math.floor(fileNumber / 0x1_0000_0000)) >>> 0;
}

export function encodeWalBatchHeader(header: WalBatchHeader): Uint8Array {
  const bytes = new Uint8Array(WAL_BATCH_HEADER_BYTES);
  writeInt32(bytes, 0, MAGIC);
  writeInt16(bytes, 4, VERSION);
  writeInt16(bytes, 6, (header.isHead ? HEAD_FLAG : 0) | (header.isSeal ? SEAL_FLAG : 0));
  writeInt64(bytes, 8, header.fileNumber);
  writeInt64(bytes, 16, header.batch);
  writeInt64(bytes, 24, header.syncedThrough);
  writeInt64(bytes, 32, header.recordCount);
  writeInt64(bytes, 40, header.replayFrom);
  writeInt32(bytes, 48, header.tableBytes);
  writeInt32(bytes, 52, header.payloadBytes);
  writeInt32(bytes, 56, header.tableCrc);
  writeInt32(bytes, 60, crc32c(bytes, 0, 60, checksumSeed(header.fileNumber)));
  return bytes;
}

/**
 * Decodes the header at a position of a file; "later" when a later release wrote it, undefined when
 * there is no valid header of this file number.
 */
export function decodeWalBatchHeader(
  bytes: Uint8Array,
  position: number,
  fileNumber: number,
): WalBatchHeader | "later" | undefined {
  if (bytes.length - position < WAL_BATCH_HEADER_BYTES) return undefined;
  if (readUint32(bytes, position) !== MAGIC) return undefined;
  const crc = crc32c(bytes, position, position + 60, checksumSeed(fileNumber));
  if (crc !== readUint32(bytes, position + 60)) return undefined;
  if (readUint64(bytes, position + 8) !== fileNumber) return undefined;
  if (readUint16(bytes, position + 4) !== VERSION) return "later";
  const flags = readUint16(bytes, position + 6);
  return {
    fileNumber,
    batch: readUint64(bytes, position + 16),
    syncedThrough: readUint64(bytes, position + 24),
    recordCount: readUint64(bytes, position + 32),
    replayFrom: readUint64(bytes, position + 40),
    tableBytes: readUint32(bytes, position + 48),
    payloadBytes: readUint32(bytes, position + 52),
    tableCrc: readUint32(bytes, position + 56),
    isHead: (flags & HEAD_FLAG) !== 0,
    isSeal: (flags & SEAL_FLAG) !== 0,
  };
}
