import type { Clock, GroupNumber, KeyValueStore, Logger, Timers } from "@stratalog/base";
import { SEGMENT_BYTES_MIN } from "../core/roll-policy.ts";
import type { FileSystem } from "../ports/file-system.ts";
import type { FrameCompressor } from "../ports/frame-compressor.ts";
import { compressFrames } from "./compression/compress-frames.ts";

/** Options of a log store. Everything that does I/O is a port. */
export interface LogStoreOptions {
  readonly fileSystem: FileSystem;
  /**
   * Holds the checkpoints, under keys that begin with `log/`. The caller closes it after the log
   * store.
   */
  readonly keyValue: KeyValueStore;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  /** The broker's data directory; the log store owns `wal/` and `groups/` in it. */
  readonly directory: string;
  /**
   * Called once when a write or a sync failed: the process must end. No write is reported as
   * durable afterwards.
   */
  onFatal(error: Error): void;
  /**
   * Called when a reader finds damaged bytes of a group after the store was opened. From now on,
   * also after a restart, the group is listed as damaged: its replica must not vote, lead or
   * acknowledge.
   */
  onDamaged?(group: GroupNumber, reason: string): void;
  /** Called when the files of a dropped group have been kept for an operator. */
  onKept?(): void;
  /** Default: segments are compressed in this thread. */
  readonly compress?: FrameCompressor;
  /** Default 64 MiB. */
  readonly walFileBytes?: number;
  /** A checkpoint starts when more WAL files than this are in use. Default 4. */
  readonly walFilesMax?: number;
  /**
   * A group with this many bytes in one group commit writes them to its segment only. 0 disables
   * it. Default 48 KiB.
   */
  readonly walBypassBytes?: number;
  /** Maximum time between checkpoints while there are changes. Default 30,000. */
  readonly checkpointIntervalMs?: number;
  /** Default 1 GiB; a group's own value replaces it. */
  readonly segmentBytes?: number;
  /** A smaller segment is not closed for its share of the log. Default 1 MiB. */
  readonly segmentBytesMin?: number;
  /** Age at which a segment is closed; default never. */
  readonly segmentMs?: number;
  /** Bytes of segment between two index rows. Default 4,096. */
  readonly indexIntervalBytes?: number;
  /**
   * Bytes at the end of an open segment that its index file need not cover. A scan finds their rows
   * after a start. Default 256 KiB, which is one read.
   */
  readonly indexLagBytes?: number;
  /** Memory for the indexes of sealed segments. Default 64 MiB. */
  readonly indexCacheBytes?: number;
  /** Memory for the newest frames of all groups. Default 64 MiB. */
  readonly tailCacheBytes?: number;
  /**
   * Unused frames, buffers and index pages leave memory after one to two of these intervals.
   * Default 15,000.
   */
  readonly cacheSweepMs?: number;
  /**
   * A group's frames are written to its segment when this many bytes are pending. Default 64 KiB.
   */
  readonly flushBytes?: number;
  /** Time before pending frames go to their segment; longer with hundreds of groups. Default 1,000. */
  readonly flushMs?: number;
  /**
   * Maximum number of open files that are not in use; should exceed the number of written
   * partitions. Default 4,096.
   */
  readonly openFilesMax?: number;
  /**
   * Below this many free bytes the store reports that the disk is full. These bytes are reserved
   * for votes, truncations, retention and checkpoints. 0 disables it. Default 256 MiB.
   */
  readonly diskReserveBytes?: number;
  /** A copy of another broker's log records its progress after this many bytes. Default 32 MiB. */
  readonly copyCommitBytes?: number;
}

/** The options with every default filled in. */
export type LogStoreSettings = Required<Omit<LogStoreOptions, "segmentMs">> & {
  readonly segmentMs: number | undefined;
};

const KIB = 1024;
const MIB = 1024 * KIB;

/** Fills in the defaults of the options. */
export function logStoreSettings(options: LogStoreOptions): LogStoreSettings {
  return {
    compress: (task) => Promise.try(compressFrames, task),
    walFileBytes: 64 * MIB,
    walFilesMax: 4,
    walBypassBytes: 48 * KIB,
    checkpointIntervalMs: 30_000,
    segmentBytes: 1024 * MIB,
    segmentBytesMin: SEGMENT_BYTES_MIN,
    indexIntervalBytes: 4 * KIB,
    indexLagBytes: 256 * KIB,
    indexCacheBytes: 64 * MIB,
    tailCacheBytes: 64 * MIB,
    cacheSweepMs: 15_000,
    flushBytes: 64 * KIB,
    flushMs: 1_000,
    openFilesMax: 4096,
    diskReserveBytes: 256 * MIB,
    copyCommitBytes: 32 * MIB,
    ...options,
    segmentMs: options.segmentMs,
    onFatal: (error) => options.onFatal(error),
    onDamaged: (group, reason) => options.onDamaged?.(group, reason),
    onKept: () => options.onKept?.(),
  };
}
