import { TRANSACTIONAL_PRODUCER_ID_MIN } from "@stratalog/base";
import { COMPRESSIONS } from "./compression.ts";
import { crc32c } from "./crc32c.ts";
import {
  ATTRIBUTES_POSITION,
  BATCH_HEADER_BYTES,
  BATCH_MAGIC,
  type BatchHeader,
  isLogAppendTime,
  magicOf,
  readBatchHeader,
  totalBytesOf,
} from "./header.ts";
import { type BatchFailure, batchFailure } from "./record.ts";

/** The rules of `validateBatch`. */
export interface BatchRules {
  /** Largest batch in bytes, in its received form, compressed or not. */
  readonly maxBytes: number;
  /** Maximum number of records. Default: no limit. */
  readonly maxRecords?: number;
  /** Position of the batch, which must end at the end of the array. Default 0. */
  readonly position?: number;
  /**
   * Whether control batches, log append time and the transactional bit outside a transaction are
   * allowed. Use "refuse" (the default) for a producer's batch, "accept" for one read from a log.
   */
  readonly controlBatches?: "refuse" | "accept";
  /** Whether a batch may have fewer records than offsets, as after compaction. Default "refuse". */
  readonly sparseBatches?: "refuse" | "accept";
}

/** The header of a valid batch, or why it is invalid. */
export type BatchValidation = { readonly ok: true; readonly header: BatchHeader } | BatchFailure;

/** Maximum number of records that the SDK puts into one batch. */
export const BATCH_RECORDS_MAX = 50_000;

/**
 * Maximum number of records in a stored batch. Kafka's producers limit a batch by its bytes alone.
 * It bounds the memory of readers, which may decode a whole batch at once.
 */
export const STORED_RECORDS_MAX = 1_000_000;

/** An empty record: length, attributes, two deltas, two null lengths, no headers. */
const RECORD_BYTES_MIN = 7;

/**
 * Validates one whole batch by its header and checksum. Does not decompress it or read its records.
 * Never throws, whatever the bytes are.
 */
export function validateBatch(bytes: Uint8Array, rules: BatchRules): BatchValidation {
  const position = rules.position ?? 0;
  const sizeBytes = bytes.length - position;
  if (sizeBytes < BATCH_HEADER_BYTES) {
    return batchFailure("CORRUPT_BATCH", `a batch of ${sizeBytes} bytes has an incomplete header`);
  }
  if (sizeBytes > rules.maxBytes) {
    return batchFailure(
      "MESSAGE_TOO_LARGE",
      `the batch has ${sizeBytes} bytes; the limit is ${rules.maxBytes}: send smaller batches`,
    );
  }
  const magic = magicOf(bytes, position);
  if (magic !== BATCH_MAGIC) {
    return batchFailure("CORRUPT_BATCH", `magic ${magic}; only RecordBatch v2 is understood`);
  }
  if (totalBytesOf(bytes, position) !== sizeBytes) {
    return batchFailure(
      "CORRUPT_BATCH",
      `the batch says ${totalBytesOf(bytes, position)} bytes and has ${sizeBytes}`,
    );
  }
  const header = readBatchHeader(bytes, position);
  const crc = crc32c(bytes, position + ATTRIBUTES_POSITION, bytes.length);
  if (crc !== header.crc) {
    return batchFailure("CORRUPT_BATCH", `checksum ${crc}, the batch says ${header.crc}`);
  }
  if (rules.controlBatches !== "accept" && isLogAppendTime(bytes, position)) {
    // Kafka refuses it too: readers would see one timestamp for all records of the batch.
    return batchFailure(
      "INVALID_REQUEST",
      "producers may not set the time type to log append time",
    );
  }
  return checkHeader(header, rules) ?? { ok: true, header };
}

function checkHeader(header: BatchHeader, rules: BatchRules): BatchFailure | undefined {
  if (header.compression === undefined) {
    return batchFailure(
      "UNSUPPORTED_COMPRESSION",
      `codec ${header.attributes & 7} is not supported; use one of ${COMPRESSIONS.join(", ")}`,
    );
  }
  if (header.isControl && rules.controlBatches !== "accept") {
    return batchFailure("INVALID_REQUEST", "producers may not send control batches");
  }
  const lacksCoordinator = header.producerId < TRANSACTIONAL_PRODUCER_ID_MIN;
  if (header.isTransactional && lacksCoordinator && rules.controlBatches !== "accept") {
    return batchFailure(
      "INVALID_REQUEST",
      "a transactional batch needs the producer id of a transactional id",
    );
  }
  return checkCount(header, rules) ?? checkProducer(header);
}

function checkCount(header: BatchHeader, rules: BatchRules): BatchFailure | undefined {
  const { recordCount } = header;
  const span = header.lastOffsetDelta + 1;
  const countMin = rules.sparseBatches === "accept" ? 0 : span;
  if (span <= 0 || recordCount < countMin || recordCount > span) {
    return batchFailure(
      "CORRUPT_BATCH",
      `${recordCount} records with last offset delta ${header.lastOffsetDelta}`,
    );
  }
  const payloadBytes = header.totalBytes - BATCH_HEADER_BYTES;
  if (header.compression === "none" && recordCount > payloadBytes / RECORD_BYTES_MIN) {
    return batchFailure("CORRUPT_BATCH", `${recordCount} records in ${payloadBytes} bytes`);
  }
  const { maxRecords = recordCount } = rules;
  if (recordCount > maxRecords) {
    return batchFailure(
      "MESSAGE_TOO_LARGE",
      `a batch of ${recordCount} records; at most ${maxRecords} are allowed: send smaller batches`,
    );
  }
  return undefined;
}

function checkProducer(header: BatchHeader): BatchFailure | undefined {
  const { producerId, producerEpoch, baseSequence } = header;
  if (producerId === -1) {
    // Without a producer id, epoch and sequence are ignored: Java sends −1, kafkajs sends 0.
    if (!header.isTransactional) return undefined;
    return batchFailure("INVALID_REQUEST", "a transactional batch needs a producer id");
  }
  const isIdentified = Number.isSafeInteger(producerId) && producerId >= 0 && producerEpoch >= 0;
  // Control batches of transactions have a producer but no sequence.
  if (isIdentified && (baseSequence >= 0 || header.isControl)) return undefined;
  return batchFailure(
    "INVALID_REQUEST",
    `producer ${producerId} epoch ${producerEpoch} sequence ${baseSequence} is out of range`,
  );
}
