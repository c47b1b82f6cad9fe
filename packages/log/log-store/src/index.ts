export { type SegmentInfo, storedBytesOf } from "./core/checkpoint-format.ts";
export { contradictionReason, isContradiction } from "./core/contradiction.ts";
export type { Extent, SegmentRange } from "./core/copy-offer.ts";
export { type Frame } from "./core/frame.ts";
export { frameCodec } from "./core/frame-codec.ts";
export { applyTransactionOutcome } from "./core/compaction/settlement.ts";
export { createLookupSemaphore } from "./io/segments/lookup-semaphore.ts";
export { newestRecordMs } from "./io/segments/record-times.ts";
export { recordOfTime, type TimedOffset } from "./io/groups/time-finder.ts";
export type { GroupDescriptor } from "./core/group-descriptor.ts";
export { parseMembership, type StoredMembership } from "./core/membership.ts";
export { makeDurableDirectory } from "./io/files/durable-directory.ts";
export type { BatchRange, BatchRead, CompressedBatches } from "./io/groups/batch-collector.ts";
export type { RecordRead, RecordRequest } from "./io/groups/record-reader.ts";
export { type BatchRun, fillWithBatches } from "./io/copies/fill-with-batches.ts";
export type { RecoveredGroup } from "./io/groups/group-table.ts";
export type { LogCopy } from "./io/copies/log-copy.ts";
export { LogStore } from "./io/log-store.ts";
export { inspectLogs } from "./io/recovery/log-inspector.ts";
export type { LogHole, LogReport } from "./io/recovery/log-report.ts";
export {
  type KeptLog,
  listKept,
  listSetAside,
  readSetAside,
  restoreSetAside,
  type SetAsideLog,
} from "./io/recovery/set-aside-logs.ts";
export { NodeFileSystem } from "./io/files/node-file-system.ts";
export {
  type FileHandle,
  type FileSystem,
  FileSystemError,
  isDiskFull,
  isUnreadable,
} from "./ports/file-system.ts";
export type { CompactionPolicy, ErasureCut, RoundOutcome } from "./core/compaction/round-plan.ts";
export { BlockingReader } from "./io/files/node-file-system/blocking-reader.ts";
export { compressFrames } from "./io/compression/compress-frames.ts";
export type {
  CompressedFrames,
  CompressionTask,
  FrameCompressor,
} from "./ports/frame-compressor.ts";
export { compactionFilterOn } from "./io/compaction/file-system-filter.ts";
export { FrameFilter, type CompactionFilterOptions } from "./io/compaction/frame-filter.ts";
export type { CleaningRequest, CompactionStatus, LogCleaner } from "./io/compaction/log-cleaner.ts";
export type { Leftovers } from "./io/erasure/leftovers.ts";
export type { LogEraser } from "./io/erasure/log-eraser.ts";
export type { CleaningPace } from "./ports/cleaning-pace.ts";
export type {
  Block,
  CompactionFilter,
  CompactionFilterRules,
  FilteredBlock,
} from "./ports/compaction-filter.ts";
export type { EntryRange } from "./core/range-repair/entry-range.ts";
export { framesOfBatches } from "./core/range-repair/frames-of-batches.ts";
export type { LentFrames, RangeRequest } from "./core/range-repair/patch.ts";
export type { LogRepairer, RangeRepairResult } from "./io/range-repair/log-repairer.ts";
export { describeRange } from "./io/range-repair/salvage-index.ts";
export type { RangeSource } from "./ports/range-source.ts";
export { readLogStarts } from "./io/recovery/log-inspector.ts";
