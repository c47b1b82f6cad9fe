import { assert, type GroupNumber, present } from "@stratalog/base";
import type { Entry, Message, Snapshot, StorageAppendMessage } from "raft-ts";
import { snapshotData } from "../core/entry-frames.ts";
import type { Frame, FrameCodec } from "../ports/frame.ts";
import type { GroupWrite, LogView, StoredHardState } from "../ports/log-storage.ts";
import type { Membership } from "../ports/membership.ts";
import { EntryFramer } from "./entry-framer.ts";
import type { LogAdapter } from "./log-adapter.ts";

/** One group's storage write in one turn of the event loop, and what depends on it. */
export interface GroupWork {
  readonly write: GroupWrite | undefined;
  /** Messages to deliver once everything that the group has written so far is durable. */
  readonly responses: readonly Message[];
  /**
   * For the group's listener: entries from this index on are replaced by other entries. Of a
   * snapshot the listener learns by another call.
   */
  readonly truncatedFrom: number | undefined;
}

const NO_WORK: GroupWork = { write: undefined, responses: [], truncatedFrom: undefined };

export interface GroupStorageOptions {
  readonly group: GroupNumber;
  /** The log as written so far, also what is not durable yet. */
  readonly view: LogView;
  readonly codec: FrameCodec;
  /** The core's reader of that log. It caches entries, so it must learn of truncations. */
  readonly adapter: LogAdapter;
}

/**
 * Turns the storage requests of one group's Raft core (`raft-ts`) into writes, and tracks how far
 * they are durable. Every write but a commit write is pending until `complete`.
 */
export class GroupStorage {
  readonly #options: GroupStorageOptions;
  readonly #framer: EntryFramer;
  readonly #writes: PendingWrites;
  /** A hard state in which only the commit index is new, which is not worth a sync. */
  #unstoredCommit: StoredHardState | undefined;

  constructor(options: GroupStorageOptions) {
    this.#options = options;
    this.#framer = new EntryFramer(options.codec, options.view);
    this.#writes = new PendingWrites(options.view.lastIndex);
  }

  get durableIndex(): number {
    return this.#writes.durableIndex;
  }

  /** Writes that are not durable yet. */
  get pendingCount(): number {
    return this.#writes.count;
  }

  /** The frame of an entry that was written before. */
  frameOf(entry: Entry): Frame {
    return this.#framer.frameOf(entry);
  }

  /** The frames of entries to send; undefined when one was replaced before it was written. */
  framesOf(entries: readonly Entry[]): readonly Frame[] | undefined {
    return this.#framer.framesOf(entries);
  }

  /**
   * Makes the write for a message of the core, if the message needs one. The caller hands it to the
   * storage in the same turn.
   */
  beginWrite(append: StorageAppendMessage | undefined, isFollower: boolean): GroupWork {
    if (append === undefined) return NO_WORK;
    const { hardState, snapshot, responses } = append;
    const { frames, truncateFrom } = this.#framer.append(append);
    if (frames.length === 0 && snapshot === undefined && !this.#changesTermOrVote(hardState)) {
      // The commit index is only a hint: it goes with the next write instead of costing a sync.
      if (hardState !== undefined) this.#unstoredCommit = hardState;
      return { write: undefined, responses, truncatedFrom: undefined };
    }
    const newHardState = hardState ?? this.#unstoredCommit;
    this.#unstoredCommit = undefined;
    const write: GroupWrite = {
      group: this.#options.group,
      frames,
      hardState: newHardState,
      truncateFrom,
      reset: snapshot === undefined ? undefined : resetTo(snapshot),
      membership: snapshot === undefined ? undefined : changedMembership(snapshot),
      isFollower,
    };
    // A snapshot replaces the whole log, whose indexes begin at 1.
    if (snapshot !== undefined) this.#forgetEntries(1);
    else if (truncateFrom !== undefined) this.#forgetEntries(truncateFrom);
    const lastIndexAfter = frames.at(-1)?.index ?? snapshot?.index ?? this.#options.view.lastIndex;
    this.#writes.begin(lastIndexAfter);
    return { write, responses, truncatedFrom: truncateFrom };
  }

  /** A write of the commit index, if the stored one is older. No message depends on it. */
  takeCommitWrite(): GroupWrite | undefined {
    const hardState = this.#takeUnstoredCommit();
    return hardState && { group: this.#options.group, frames: [], hardState };
  }

  /** A write without frames: of a commit index that is not stored yet, and of `membership`. */
  takeStateWrite(membership: Membership): GroupWrite {
    const hardState = this.#takeUnstoredCommit();
    this.#writes.begin(this.#options.view.lastIndex);
    return { group: this.#options.group, frames: [], hardState, membership };
  }

  /** Called when the oldest write is durable. Returns whether that moved the durable index. */
  complete(): boolean {
    return this.#writes.complete();
  }

  #takeUnstoredCommit(): StoredHardState | undefined {
    const hardState = this.#unstoredCommit;
    this.#unstoredCommit = undefined;
    assert(
      hardState === undefined || !this.#changesTermOrVote(hardState),
      "a write of the commit index would change the term or the vote",
    );
    return hardState;
  }

  #forgetEntries(fromIndex: number): void {
    this.#writes.truncate(fromIndex);
    this.#options.adapter.truncate(fromIndex);
  }

  #changesTermOrVote(hardState: StoredHardState | undefined): boolean {
    const { term, vote } = this.#options.view.hardState;
    return hardState !== undefined && (hardState.term !== term || hardState.vote !== vote);
  }
}

/**
 * The membership of a snapshot; undefined while the group has its initial members. Those are never
 * stored.
 */
function changedMembership({ data }: Snapshot): Membership | undefined {
  const { membership } = snapshotData(data);
  return membership.index === 0 ? undefined : membership;
}

function resetTo({ index, term, data }: Snapshot): NonNullable<GroupWrite["reset"]> {
  return { index, term, nextOffset: snapshotData(data).nextOffset };
}

/**
 * How far one group's log is durable while several writes are in flight.
 *
 * Invariant: `durableIndex` never counts an entry that was truncated after its write began. The
 * completion of an overwritten entry does not cover the entry that replaced it.
 */
export class PendingWrites {
  #durableIndex: number;
  /** For each write in flight, oldest first: the last index that it makes durable. */
  readonly #lastIndexes: number[] = [];

  constructor(durableIndex: number) {
    this.#durableIndex = durableIndex;
  }

  get durableIndex(): number {
    return this.#durableIndex;
  }

  /** Writes that are not durable yet. */
  get count(): number {
    return this.#lastIndexes.length;
  }

  /** A write began; after it the log ends at `lastIndex`. */
  begin(lastIndex: number): void {
    const previous = this.#lastIndexes.at(-1) ?? this.#durableIndex;
    assert(lastIndex >= previous, "the log became shorter without a truncation");
    this.#lastIndexes.push(lastIndex);
  }

  /** The next write removes the entries at `fromIndex` and above. */
  truncate(fromIndex: number): void {
    this.#durableIndex = Math.min(this.#durableIndex, fromIndex - 1);
    for (const [position, lastIndex] of this.#lastIndexes.entries()) {
      this.#lastIndexes[position] = Math.min(lastIndex, fromIndex - 1);
    }
  }

  /** Called when the oldest write is durable. Returns whether that moved the durable index. */
  complete(): boolean {
    const lastIndex = present(this.#lastIndexes.shift(), "write under way");
    if (lastIndex === this.#durableIndex) return false;
    this.#durableIndex = lastIndex;
    return true;
  }
}
