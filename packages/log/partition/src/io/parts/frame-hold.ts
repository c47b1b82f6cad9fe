import type { PartitionSnapshot } from "../../core/partition-snapshot.ts";
import type { ReplicaLog } from "../../ports/replica-log.ts";

/** For how many calls of `maintain`, a second apart, a full disk waits for a snapshot. */
const FULL_DISK_CHECKS_MAX = 3;

/**
 * Keeps the frames that the stored snapshot lacks in the log, even below the log start. Otherwise a
 * checkpoint could remove their files first, and a crash would lose the state derived from them.
 *
 * A full disk may have no room for the snapshot until those files are gone. It gets them after a
 * short wait, if only the producers' sequence numbers are at stake.
 */
export class FrameHold {
  readonly #log: ReplicaLog;
  readonly #isDiskFull: () => boolean;
  #storedIndex = 0;
  #hasKeyedState = false;
  /** The files of deleted records can go once the stored snapshot has reached this index. */
  #wantedIndex = 0;
  #fullDiskCount = 0;

  constructor(log: ReplicaLog, stored: PartitionSnapshot | undefined, isDiskFull: () => boolean) {
    this.#log = log;
    this.#isDiskFull = isDiskFull;
    this.onStored(stored ?? { index: 0 });
    // The broker crashed between a deletion and its snapshot.
    if ((stored?.nextOffset ?? 0) < log.logStartOffset) this.#wantedIndex = log.hardState.commit;
  }

  /** Whether a snapshot of the present state would let the files of deleted records go. */
  get wantsSnapshot(): boolean {
    return this.#storedIndex < this.#wantedIndex && this.#wantedIndex <= this.#log.appliedIndex;
  }

  onStored({ index, parts }: Pick<PartitionSnapshot, "index" | "parts">): void {
    this.#storedIndex = index;
    this.#hasKeyedState ||= parts !== undefined;
    this.#fullDiskCount = 0;
    this.#log.keptFromIndex = index + 1;
  }

  onKeyedFrame(index: number): void {
    this.#hasKeyedState = true;
    this.#log.keptFromIndex = Math.min(this.#log.keptFromIndex, index);
  }

  onLogStartMoved(): void {
    this.#wantedIndex = Math.max(this.#wantedIndex, this.#log.appliedIndex);
  }

  maintain(): void {
    // Commands may have followed the deletion into its segment before that was sealed.
    this.#wantedIndex = Math.max(this.#wantedIndex, this.#log.deletedThroughIndex ?? 0);
    if (!this.wantsSnapshot || this.#hasKeyedState || !this.#isDiskFull()) return;
    if (++this.#fullDiskCount >= FULL_DISK_CHECKS_MAX) this.#log.keptFromIndex = Infinity;
  }
}
