import type { Timers, Random } from "@stratalog/base";
import type { FindRevisions } from "./find-revisions.ts";
import type { MakeRun } from "./make-run.ts";
import type { RunLocation } from "./posting-store.ts";
import type { ReadScheduler } from "./read-scheduler.ts";
import type { RevisionLists } from "./revision-lists.ts";

/** The newest postings are written as a run when they reach either limit of the table. */
export interface IndexLimits {
  readonly tableRows: number;
  /** Limits how many bytes of the log must be read again after a crash. */
  readonly tableLogBytes: number;
  /** The size of the cache of blocks, which all indexes of a broker share. */
  readonly cacheBytes: number;
  /** How many revisions one pass of a listing finds. */
  readonly listedOffsets: number;
}

export const INDEX_LIMITS: IndexLimits = {
  tableRows: 131_072,
  tableLogBytes: 64 * 1024 * 1024,
  cacheBytes: 32 * 1024 * 1024,
  listedOffsets: 1_000_000,
};

/** Writes and merges the runs of all of a broker's indexes. */
export interface RunMaker {
  readonly makeRun: MakeRun;
  readonly findRevisions: FindRevisions;
  readonly limits?: Partial<IndexLimits> | undefined;
  stop?(): Promise<void>;
}

/** What an index needs besides its partition. */
export interface IndexOptions extends RunLocation {
  readonly timers: Timers;
  readonly random: Random;
  /** Decompresses a batch. If the result is still compressed, the batch is unreadable. */
  readonly inflate: (batch: Uint8Array) => Promise<Uint8Array>;
  /** Shared by all indexes of a broker. */
  readonly readScheduler: ReadScheduler;
  /** Also shared by all indexes of a broker. */
  readonly revisionLists: RevisionLists;
  /** Whether the in-memory tables of all the broker's indexes together have too many rows. */
  readonly isShortOfMemory?: () => boolean;
  /** Called after each maintenance, so that the broker can read the index's status. */
  readonly onMaintained?: () => void;
  /** Called when the index begins to close. */
  readonly onClosing?: () => void;
  readonly limits?: Partial<IndexLimits> | undefined;
}
