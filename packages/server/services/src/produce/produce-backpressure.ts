import { ByteBudget, CodedError, type Timer, type Timers } from "@stratalog/base";
import type { PartitionService } from "@stratalog/partition";

/** A partition's share is a quarter of the budget, and at least twice what Raft takes of it. */
const SHARES = 4;
const SHARE_BYTES_MIN = 16 * 1024 * 1024;
/** How many times the budget may wait outside it: in one partition, stuck, and in unary calls. */
const EXCESS_FACTOR = 4;
/** About what a waiting unary call takes besides its batch. */
const CALL_BYTES = 16 * 1024;
/** How often a broker without room looks for stuck partitions. */
const STUCK_CHECK_MS = 100;

type Replica = Pick<PartitionService, "isStuck">;

/** The unanswered bytes of one partition. Each is either in `budget` or set aside. */
export interface PartitionShare {
  readonly replica: Replica;
  readonly budget: ByteBudget;
  exemptBytes: number;
}

/**
 * The memory of unanswered batches. A partition takes only its share from the broker's budget, so
 * one that is crowded leaves room for the others. A connection that writes beyond the
 * share is paused, which limits the excess to one message for each connection. Connections that
 * come and go could add to it without end, so a very large excess counts again.
 *
 * The bytes of stuck partitions are set aside, up to a limit, and pause no producer. Such a pause
 * would not end soon, and would hold up the batches for healthy partitions.
 */
export class ProduceBackpressure {
  readonly budget: ByteBudget;
  readonly #timers: Timers;
  readonly #shareBytes: number;
  readonly #excessBytesMax: number;
  readonly #shares = new WeakMap<Replica, PartitionShare>();
  /** The shares that have bytes in their budgets. */
  readonly #inUse = new Set<PartitionShare>();
  #stuckCheck: Timer | undefined;
  #exemptBytes = 0;
  #usedBytes = 0;
  #waitingBytes = 0;

  constructor(budget: ByteBudget, timers: Timers) {
    const { limitBytes } = budget;
    this.budget = budget;
    this.#timers = timers;
    this.#shareBytes = Math.max(SHARE_BYTES_MIN, Math.ceil(limitBytes / SHARES));
    this.#excessBytesMax = limitBytes * EXCESS_FACTOR;
  }

  /** The size of all unanswered batches, including those beyond their partition's share. */
  get usedBytes(): number {
    return this.#usedBytes;
  }

  shareOf(replica: Replica): PartitionShare {
    let share = this.#shares.get(replica);
    if (share === undefined) {
      share = { replica, budget: new ByteBudget(this.#shareBytes), exemptBytes: 0 };
      this.#shares.set(replica, share);
    }
    return share;
  }

  take(share: PartitionShare, bytes: number): void {
    const { usedBytes } = share.budget;
    this.#usedBytes += bytes;
    this.budget.take(this.#counted(usedBytes + bytes) - this.#counted(usedBytes));
    share.budget.take(bytes);
    this.#inUse.add(share);
    if (share.exemptBytes > 0) this.#exemptIfStuck(share);
    this.#watchIfFull(share);
  }

  release(share: PartitionShare, bytes: number): void {
    const exemptBytes = Math.min(bytes, share.exemptBytes);
    this.#usedBytes -= bytes;
    this.#exemptBytes -= exemptBytes;
    share.exemptBytes -= exemptBytes;
    this.#giveBack(share, bytes - exemptBytes);
  }

  /**
   * Lets a unary call, which cannot be paused, wait in line with the paused connections. Returns
   * undefined if there is room now. Rejects with THROTTLED at the timeout, or if too many wait.
   */
  wait(share: PartitionShare, batchBytes: number, timeoutMs: number): Promise<void> | undefined {
    const full = share.budget.isExhausted ? share.budget : this.budget;
    if (!full.isExhausted) return undefined;
    if (this.#waitingBytes >= this.#excessBytesMax) return Promise.reject(this.#noRoom());
    const bytes = batchBytes + CALL_BYTES;
    this.#waitingBytes += bytes;
    return new Promise<void>((resolve, reject) => {
      const stopWaiting = full.onRoom(() => {
        timer.cancel();
        resolve();
      });
      const timer = this.#timers.after(timeoutMs, () => {
        stopWaiting();
        reject(this.#noRoom());
      });
    }).finally(() => {
      this.#waitingBytes -= bytes;
    });
  }

  #giveBack(share: PartitionShare, bytes: number): void {
    const { usedBytes } = share.budget;
    if (bytes === usedBytes) this.#inUse.delete(share);
    if (this.#inUse.size === 0) {
      this.#stuckCheck?.cancel();
      this.#stuckCheck = undefined;
    }
    share.budget.release(bytes);
    this.budget.release(this.#counted(usedBytes) - this.#counted(usedBytes - bytes));
  }

  #watchIfFull({ budget }: PartitionShare): void {
    if (!budget.isExhausted && !this.budget.isExhausted) return;
    this.#stuckCheck ??= this.#timers.after(STUCK_CHECK_MS, () => {
      this.#stuckCheck = undefined;
      for (const share of this.#inUse) this.#exemptIfStuck(share);
      for (const share of this.#inUse) this.#watchIfFull(share);
    });
  }

  #exemptIfStuck(share: PartitionShare): void {
    if (!share.replica.isStuck) return;
    const bytes = Math.min(share.budget.usedBytes, this.#excessBytesMax - this.#exemptBytes);
    this.#exemptBytes += bytes;
    share.exemptBytes += bytes;
    this.#giveBack(share, bytes);
  }

  /** How much of a partition's bytes the broker's budget counts. */
  #counted(bytes: number): number {
    return Math.max(Math.min(bytes, this.#shareBytes), bytes - this.#excessBytesMax);
  }

  #noRoom(): CodedError {
    return new CodedError("THROTTLED", "too many bytes in flight on this broker; retry", {
      details: { limitBytes: this.budget.limitBytes },
    });
  }
}

/** Pauses one connection or stream until each budget that it found exhausted has had room again. */
export class BackpressurePause {
  readonly #onEnd: () => void;
  /** For each of those budgets, the function that cancels the wait. */
  readonly #waits = new Map<ByteBudget, () => void>();

  constructor(onEnd: () => void) {
    this.#onEnd = onEnd;
  }

  get isOn(): boolean {
    return this.#waits.size > 0;
  }

  beginIfExhausted(budget: ByteBudget): void {
    if (!budget.isExhausted || this.#waits.has(budget)) return;
    const onRoom = (): void => {
      this.#waits.delete(budget);
      if (!this.isOn) this.#onEnd();
    };
    this.#waits.set(budget, budget.onRoom(onRoom));
  }

  cancel(): void {
    for (const stopWaiting of this.#waits.values()) stopWaiting();
    this.#waits.clear();
  }
}
