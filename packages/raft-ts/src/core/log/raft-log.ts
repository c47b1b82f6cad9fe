import { assert, LostEntriesError } from "../assert.ts";
import { entryBytes, totalEntryBytes } from "../entry-size.ts";
import type { LogStorage } from "../log-storage.ts";
import type { Entry, Snapshot } from "../types.ts";
import { ConfigurationIndexes } from "./configuration-indexes.ts";
import { UnstableLog } from "./unstable-log.ts";

const NO_ENTRIES: readonly Entry[] = [];

/**
 * A range of the log, or why it cannot be read. `compacted`: the entries were dropped. `pending`:
 * they must first be loaded from disk.
 */
export type LogRead = readonly Entry[] | "compacted" | "pending";

/** The state that a log starts from. */
export interface RaftLogStart {
  readonly storage: LogStorage;
  /** Commit index of the stored hard state; clamped to the stored log. */
  readonly commit: number;
  /** Index that the application has applied. */
  readonly applied: number;
  readonly configurationIndexes: readonly number[] | undefined;
  /** Limit of bytes that are handed out for applying and not yet applied. */
  readonly maxApplyingBytes: number;
}

/**
 * The log as the replica sees it: the entries that the storage confirmed, the unstable (not yet
 * durable) entries after them, and the cursors `committed`, `applying` and `applied`.
 *
 * Invariant: firstIndex - 1 <= applied <= applying <= committed <= lastIndex.
 */
export class RaftLog {
  readonly storage: LogStorage;
  readonly unstable: UnstableLog;
  readonly configurationIndexes: ConfigurationIndexes;
  committed: number;
  /** Last index that was handed out for applying. */
  applying: number;
  applied: number;
  /** Applying waits until the application has loaded the next committed entries from disk. */
  applyIsPending = false;
  readonly #maxApplyingBytes: number;
  #applyingBytes = 0;
  /** Set at the byte limit: no entry is handed out until some are applied. */
  #applyIsPaused = false;

  constructor(start: RaftLogStart) {
    this.storage = start.storage;
    const compacted = start.storage.firstIndex() - 1;
    const lastIndex = start.storage.lastIndex();
    assert(
      start.applied <= lastIndex,
      () => `the application applied ${start.applied}, but the stored log ends at ${lastIndex}`,
    );
    this.applied = Math.max(start.applied, compacted);
    this.applying = this.applied;
    // The commit index is written without a sync, so after a crash it may be beyond the last entry
    // or below the applied index.
    this.committed = Math.max(this.applied, Math.min(start.commit, lastIndex));
    this.unstable = new UnstableLog(lastIndex + 1);
    this.configurationIndexes = new ConfigurationIndexes(start.configurationIndexes, lastIndex);
    this.configurationIndexes.applied(this.applied);
    this.#maxApplyingBytes = start.maxApplyingBytes;
  }

  get firstIndex(): number {
    const snapshot = this.unstable.snapshot;
    return snapshot === undefined ? this.storage.firstIndex() : snapshot.index + 1;
  }

  get lastIndex(): number {
    return this.unstable.lastIndex ?? this.storage.lastIndex();
  }

  get lastTerm(): number {
    const term = this.term(this.lastIndex);
    assert(typeof term === "number", `the storage does not know the term of its last entry`);
    return term;
  }

  term(index: number): number | "compacted" | "unavailable" {
    const unstable = this.unstable.term(index);
    if (unstable !== undefined) return unstable;
    if (index + 1 < this.firstIndex) return "compacted";
    if (index > this.lastIndex) return "unavailable";
    return this.storage.term(index);
  }

  matches(index: number, term: number): boolean {
    return this.term(index) === term;
  }

  /** Whether a log that ends in (`lastIndex`, `lastTerm`) is at least as complete as this one. */
  isUpToDate(lastIndex: number, lastTerm: number): boolean {
    const ours = this.lastTerm;
    return lastTerm > ours || (lastTerm === ours && lastIndex >= this.lastIndex);
  }

  /**
   * Appends a leader's entries after (`prevIndex`, `prevTerm`) and cuts a conflicting suffix.
   * `false` when that position does not match.
   */
  maybeAppend(prevIndex: number, prevTerm: number, entries: readonly Entry[]): boolean {
    if (!this.matches(prevIndex, prevTerm)) return false;
    // Entries that this log already has are skipped, so that a late duplicate cuts nothing.
    let start = 0;
    for (const entry of entries) {
      if (!this.matches(entry.index, entry.term)) break;
      start++;
    }
    if (start === entries.length) return true;
    const from = prevIndex + 1 + start;
    assert(
      from > this.committed,
      () => `entry ${from} conflicts with one committed through ${this.committed}`,
    );
    this.append(start === 0 ? entries : entries.slice(start));
    return true;
  }

  append(entries: readonly Entry[]): void {
    this.unstable.truncateAndAppend(entries);
    this.configurationIndexes.appended(entries);
  }

  /**
   * The highest index at or below `index` where this log may match another log that has `term` at
   * `index`. Terms never decrease along a log, so positions with a higher term cannot match. The
   * returned term is 0 where it is unknown.
   */
  lastPossibleMatch(index: number, term: number): { index: number; term: number } {
    for (let guess = index; guess > 0; guess--) {
      const ours = this.term(guess);
      if (typeof ours !== "number") return { index: guess, term: 0 };
      if (ours <= term) return { index: guess, term: ours };
    }
    return { index: 0, term: 0 };
  }

  /** Raises the commit index; never lowers it. Returns whether it rose. */
  commitTo(index: number): boolean {
    if (index <= this.committed) return false;
    const { lastIndex } = this;
    if (index > lastIndex) {
      const message = `commit index ${index} is beyond the log's end ${lastIndex}: was it cut or lost?`;
      throw new LostEntriesError(message);
    }
    this.committed = index;
    return true;
  }

  /** Replaces the whole log by a leader's snapshot. */
  restore(snapshot: Snapshot): void {
    assert(snapshot.index > this.committed, "a snapshot would replace committed entries");
    assert(this.applying === this.applied, "a snapshot would overtake entries being applied");
    this.committed = snapshot.index;
    this.unstable.restore(snapshot);
    this.configurationIndexes.truncateFrom(0);
  }

  /**
   * Entries [from, to): at least one, and more up to `maxBytes`. The result ends early at an entry
   * that is not in memory.
   */
  slice(from: number, to: number, maxBytes: number): LogRead {
    if (from >= to) return NO_ENTRIES;
    if (from < this.firstIndex) return "compacted";
    const offset = this.unstable.offset;
    if (from >= offset) return this.unstable.slice(from, to, maxBytes);
    const storedEnd = Math.min(to, offset);
    const stored = this.storage.entries(from, storedEnd, maxBytes);
    // Unstable entries are added only if the range reaches them and the stored part is complete.
    if (typeof stored === "string" || to <= offset || stored.length < storedEnd - from) {
      return stored;
    }
    const room = maxBytes - totalEntryBytes(stored);
    if (room <= 0) return stored;
    const rest = this.unstable.slice(offset, to, room);
    const first = rest[0];
    // `unstable.slice` returns its first entry even if that entry does not fit.
    if (first === undefined || (rest.length === 1 && entryBytes(first) > room)) return stored;
    return [...stored, ...rest];
  }

  /**
   * Last index that may be applied. Without `allowUnstable` that is at most the last durable one.
   */
  #appliableIndex(allowUnstable: boolean): number {
    return allowUnstable ? this.committed : Math.min(this.committed, this.unstable.offset - 1);
  }

  /**
   * Whether an entry can be handed out for applying now. A snapshot is applied before any entry
   * after it.
   */
  hasNextCommitted(allowUnstable: boolean): boolean {
    if (this.#applyIsPaused || this.applyIsPending || this.unstable.snapshot !== undefined) {
      return false;
    }
    return this.applying < this.#appliableIndex(allowUnstable);
  }

  nextCommitted(allowUnstable: boolean): LogRead {
    if (!this.hasNextCommitted(allowUnstable)) return NO_ENTRIES;
    return this.slice(
      this.applying + 1,
      this.#appliableIndex(allowUnstable) + 1,
      this.remainingApplyingBytes,
    );
  }

  /** Range that `nextCommitted` would read. */
  nextCommittedRange(allowUnstable: boolean): { from: number; to: number } {
    return { from: this.applying + 1, to: this.#appliableIndex(allowUnstable) + 1 };
  }

  get remainingApplyingBytes(): number {
    return this.#maxApplyingBytes - this.#applyingBytes;
  }

  /** Records that `entries` were handed out for applying. */
  acceptApplying(entries: readonly Entry[], allowUnstable: boolean): void {
    const last = entries.at(-1);
    if (last === undefined) return;
    assert(
      last.index <= this.committed,
      () => `applying ${last.index} beyond commit ${this.committed}`,
    );
    assert(last.index === this.applying + entries.length, "applying skips or repeats entries");
    assert(allowUnstable || last.index < this.unstable.offset, "applying entries not yet durable");
    this.applying = last.index;
    this.#applyingBytes += totalEntryBytes(entries);
    // Applying pauses at the byte limit. A read that ended early counts as having reached it.
    this.#applyIsPaused =
      this.#applyingBytes >= this.#maxApplyingBytes ||
      last.index < this.#appliableIndex(allowUnstable);
  }

  /** Records that entries through `index` are applied, and frees their `bytes` of the limit. */
  appliedTo(index: number, bytes: number): void {
    assert(
      index >= this.applied && index <= this.committed,
      () => `applied ${index} is outside [${this.applied}, ${this.committed}]`,
    );
    this.applied = index;
    this.applying = Math.max(this.applying, index);
    this.#applyingBytes = Math.max(0, this.#applyingBytes - bytes);
    this.#applyIsPaused = this.#applyingBytes >= this.#maxApplyingBytes;
    this.configurationIndexes.applied(index);
  }
}
