import { installNativeCrc32c } from "./node/native-crc32c.ts";

export { BareKeys } from "./core/bare-keys.ts";
export {
  BatchBuilder,
  batchOfRecords,
  isTimestampMs,
  patchProducer,
} from "./core/batch-builder.ts";
export { countBatches, lastEndOffsetOf, someBatch, splitBatches } from "./core/batch-elements.ts";
export {
  lacksMaxTimestamp,
  logAppendTimeOf,
  patchLogAppendTime,
  patchMaxTimestamp,
} from "./core/batch-time.ts";
export { BATCH_RECORDS_MAX, STORED_RECORDS_MAX, validateBatch } from "./core/batch-validation.ts";
export type { ByteViews } from "./core/byte-views.ts";
export { type Decoder, openBatchWith, withoutTransaction } from "./core/codec.ts";
export { COMPRESSIONS, type Compression, FIRST_COMPRESSIONS } from "./core/compression.ts";
export { crc32c, shortCrc32c } from "./core/crc32c.ts";
export {
  ATTRIBUTES_POSITION,
  BATCH_HEADER_BYTES,
  BATCH_LENGTH_POSITION,
  BATCH_MAGIC,
  BATCH_PREFIX_BYTES,
  type BatchHeader,
  baseOffsetOf,
  baseSequenceOf,
  baseTimestampOf,
  belongsToTransaction,
  compressionTypeOf,
  CRC_POSITION,
  crcOf,
  endOffsetOf,
  isControl,
  isLogAppendTime,
  isSparse,
  isTransactional,
  LAST_OFFSET_DELTA_POSITION,
  lastOffsetDeltaOf,
  LEADER_EPOCH_POSITION,
  leaderEpochOf,
  MAGIC_POSITION,
  magicOf,
  maxTimestampOf,
  patchBaseOffset,
  patchLeaderEpoch,
  producerEpochOf,
  producerIdOf,
  RECORD_COUNT_POSITION,
  recordCountOf,
  totalBytesOf,
  TRANSACTIONAL_BIT,
} from "./core/header.ts";
export { JoinedBatches } from "./core/joined-batches.ts";
export { int64At, readUint32, writeInt16, writeInt32, writeInt64 } from "./core/integers.ts";
export {
  ATTEMPTS_HEADER,
  BACKOFF_HEADER,
  DUE_HEADER,
  DUE_MS_MAX,
  JOB_ATTEMPTS_MAX,
  JOB_BACKOFF_MS_MAX,
  JOB_HEADERS,
  parseAttempts,
  parseBackoffMs,
  parseDueMs,
  parsePriority,
  PRIORITY_DEFAULT,
  PRIORITY_HEADER,
  PRIORITY_MAX,
} from "./job-headers.ts";
export { type AbortedRange, firstOffsetInRanges, isInRanges } from "./core/aborted-range.ts";
export { murmur2, partitionOfHash, partitionOfKey } from "./core/key-partition.ts";
export { ERASE_HEADER, isErasureMark, isErasureRecord } from "./erasure-mark.ts";
export { MESSAGE_ID_BYTES_MAX, MESSAGE_ID_HEADER, withMessageId } from "./message-id.ts";
export { lz4Decoder, snappyDecoder } from "./core/lz-decoders.ts";
export { batchPiecesOf, type PieceBase, pickFromPiece } from "./core/batch-pieces.ts";
export { type PickedRecord, pickRecords, sparseBatchesOf } from "./core/picked-records.ts";
export type { RecordHeader, RecordInput, RecordView } from "./core/record.ts";
export { RECORD_HEADERS_MAX, RecordCursor } from "./core/record-cursor.ts";
export { SCHEDULE_AT_HEADER, SCHEDULE_NAME_HEADER } from "./schedule-headers.ts";
export { type SchemaFrame, schemaFrameOf, withSchemaId } from "./core/schema-frame.ts";
export { sequenceAfter } from "./core/sequence.ts";
export { decodeSnappy } from "./core/snappy.ts";
export { BatchCutter } from "./node/batch-cutter.ts";
export { BatchFilter, emptiedBatch, type FilteredRecord } from "./node/batch-filter.ts";
export { OPENED_BLOCK_BYTES_MAX, type BlockCodec } from "./core/codec.ts";
export {
  blockCodec,
  crcOfBlocks,
  openBlocks,
} from "./node/block-codec.ts";
export { compressBatch, decodeBatch, openBatch } from "./node/codecs.ts";
export { batchTasks } from "./node/batch-tasks.ts";
export { type BlockTasks, blockTasks } from "./node/block-tasks.ts";
export type { DenseBatches, DenseRange } from "./node/dense-batches.ts";
export {
  inspectRecords,
  type RecordCheck,
  type RecordFindings,
  type RecordRules,
} from "./node/record-check.ts";

installNativeCrc32c();
export { RESULT_BYTES_MAX, resultTooLarge } from "./job-result.ts";
