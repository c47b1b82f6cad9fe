import type { GroupNumber } from "@stratalog/base";
import type { Frame } from "./frame.ts";
import type { Membership } from "./membership.ts";

/**
 * What a replica must remember across restarts besides its log. `commit` is a hint, clamped to the
 * durable log.
 */
export interface StoredHardState {
  readonly term: number;
  /** Number of the replica that got the vote in `term`; 0 for none. */
  readonly vote: number;
  readonly commit: number;
}

/** The end of a snapshot, where the log continues. */
export interface LogReset {
  readonly index: number;
  readonly term: number;
  readonly nextOffset: number;
}

/**
 * One group's storage request of a turn. Applied in the order reset, truncateFrom, frames,
 * hardState, membership. A crash keeps all of it or nothing.
 */
export interface GroupWrite {
  readonly group: GroupNumber;
  /** Replaces the log by a snapshot's end: no entry at or below `index` remains. */
  readonly reset?: LogReset | undefined;
  /** Removes the frames at this index and above first. */
  readonly truncateFrom?: number | undefined;
  /** Contiguous; the first frame follows the log's last one. */
  readonly frames: readonly Frame[];
  readonly hardState?: StoredHardState | undefined;
  /** Replaces the stored membership. */
  readonly membership?: Membership | undefined;
  /** A hint for caches: consumers do not read from this replica. */
  readonly isFollower?: boolean;
}

/**
 * Durable storage for the logs of many groups behind one group commit.
 *
 * `write` makes its changes visible to the groups' `LogView`s before it returns, and calls
 * `onDurable` once all of them are synced. Calls complete in the order in which they were made. A
 * write never fails: a storage that cannot sync ends the process, because a failed sync may have
 * lost data. Nothing may rely on a write before its `onDurable` call.
 */
export interface GroupLogStorage {
  write(writes: readonly GroupWrite[], onDurable: () => void): void;
  /**
   * Called before a stop, when writes may wait without a limit, for example for space on a full
   * disk. Resolves once each write is durable or given up. A write that was given up is never
   * called back. Without this method the host waits for all of its writes.
   */
  drain?(): Promise<void>;
  /** The log of a group that was created or recovered. */
  view(group: GroupNumber): LogView;
}

/** One group's log. Frames in memory are read synchronously, the others with `fetchFrames`. */
export interface LogView {
  readonly hardState: StoredHardState;
  /** Index of the first frame in the log; lastIndex + 1 for an empty log. */
  readonly firstIndex: number;
  readonly lastIndex: number;
  /** Offset that the next record would take at the end of the log. */
  readonly nextOffset: number;
  /** Rises when compaction changes committed frames. Those fetched earlier must not be sent. */
  readonly rewriteCount?: number;
  /** Term at an index in [firstIndex - 1, lastIndex], from memory; never reads the disk. */
  term(index: number): number | "compacted" | "unavailable";
  /** The membership that was written last; undefined when the group's members never changed. */
  readonly membership: Membership | undefined;
  /**
   * Ascending indexes of the configuration frames in the log. A storage drops such a frame with a
   * prefix of the log only after a membership of that index or above is durable.
   */
  readonly configIndexes: readonly number[];
  /**
   * Frames [from, to) from memory: at least one, and more up to `maxBytes`. "pending" when they
   * must be fetched. The result may stop short where memory ends.
   */
  frames(from: number, to: number, maxBytes: number): readonly Frame[] | "compacted" | "pending";
  /** Reads frames from disk. Resolves with "compacted" when they were removed meanwhile. */
  fetchFrames(from: number, to: number, maxBytes: number): Promise<readonly Frame[] | "compacted">;
}
