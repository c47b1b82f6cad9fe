import { assert } from "../assert.ts";
import type { ProgressState } from "../status.ts";
import type { ReplicaId } from "../types.ts";
import { Inflights } from "./inflights.ts";

/** The limits of a follower's window: the appends that were sent to it and are not acknowledged. */
export interface WindowLimits {
  readonly maxInflightMessages: number;
  readonly maxInflightBytes: number;
}

export interface ProgressStart {
  readonly id: ReplicaId;
  readonly match: number;
  readonly next: number;
  readonly isLearner: boolean;
  readonly recentActive: boolean;
  readonly limits: WindowLimits;
}

/**
 * A leader's view of one replica. Its state decides how the leader sends entries:
 *
 * - probe: the end of the follower's log is not known; one message at a time finds it.
 * - replicate: entries stream ahead of their acknowledgements, within the inflight window.
 * - snapshot: the follower needs entries that are gone; nothing is sent until the snapshot transfer
 *   ends.
 *
 * Invariant: match < next. In state snapshot, next === pendingSnapshot + 1.
 */
export class Progress {
  readonly id: ReplicaId;
  state: ProgressState = "probe";
  /** Highest index through which the replica's log is known to equal the leader's. */
  match: number;
  /** Index of the next entry to send. */
  next: number;
  isLearner: boolean;
  /** Active since the last quorum check. Always true for the leader itself. */
  recentActive: boolean;
  /**
   * Appends pause because a probe is in flight or the window is full. A response to an append or to
   * a heartbeat ends the pause.
   */
  isFlowPaused = false;
  /** The next entries are being fetched into memory. */
  isReadPending = false;
  /** Index of the snapshot in transfer, 0 for none. */
  pendingSnapshot = 0;
  /** Number of the last linearizable read for which the replica confirmed this leader. */
  ackedReads = 0;
  /** Whether the replica learns each commit index at once, also without `announceCommits`. */
  wantsCommits = false;
  readonly inflights: Inflights;
  /** Highest commit index sent and not known to be lost. */
  #sentCommit = 0;

  constructor(start: ProgressStart) {
    this.id = start.id;
    this.match = start.match;
    this.next = start.next;
    this.isLearner = start.isLearner;
    this.recentActive = start.recentActive;
    this.inflights = new Inflights(start.limits.maxInflightMessages, start.limits.maxInflightBytes);
  }

  get isPaused(): boolean {
    return this.isFlowPaused || this.isReadPending || this.state === "snapshot";
  }

  /** Restarts after the last acknowledged entry, or after a snapshot that was sent. */
  becomeProbe(): void {
    const delivered = this.state === "snapshot" ? this.pendingSnapshot : 0;
    this.#resetState("probe");
    this.next = Math.max(this.match, delivered) + 1;
    this.#sentCommit = Math.min(this.#sentCommit, this.next - 1);
  }

  becomeReplicate(): void {
    this.#resetState("replicate");
    this.next = this.match + 1;
  }

  becomeSnapshot(index: number): void {
    this.#resetState("snapshot");
    this.pendingSnapshot = index;
    this.next = index + 1;
    this.#sentCommit = index;
  }

  /** An append with `count` entries from `next` on was sent. */
  sentEntries(count: number, bytes: number): void {
    assert(this.state !== "snapshot", "append sent to a replica that waits for a snapshot");
    if (this.state === "probe") {
      if (count > 0) this.isFlowPaused = true;
      return;
    }
    if (count > 0) {
      this.next += count;
      this.inflights.add(this.next - 1, bytes);
    }
    // A full window pauses appends until the follower's next response.
    this.isFlowPaused = this.inflights.isFull;
  }

  sentCommit(commit: number): void {
    this.#sentCommit = commit;
  }

  /**
   * Whether sending `commit` now can raise the follower's commit index. A follower commits no
   * further than the last entry that was sent to it, `next - 1`.
   */
  canBumpCommit(commit: number): boolean {
    return commit > this.#sentCommit && this.#sentCommit < this.next - 1;
  }

  /** The follower acknowledged `index`. `false` when it had done so before. */
  maybeUpdate(index: number): boolean {
    if (index <= this.match) return false;
    this.match = index;
    this.next = Math.max(this.next, index + 1);
    this.isFlowPaused = false;
    return true;
  }

  /**
   * Lowers `next` after the follower rejected an append. `rejected` is that append's `prevIndex`,
   * and `matchHint` the highest index that may still match. `false` when the rejection is stale.
   */
  maybeDecreaseTo(rejected: number, matchHint: number): boolean {
    if (this.state === "replicate") {
      if (rejected <= this.match) return false;
      this.next = this.match + 1;
    } else {
      // A probe has one message in flight, so any other response is late.
      if (this.next - 1 !== rejected) return false;
      this.next = Math.max(Math.min(rejected, matchHint + 1), this.match + 1);
      this.isFlowPaused = false;
      this.isReadPending = false;
    }
    this.#sentCommit = Math.min(this.#sentCommit, this.next - 1);
    return true;
  }

  #resetState(state: ProgressState): void {
    this.state = state;
    this.isFlowPaused = false;
    this.isReadPending = false;
    this.pendingSnapshot = 0;
    this.inflights.reset();
  }
}
