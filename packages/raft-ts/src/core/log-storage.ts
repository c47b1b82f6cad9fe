import type { ConfState, Entry, HardState, Snapshot } from "./types.ts";

/** The stored state that a replica starts from. */
export interface InitialState {
  readonly hardState: HardState;
  /** The configuration as of the applied index. */
  readonly confState: ConfState;
  /**
   * Ascending indexes of the stored configuration entries above the applied index. When absent, the
   * core does not scan for them: it does not campaign before it has applied every committed entry
   * of the stored log.
   */
  readonly configurationIndexes?: readonly number[];
}

/**
 * The stored part of the log, read synchronously. The caller implements it.
 *
 * Everything that a `Ready` (or a storage-append message) contained must be readable here before
 * the core learns that it is written (by `advance`, or the response of that message). It may be
 * readable earlier.
 */
export interface LogStorage {
  /** Called once, by the constructor. */
  initialState(): InitialState;
  /** Index of the first entry that may be read; `lastIndex() + 1` for an empty log. */
  firstIndex(): number;
  /** Index of the last entry; `firstIndex() - 1` for an empty log. */
  lastIndex(): number;
  /** Term at an index in [firstIndex - 1, lastIndex]. Must answer from memory. */
  term(index: number): number | "compacted" | "unavailable";
  /**
   * Entries [from, to): at least one, and more up to `maxBytes` in total. The result may end early,
   * before an entry that is not in memory. `compacted`: `from` is below `firstIndex`. `pending`:
   * not in memory; the core asks for them in `Ready.wants`. The core keeps the array, so it must
   * not change afterwards.
   */
  entries(from: number, to: number, maxBytes: number): readonly Entry[] | "compacted" | "pending";
  /**
   * The state for a follower that needs entries below `firstIndex`, with the configuration of its
   * index. `pending`: the core asks again at the next heartbeat. It also asks again when the
   * configuration lacks the follower, since it needs a newer snapshot.
   */
  snapshot(): Snapshot | "pending";
}
