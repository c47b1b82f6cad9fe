import type { Timers, Random } from "@stratalog/base";
import type { MakeRun } from "./make-run.ts";
import type { RunPlace } from "./posting-store.ts";

/** When the newest postings are written as a run. */
export interface IndexLimits {
  readonly tableRows: number;
  /** Bytes of log that a restart reads again. */
  readonly tableLogBytes: number;
}

export const INDEX_LIMITS: IndexLimits = { tableRows: 131_072, tableLogBytes: 64 * 1024 * 1024 };

/** What writes the runs of a broker, and when. */
export interface RunMaker {
  readonly makeRun: MakeRun;
  readonly limits?: Partial<IndexLimits> | undefined;
  stop?(): Promise<void>;
}

/** What an index needs besides its partition. */
export interface IndexOptions extends RunPlace {
  readonly timers: Timers;
  readonly random: Random;
  /** The same batch without compression. A batch that stays compressed is unreadable. */
  readonly inflate: (batch: Uint8Array) => Promise<Uint8Array>;
  /** Whether the tables of all indexes of the broker have more rows than they should. */
  readonly isShortOfMemory?: () => boolean;
  /** Called after each maintenance, so that the broker can read the index's status. */
  readonly onMaintained?: () => void;
  /** Called when the index begins to close. */
  readonly onClosing?: () => void;
  readonly limits?: Partial<IndexLimits> | undefined;
}
