import { assert } from "../assert.ts";
import { entryBytes } from "../entry-size.ts";
import type { Entry, Snapshot } from "../types.ts";

const NO_ENTRIES: readonly Entry[] = [];

/**
 * The end of the log that is not known to be durable: at most one snapshot, and the entries after
 * it. Entries that were handed out for writing stay here, marked as in progress, until the storage
 * confirms them.
 *
 * `entries[i]` has index `offset + i`. `offset` may be below the storage's last index: then the
 * next write truncates. Invariant: offset <= offsetInProgress <= offset + entries.length.
 */
export class UnstableLog {
  #entries: Entry[] = [];
  #snapshot: Snapshot | undefined;
  #snapshotInProgress = false;
  offset: number;
  /** Index after the last entry that is being written. */
  #offsetInProgress: number;

  constructor(offset: number) {
    this.offset = offset;
    this.#offsetInProgress = offset;
  }

  get snapshot(): Snapshot | undefined {
    return this.#snapshot;
  }

  get hasEntries(): boolean {
    return this.#entries.length > 0;
  }

  /** Last index held here; `undefined` when the whole log is durable. */
  get lastIndex(): number | undefined {
    if (this.#entries.length > 0) return this.offset + this.#entries.length - 1;
    return this.#snapshot?.index;
  }

  /** Term at `index`, when this part of the log has it. */
  term(index: number): number | undefined {
    const entry = index < this.offset ? undefined : this.#entries[index - this.offset];
    if (entry !== undefined) return entry.term;
    const snapshot = this.#snapshot;
    return snapshot !== undefined && snapshot.index === index ? snapshot.term : undefined;
  }

  get hasNextEntries(): boolean {
    return this.offset + this.#entries.length > this.#offsetInProgress;
  }

  /** Entries that must be written and were not handed out yet. */
  nextEntries(): readonly Entry[] {
    return this.hasNextEntries
      ? this.#entries.slice(this.#offsetInProgress - this.offset)
      : NO_ENTRIES;
  }

  /** The snapshot, when it must be installed and was not handed out yet. */
  nextSnapshot(): Snapshot | undefined {
    return this.#snapshotInProgress ? undefined : this.#snapshot;
  }

  /** Marks all entries and the snapshot as handed out for writing. */
  acceptInProgress(): void {
    assert(this.offset <= this.#offsetInProgress, "a durable entry counts as unwritten");
    assert(
      this.#offsetInProgress <= this.offset + this.#entries.length,
      "a removed entry counts as being written",
    );
    this.#offsetInProgress = this.offset + this.#entries.length;
    if (this.#snapshot !== undefined) this.#snapshotInProgress = true;
  }

  /**
   * Drops the entries through (`index`, `term`), which the storage confirmed as durable. Does
   * nothing if an entry of another term has replaced that entry since. The caller ensures that no
   * write in flight can still overwrite the confirmed entries.
   */
  stableTo(index: number, term: number): void {
    if (index < this.offset || this.#entries[index - this.offset]?.term !== term) return;
    const count = index + 1 - this.offset;
    if (count === this.#entries.length) this.#entries = [];
    else this.#entries.splice(0, count);
    this.offset = index + 1;
    this.#offsetInProgress = Math.max(this.#offsetInProgress, this.offset);
  }

  /** Drops the snapshot at `index`, which the storage confirmed as installed. */
  dropInstalledSnapshot(index: number): void {
    if (this.#snapshot?.index !== index) return;
    this.#snapshot = undefined;
    this.#snapshotInProgress = false;
  }

  /** Replaces everything by a snapshot. */
  restore(snapshot: Snapshot): void {
    this.offset = snapshot.index + 1;
    this.#offsetInProgress = this.offset;
    this.#entries = [];
    this.#snapshot = snapshot;
    this.#snapshotInProgress = false;
  }

  /** Appends entries. They replace those at the first one's index and above. */
  truncateAndAppend(entries: readonly Entry[]): void {
    const first = entries[0];
    if (first === undefined) return;
    const from = first.index;
    if (from <= this.offset) {
      this.offset = from;
      this.#offsetInProgress = from;
      this.#entries = [...entries];
      return;
    }
    assert(from <= this.offset + this.#entries.length, () => `append at ${from} leaves a gap`);
    this.#entries.length = from - this.offset;
    this.#offsetInProgress = Math.min(this.#offsetInProgress, from);
    for (const entry of entries) this.#entries.push(entry);
  }

  /**
   * Entries [from, to): at least one, and more up to `maxBytes`. The whole range must be in this
   * part of the log.
   */
  slice(from: number, to: number, maxBytes: number): Entry[] {
    const start = from - this.offset;
    const limit = to - this.offset;
    assert(
      start >= 0 && limit <= this.#entries.length,
      () => `slice [${from}, ${to}) is not unstable`,
    );
    let bytes = 0;
    let end = start;
    for (; end < limit; end++) {
      const entry = this.#entries[end];
      if (entry !== undefined) bytes += entryBytes(entry);
      if (end > start && bytes > maxBytes) break;
    }
    return this.#entries.slice(start, end);
  }
}
