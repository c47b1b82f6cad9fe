import type { BatchRange, BatchRead } from "@stratalog/log-store";
import type { ArchiveStatus } from "./partition-service.ts";

/** What operators and repairs ask of a partition's archive. */
export interface ArchiveChecks {
  /** Undefined while the partition has no archive. */
  readonly status: ArchiveStatus | undefined;
  /** Undefined unless the records of a lost store are being uploaded again. */
  readonly reupload: Reupload | undefined;
  /** Batches from the store, also those that the log has. Undefined beyond the archive's end. */
  read(range: BatchRange): Promise<BatchRead> | undefined;
  /** Checks a bounded number of objects. For the leader only. */
  verify(request: VerifyRequest): Promise<VerifiedStep>;
  /** Makes a leader upload the records below an offset now. The default is the high watermark. */
  uploadNow(target?: number): BackupLag;
}

/** How far a backup is from the point that a deletion waits for. */
export interface BackupLag {
  readonly target: number;
  /** What is not uploaded yet, in words. Absent once the backup has reached the target. */
  readonly lacks?: string;
  /** Why the uploads make no progress. */
  readonly obstacle?: string;
}

/** What an erasure asks of a partition's archive. */
export interface ArchivedErasures {
  /** Whether the partition has an archive, or had one. */
  readonly wasArchived: boolean;
  /** The archive has carried out the marks below this offset. Undefined without an archive. */
  readonly erasedOffset: number | undefined;
  /** On the leader: for how long the archive has had records that the log has erased. */
  readonly erasureOwedMs: number | undefined;
  /**
   * Why the archive may still have records that the mark at an offset removes; undefined if it has
   * none. `unsettled` names the uploads of all brokers that may still arrive. For the leader only.
   */
  erasureWait(offset: number, unsettled: readonly string[]): Promise<string | undefined>;
}

/** Whether a replica's disk has the next records that a new store needs. */
export type Reupload = "has-records" | "lacks-records";

/** Where a step of a check begins. */
export interface VerifyRequest {
  readonly fromOffset: number;
  /** Downloads the objects too, and compares their checksums. */
  readonly isDeep: boolean;
  readonly signal?: AbortSignal;
}

/** What a step has found below `nextOffset`. The archive reaches from `startOffset` to `endOffset`. */
export interface VerifiedStep {
  readonly startOffset: number;
  readonly endOffset: number;
  readonly nextOffset: number;
  readonly objectCount: number;
  readonly sizeBytes: number;
  readonly faults: readonly ObjectFault[];
  /** Why the store could not be asked. */
  readonly trouble?: string | undefined;
}

/** A missing or damaged object, and the offsets that cannot be read from the store for it. */
export interface ObjectFault {
  /** Its name, or what is known of the name's beginning. */
  readonly object: string;
  readonly isMissing: boolean;
  /** The mark has no records, so its range is empty. */
  readonly isMark: boolean;
  readonly fromOffset: number;
  readonly endOffset: number;
  readonly message: string;
}
