import { CodedError } from "@stratalog/base";
import type { ReadState } from "raft-ts";

interface Confirmation {
  readonly waiters: PromiseWithResolvers<number>[];
  /** The index that must be applied first; set once the quorum has confirmed. */
  index: number | undefined;
}

/**
 * The callers that wait for a quorum to confirm this replica as leader. All callers of one turn
 * (one batch of the host's work) share one confirmation. A number, the context, identifies each
 * confirmation to the Raft core.
 */
export class ReadRequests {
  readonly #countMax: number;
  readonly #confirmations = new Map<number, Confirmation>();
  #lastContext = 0;
  /** The confirmation that calls of this turn join. */
  #openContext: number | undefined;
  #count = 0;

  constructor(countMax: number) {
    this.#countMax = countMax;
  }

  /**
   * Adds a caller; resolves with the confirmed index once that index is applied. `begin` asks the
   * core, once per turn, and returns whether the core accepted.
   */
  add(begin: (context: number) => boolean): Promise<number> {
    if (this.#count >= this.#countMax) {
      const message = `${this.#countMax} confirmations of leadership wait already; try again`;
      return Promise.reject(new CodedError("THROTTLED", message));
    }
    if (this.#openContext === undefined) {
      this.#lastContext++;
      if (!begin(this.#lastContext)) return Promise.reject(notLeader());
      this.#openContext = this.#lastContext;
      this.#confirmations.set(this.#openContext, { waiters: [], index: undefined });
    }
    const waiter = Promise.withResolvers<number>();
    this.#confirmations.get(this.#openContext)?.waiters.push(waiter);
    this.#count++;
    return waiter.promise;
  }

  /** The turn is over: the next caller starts a new confirmation. */
  endTurn(): void {
    this.#openContext = undefined;
  }

  /** The core confirmed leadership as of an index. */
  confirm({ context, index }: ReadState): void {
    const confirmation = this.#confirmations.get(context);
    if (confirmation !== undefined) confirmation.index = index;
  }

  /** Resolves the calls whose index is applied. */
  release(appliedIndex: number): void {
    for (const [context, { waiters, index }] of this.#confirmations) {
      if (index === undefined || index > appliedIndex) continue;
      this.#confirmations.delete(context);
      this.#count -= waiters.length;
      for (const waiter of waiters) waiter.resolve(index);
    }
  }

  /** Leadership is lost: all calls are rejected. */
  rejectAll(): void {
    const confirmations = [...this.#confirmations.values()];
    this.#confirmations.clear();
    this.#openContext = undefined;
    this.#count = 0;
    for (const { waiters } of confirmations) {
      for (const waiter of waiters) waiter.reject(notLeader());
    }
  }
}

function notLeader(): CodedError {
  return new CodedError("NOT_LEADER", "this replica does not lead the group; ask its leader");
}
