import type { Timers, Random } from "@stratalog/base";
import type { RunPlace } from "./posting-store.ts";

/** When the newest postings are written as a run. */
export interface IndexLimits {
  readonly tableRows: number;
  /** Bytes of log that a restart reads again. */
  readonly tableLogBytes: number;
}

export const INDEX_LIMITS: IndexLimits = { tableRows: 65_536, tableLogBytes: 64 * 1024 * 1024 };

/** What an index needs besides its partition. */
export interface IndexOptions extends RunPlace {
  readonly timers: Timers;
  readonly random: Random;
  /** The same batch without compression. A batch that stays compressed is unreadable. */
  readonly inflate: (batch: Uint8Array) => Promise<Uint8Array>;
  /** Whether the tables of all indexes of the broker have more rows than they should. */
  readonly isShortOfMemory?: () => boolean;
  readonly limits?: Partial<IndexLimits>;
}
