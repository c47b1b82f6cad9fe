import { ByteBudget, CodedError, type Timers } from "@stratalog/base";

/** A partition's share is a quarter of the budget, and at least twice what Raft takes of it. */
const SHARES = 4;
const SHARE_BYTES_MIN = 16 * 1024 * 1024;
/** How many times the budget may wait outside it: for one partition, and in unary calls. */
const EXCESS_FACTOR = 4;
/** About what a waiting unary call takes besides its batch. */
const CALL_BYTES = 16 * 1024;

/**
 * The memory of unanswered batches. A partition takes only its share from the broker's budget, so
 * one that is stuck or crowded leaves room for the others. A connection that writes beyond the
 * share is paused, which limits the excess to one message for each connection. Connections that
 * come and go could add to it without end, so a very large excess counts again.
 */
export class ProduceRoom {
  readonly budget: ByteBudget;
  readonly #timers: Timers;
  readonly #shareBytes: number;
  readonly #excessBytesMax: number;
  readonly #shares = new WeakMap<object, ByteBudget>();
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

  shareOf(replica: object): ByteBudget {
    let share = this.#shares.get(replica);
    if (share === undefined) {
      share = new ByteBudget(this.#shareBytes);
      this.#shares.set(replica, share);
    }
    return share;
  }

  take(share: ByteBudget, bytes: number): void {
    this.#usedBytes += bytes;
    this.budget.take(this.#counted(share.usedBytes + bytes) - this.#counted(share.usedBytes));
    share.take(bytes);
  }

  release(share: ByteBudget, bytes: number): void {
    const countedBytes = this.#counted(share.usedBytes) - this.#counted(share.usedBytes - bytes);
    this.#usedBytes -= bytes;
    share.release(bytes);
    this.budget.release(countedBytes);
  }

  /**
   * Lets a unary call, which cannot be paused, wait in line with the paused connections. Returns
   * undefined if there is room now. Rejects with THROTTLED at the timeout, or if too many wait.
   */
  wait(share: ByteBudget, batchBytes: number, timeoutMs: number): Promise<void> | undefined {
    const full = share.isExhausted ? share : this.budget;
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
export class RoomPause {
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
