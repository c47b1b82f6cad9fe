import type { Clock, Semaphore } from "@stratalog/base";
import type { SegmentLimits } from "../../core/roll-policy.ts";
import type { FileSystem } from "../../ports/file-system.ts";
import type { FrameCompressor } from "../../ports/frame-compressor.ts";
import type { HandleCache } from "../files/handle-cache.ts";
import type { IndexCache } from "./index-cache.ts";
import type { BufferPool } from "../files/buffer-pool.ts";
import type { PieceBuilder } from "../pieces/piece-builder.ts";

/** What all segments of a data directory share. */
export interface SegmentResources {
  readonly fileSystem: FileSystem;
  readonly handles: HandleCache;
  readonly indexes: IndexCache;
  readonly pieceBuilder: PieceBuilder;
  /** Limits concurrent reads from disk, so that the WAL's sync never queues behind them. */
  readonly readSemaphore: Semaphore;
  /** Takes the place of `readSemaphore` for reads of a single batch. */
  readonly lookupSemaphore: Semaphore;
  /** Takes the place of `readSemaphore` for the reads of log copies. */
  readonly copyReadSemaphore: Semaphore;
  readonly buffers: BufferPool;
  readonly compress: FrameCompressor;
  readonly clock: Clock;
  /** Bytes of segment between two rows of its index. */
  readonly indexIntervalBytes: number;
  readonly indexLagBytes: number;
  /** Returns a number that no earlier segment has. */
  nextIdentity(): number;
}

/** What all segments of one group share. */
export interface SegmentContext extends SegmentResources {
  readonly group: number;
  readonly replicaEpoch: number;
  /** The group's directory. */
  readonly directory: string;
  /** Limits for the next segment. Topic configuration may change them. */
  limits: SegmentLimits;
}
