import type { GroupDescriptor } from "../../core/group-descriptor.ts";

/** A problem that was found in a data directory. */
export interface LogProblem {
  readonly path: string;
  /** Byte position in the file. */
  readonly position: number;
  readonly message: string;
}

/** Entries of a log that cannot be read. Commands alone take no offset. */
export interface LogHole {
  readonly fromOffset: number;
  /** Undefined if nothing says where the log ended. */
  readonly toOffset: number | undefined;
}

/** One segment file. */
export interface SegmentReport {
  readonly path: string;
  readonly baseIndex: number;
  readonly lastIndex: number;
  readonly baseOffset: number;
  readonly nextOffset: number;
  readonly sizeBytes: number;
  /** The size of the file, if it is compressed. */
  readonly storedBytes?: number;
  readonly frames: number;
  readonly indexRows: number;
  readonly isSealed: boolean;
}

/** One group and its segments. */
export interface GroupReport {
  readonly descriptor: GroupDescriptor;
  readonly firstIndex: number;
  /** Of the synced segments; the WAL may hold more. */
  readonly lastIndex: number;
  readonly logStartOffset: number;
  readonly segments: readonly SegmentReport[];
  readonly holes: readonly LogHole[];
}

/** One WAL file. */
export interface WalFileReport {
  readonly path: string;
  readonly firstBatch: number | undefined;
  readonly lastBatch: number | undefined;
  readonly batches: number;
  readonly isSealed: boolean;
}

/** Content of a data directory. */
export interface LogReport {
  readonly groups: readonly GroupReport[];
  readonly wal: readonly WalFileReport[];
  /** Batches that a start would replay. Their content may not be in a segment yet. */
  readonly batchesToReplay: number;
  readonly problems: readonly LogProblem[];
}
