import type { AcceptedLease, LeaseOffer } from "../ports/rack-routes.ts";
import type { Deadline, Deadlines } from "./deadlines.ts";
import { notLeader, replicaClosed } from "./partition-errors.ts";
import type { ReplicaProgress } from "./replica-progress.ts";

/** Idle readers read again after so many renewals, which shows that the lease is still needed. */
const WAKE_RENEWALS = 16;
/** The second offer after a reader's arrival was certainly made after it left the leader. */
const AHEAD_RENEWALS = 2;
const AHEAD_OFFSETS_MAX = 1_000;
/** A reader returns to the leader when a read from this disk takes longer. */
const DISK_READ_MS_MAX = 10_000;

/**
 * Decides what a follower may serve. The lease bounds how stale its readers get. Their safety does
 * not depend on it, because a follower serves only what it has applied. Every refusal is
 * NOT_LEADER, since only the leader can tell that an offset is out of range.
 */
export class ReadLease {
  readonly #state: ReplicaProgress;
  readonly #deadlines: Deadlines;
  readonly #wakeReaders: () => void;
  #held: { readonly offer: LeaseOffer; readonly expiry: Deadline } | undefined;
  /** Offsets beyond every known end at which readers wait, with the renewal count at arrival. */
  #ahead: Map<number, number> | undefined;
  #renewalCount = 0;
  #snapshotIndex = 0;
  #wasRead = false;

  constructor(state: ReplicaProgress, deadlines: Deadlines, wakeReaders: () => void) {
    this.#state = state;
    this.#deadlines = deadlines;
    this.#wakeReaders = wakeReaders;
  }

  take(offer: LeaseOffer): AcceptedLease | undefined {
    const { isClosed, replication, log, appliedIndex } = this.#state;
    if (isClosed || replication.role !== "follower" || replication.term !== offer.term) {
      return undefined;
    }
    // After a restart or a snapshot, the high watermark may cover frames that Raft has not confirmed.
    const isConfirmed = log.appliedIndex >= appliedIndex && log.firstIndex > this.#snapshotIndex;
    if (!isConfirmed || appliedIndex < offer.requiredIndex) {
      this.end();
      return undefined;
    }
    if (this.#held !== undefined) this.#deadlines.remove(this.#held.expiry);
    this.#held = { offer, expiry: this.#deadlines.add(offer.durationMs, () => this.end()) };
    const wasRead = this.#wasRead;
    this.#wasRead = false;
    this.#countRenewal();
    return { startOffset: this.#startOffset(offer), wasRead };
  }

  /** Sends all readers back to the leader. */
  end(): void {
    if (this.#held === undefined) return;
    this.#deadlines.remove(this.#held.expiry);
    this.#held = this.#ahead = undefined;
    this.#wakeReaders();
  }

  /** No lease is taken until the leader's snapshot at `index` has replaced the log. */
  onSnapshot(index: number): void {
    this.#snapshotIndex = index;
    this.end();
  }

  /** Throws unless a reader may read, or wait, at this offset. */
  check(offset: number, leaderEpoch: number | undefined): void {
    const state = this.#state;
    if (state.isClosed) throw replicaClosed(state);
    const offer = this.#held?.offer;
    const isServed =
      offer !== undefined &&
      (leaderEpoch ?? offer.term) === offer.term &&
      offset >= this.#startOffset(offer) &&
      (offset <= Math.max(offer.endOffset, state.highWatermark) || this.#mayWaitAhead(offset));
    if (!isServed) throw notLeader(state);
    this.#wasRead = true;
  }

  /** Rejects with NOT_LEADER when a read from the disk fails or takes too long. */
  watch<T>(read: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const refuse = (): void => reject(notLeader(this.#state));
      const deadline = this.#deadlines.add(DISK_READ_MS_MAX, refuse);
      void read.then(resolve, refuse).finally(() => this.#deadlines.remove(deadline));
    });
  }

  #startOffset(offer: LeaseOffer): number {
    return Math.max(offer.startOffset, this.#state.startOffset, this.#state.log.logStartOffset);
  }

  /** A reader that comes from the leader may be ahead. One that stays ahead has a wrong offset. */
  #mayWaitAhead(offset: number): boolean {
    const ahead = (this.#ahead ??= new Map<number, number>());
    const since = ahead.get(offset);
    if (since !== undefined) return this.#renewalCount - since < AHEAD_RENEWALS;
    if (ahead.size >= AHEAD_OFFSETS_MAX) return false;
    ahead.set(offset, this.#renewalCount);
    return true;
  }

  #countRenewal(): void {
    const count = ++this.#renewalCount;
    let isWakeDue = count % WAKE_RENEWALS === 0;
    for (const [offset, since] of this.#ahead ?? []) {
      isWakeDue ||= count - since === AHEAD_RENEWALS;
      if (count - since > WAKE_RENEWALS) this.#ahead?.delete(offset);
    }
    if (isWakeDue) this.#wakeReaders();
  }
}
