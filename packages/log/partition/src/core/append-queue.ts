import { assert, firstWhere } from "@stratalog/base";

/**
 * A produce call that waits for a proposed batch. acks "all" waits for a majority of the replicas,
 * "leader" for this broker's disk.
 */
export interface AppendWaiter {
  readonly acks: "all" | "leader";
  onStored(append: PendingAppend): void;
  onLost(append: PendingAppend): void;
}

/** A batch that this leader has proposed and not yet applied. */
export interface PendingAppend {
  readonly index: number;
  readonly term: number;
  readonly baseOffset: number;
  readonly sizeBytes: number;
  readonly proposedAtMs: number;
  readonly logAppendTimeMs?: number | undefined;
  /** More than one when retries arrive while the first attempt is in flight. */
  readonly waiters: Set<AppendWaiter>;
}

/**
 * The leader's proposals in index order. The Raft host bounds their total size.
 *
 * Invariants: indexes and base offsets increase; `bytes` is the sum of the queued appends' sizes.
 */
export class AppendQueue {
  #appends: PendingAppend[] = [];
  /** Appends before this position have left the queue through `commit`. */
  #head = 0;
  #bytes = 0;
  /** Appends before these positions were already handled by `acknowledge` and `durable`. */
  #acknowledgedAt = 0;
  #durableAt = 0;

  get count(): number {
    return this.#appends.length - this.#head;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Monotonic time of the oldest proposal. */
  get oldestProposedAtMs(): number | undefined {
    return this.#appends[this.#head]?.proposedAtMs;
  }

  /** Whether the oldest proposal is on this broker's disk. */
  get isOldestDurable(): boolean {
    return this.#durableAt > this.#head;
  }

  /** Whether a majority has stored the oldest proposal. */
  get isOldestAcknowledged(): boolean {
    return this.#acknowledgedAt > this.#head;
  }

  push(append: PendingAppend): void {
    const last = this.#appends.at(-1);
    assert(last === undefined || last.index < append.index, () => `append at ${append.index}`);
    assert(last === undefined || last.baseOffset < append.baseOffset, "an offset is given twice");
    this.#appends.push(append);
    this.#bytes += append.sizeBytes;
  }

  /** The proposal with this base offset, and whether a majority has already stored it. */
  find(
    baseOffset: number,
  ): { readonly append: PendingAppend; readonly isAcknowledged: boolean } | undefined {
    const place = firstWhere(
      this.#head,
      this.#appends.length,
      (at) => (this.#appends[at]?.baseOffset ?? Infinity) >= baseOffset,
    );
    const append = this.#appends[place];
    if (append?.baseOffset !== baseOffset) return undefined;
    return { append, isAcknowledged: place < this.#acknowledgedAt };
  }

  /**
   * The entry at `index` is committed and applied, with `term`: removes the appends up to it. A
   * proposal of another term at that index was replaced by a later leader's entry and is lost.
   */
  commit(index: number, term: number): void {
    for (let at = this.#head; at < this.#appends.length; at++) {
      const append = this.#appends[at] as PendingAppend;
      if (append.index > index) break;
      this.#head = at + 1;
      this.#bytes -= append.sizeBytes;
      settle(append, append.index === index && append.term === term ? "stored" : "lost");
    }
    this.#acknowledgedAt = Math.max(this.#acknowledgedAt, this.#head);
    this.#durableAt = Math.max(this.#durableAt, this.#head);
    if (this.#head * 2 >= this.#appends.length) this.#compact();
  }

  /**
   * Runs only when at least half of the array is committed, so an append is moved once on average.
   */
  #compact(): void {
    this.#appends = this.#appends.slice(this.#head);
    this.#acknowledgedAt -= this.#head;
    this.#durableAt -= this.#head;
    this.#head = 0;
  }

  /**
   * A majority has stored everything up to `index`, as this leader of `term` proposed it: resolves
   * all waiters. The appends stay in the queue until `commit`, so that retries still find them.
   * Returns the last one that this call has acknowledged.
   */
  acknowledge(index: number, term: number): PendingAppend | undefined {
    let last: PendingAppend | undefined;
    for (let at = this.#acknowledgedAt; at < this.#appends.length; at++) {
      const append = this.#appends[at] as PendingAppend;
      if (append.index > index || append.term !== term) break;
      this.#acknowledgedAt = at + 1;
      settle(append, "stored");
      last = append;
    }
    return last;
  }

  /** This broker's disk has everything up to `index`: resolves the waiters with acks "leader". */
  durable(index: number): void {
    for (let at = this.#durableAt; at < this.#appends.length; at++) {
      const append = this.#appends[at] as PendingAppend;
      if (append.index > index) return;
      this.#durableAt = at + 1;
      for (const waiter of append.waiters) {
        if (waiter.acks !== "leader") continue;
        append.waiters.delete(waiter);
        waiter.onStored(append);
      }
    }
  }

  /** Leadership ended: whether the pending batches are stored is unknown. */
  loseAll(): void {
    const lost = this.#appends.slice(this.#head);
    this.#appends = [];
    this.#head = 0;
    this.#acknowledgedAt = 0;
    this.#durableAt = 0;
    this.#bytes = 0;
    for (const append of lost) settle(append, "lost");
  }
}

function settle(append: PendingAppend, outcome: "stored" | "lost"): void {
  if (append.waiters.size === 0) return;
  const waiters = [...append.waiters];
  append.waiters.clear();
  for (const waiter of waiters) {
    if (outcome === "stored") waiter.onStored(append);
    else waiter.onLost(append);
  }
}
