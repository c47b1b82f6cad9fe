import { type CodedError, laterRelease } from "@stratalog/base";
import { crc32c } from "@stratalog/record-batch";
import { alignUp } from "./bytes.ts";
import { walFileName } from "./file-names.ts";
import { payloadIsIntact } from "./frame-codec.ts";
import {
  decodeWalBatchHeader,
  checksumSeed,
  WAL_ALIGNMENT_BYTES,
  WAL_BATCH_HEADER_BYTES,
  type WalBatchHeader,
} from "./wal-batch-header.ts";
import { decodeWalRecords } from "./wal-records.ts";

/** A batch with a valid header, found in a WAL file. */
export interface FoundBatch {
  readonly header: WalBatchHeader;
  /** Byte in the file at which the batch begins. */
  readonly position: number;
  /** Whether the record table is complete and matches its checksum. */
  readonly isTableIntact: boolean;
  /** Positions in the record list of the entries whose payload does not match its checksum. */
  readonly brokenEntries: readonly number[];
}

/**
 * Finds every batch of a WAL file. Where no batch begins, the search continues at the next aligned
 * position: a batch found after damage proves that the damage is not a torn tail. Throws
 * UNSUPPORTED_VERSION at a batch of a later release, which must not be cut like a torn one.
 */
export function scanWalFile(bytes: Uint8Array, fileNumber: number): readonly FoundBatch[] {
  const found: FoundBatch[] = [];
  let position = 0;
  while (position + WAL_BATCH_HEADER_BYTES <= bytes.length) {
    const header = decodeWalBatchHeader(bytes, position, fileNumber);
    if (header === undefined) {
      position += WAL_ALIGNMENT_BYTES;
      continue;
    }
    if (header === "later") throw laterBatch(position, fileNumber);
    const batch = examineBatch(bytes, position, header);
    found.push(batch);
    // The lengths in a valid header are right even when the rest of the batch is torn.
    position += alignUp(batchBytes(header), WAL_ALIGNMENT_BYTES);
  }
  return found;
}

/** Size of a batch in its file, before alignment. */
export function batchBytes(header: WalBatchHeader): number {
  return WAL_BATCH_HEADER_BYTES + header.tableBytes + header.payloadBytes;
}

function laterBatch(position: number, fileNumber: number): CodedError {
  return laterRelease(`the batch at byte ${position} of wal/${walFileName(fileNumber)}`);
}

function examineBatch(bytes: Uint8Array, position: number, header: WalBatchHeader): FoundBatch {
  const broken: FoundBatch = { header, position, isTableIntact: false, brokenEntries: [] };
  const tableStart = position + WAL_BATCH_HEADER_BYTES;
  const payloadStart = tableStart + header.tableBytes;
  if (payloadStart > bytes.length) return broken;
  const crc = crc32c(bytes, tableStart, payloadStart, checksumSeed(header.fileNumber));
  if (crc !== header.tableCrc) return broken;
  const records = decodeWalRecords(bytes.subarray(tableStart, payloadStart));
  if (records === "later") throw laterBatch(position, header.fileNumber);
  if (records === undefined || records.length !== header.recordCount) return broken;
  const brokenEntries: number[] = [];
  for (const [ordinal, record] of records.entries()) {
    if (record.type !== "entry") continue;
    const start = payloadStart + record.payloadPosition;
    const end = start + record.header.payloadBytes;
    const isWhole = end <= bytes.length && payloadIsIntact(record.header, bytes, start, end);
    if (!isWhole) brokenEntries.push(ordinal);
  }
  return { header, position, isTableIntact: true, brokenEntries };
}
