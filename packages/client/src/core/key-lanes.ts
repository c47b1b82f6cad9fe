import type { PartitionQueue } from "./partition-queue.ts";

/** Appends to one partition that may be in flight at once. Each has a producer id there. */
const LANES_MAX = 64;

/**
 * The queues for appends to the keys of one partition. A refused append would hold up the batches
 * behind it, so each key that is being written has a queue to itself while there are enough. The
 * appends of one key stay in one queue, and so in order.
 */
export class KeyLanes {
  readonly #newQueue: (number: number) => PartitionQueue;
  readonly #queues: PartitionQueue[] = [];
  readonly #busy = new Map<number, { readonly queue: PartitionQueue; count: number }>();
  #turn = 0;

  constructor(newQueue: (number: number) => PartitionQueue) {
    this.#newQueue = newQueue;
  }

  /** The queue for an append to a key with this hash. Call `release` when the append has ended. */
  take(keyHash: number): PartitionQueue {
    const use = this.#busy.get(keyHash) ?? { queue: this.#free(), count: 0 };
    use.count++;
    this.#busy.set(keyHash, use);
    return use.queue;
  }

  release(keyHash: number): void {
    const use = this.#busy.get(keyHash);
    if (use !== undefined && --use.count === 0) this.#busy.delete(keyHash);
  }

  #free(): PartitionQueue {
    const queues = this.#queues;
    const idle = queues.find(({ isEmpty }) => isEmpty);
    if (idle !== undefined) return idle;
    if (queues.length === LANES_MAX) return queues[this.#turn++ % LANES_MAX] as PartitionQueue;
    const queue = this.#newQueue(queues.length);
    queues.push(queue);
    return queue;
  }
}
