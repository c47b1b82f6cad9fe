import type { TopicPartition } from "../core/topic-partition.ts";

/**
 * Why partitions were revoked: "moved" in an orderly rebalance, or "lost" because the group removed
 * this member.
 */
export type RevokeReason = "moved" | "lost";

/**
 * A listener for assigned or revoked partitions. For assigned ones, the reason is always "moved".
 */
export type ConsumerListener = (
  partitions: readonly TopicPartition[],
  reason: RevokeReason,
) => void | Promise<void>;

const LISTENERS_MAX = 1_000;

/** The events of a consumer. `emit` waits for the listeners. */
export class ConsumerEvents {
  readonly #listeners = {
    assigned: new Set<ConsumerListener>(),
    revoked: new Set<ConsumerListener>(),
  };

  get hasListeners(): boolean {
    return this.#listeners.assigned.size + this.#listeners.revoked.size > 0;
  }

  on(event: "assigned" | "revoked", listener: ConsumerListener): () => void {
    if (!Object.hasOwn(this.#listeners, event)) {
      throw new TypeError(`a consumer has the events "assigned" and "revoked", not "${event}"`);
    }
    const listeners = this.#listeners[event];
    if (listeners.size >= LISTENERS_MAX) {
      throw new RangeError(`${LISTENERS_MAX} listeners for "${event}": is one added per record?`);
    }
    listeners.add(listener);
    return () => {
      listeners.delete(listener);
    };
  }

  async emit(
    event: "assigned" | "revoked",
    partitions: readonly TopicPartition[],
    reason: RevokeReason,
  ): Promise<void> {
    for (const listener of this.#listeners[event]) await listener(partitions, reason);
  }
}
