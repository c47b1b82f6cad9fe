import type { KeyAppend } from "./key-append.ts";
import type { KeyQueue, QueuedAppend } from "./key-queue.ts";

/** Batches of appends to one partition that may be in flight at once. Each has a producer id there. */
const QUEUES_MAX = 64;
const LOSERS_MAX = 1_024;

/** Where the pending appends of a key are. */
interface BusyKey {
  readonly queue: KeyQueue;
  /** The position of the batch that has the newest. */
  position: number;
  count: number;
}

/**
 * The queues for appends to the keys of one partition. Appends gather in one queue until its next
 * batch is full. A refused batch holds up those behind it, so further batches, and appends that
 * travel alone, get other queues while there are enough. The appends of one key stay in one queue,
 * and so in order. An append to several keys counts as one to its first.
 */
export class KeyQueues {
  readonly #newQueue: (number: number) => KeyQueue;
  readonly #queues: KeyQueue[] = [];
  readonly #busy = new Map<number, BusyKey>();
  /** Keys that have just lost a conflict. The retry may lose again, so it travels alone. */
  readonly #losers = new Set<number>();
  #gathering: KeyQueue | undefined;
  #rotation = 0;

  constructor(newQueue: (number: number) => KeyQueue) {
    this.#newQueue = newQueue;
  }

  get queues(): readonly KeyQueue[] {
    return this.#queues;
  }

  get isEmpty(): boolean {
    return this.#queues.every(({ isEmpty }) => isEmpty);
  }

  /** Queues an append. Returns its queue, and the bytes that the producer's memory grew by. */
  add(queued: QueuedAppend, mayShare: boolean, nowMs: number) {
    const { append } = queued;
    const [hash = 0] = append.hashes;
    const isAlone = this.#losers.delete(hash) || !mayShare;
    let busy = this.#busy.get(hash);
    if (busy === undefined) {
      busy = {
        queue: isAlone ? this.#free() : this.#gather(append, nowMs),
        position: -1,
        count: 0,
      };
      this.#busy.set(hash, busy);
    }
    const { queue } = busy;
    const { position, grownBytes } = queue.add(queued, { after: busy.position, isAlone, nowMs });
    busy.position = position;
    busy.count++;
    append.onEnd = (error) => {
      if (--busy.count === 0) this.#busy.delete(hash);
      if (!mayShare || error?.code !== "WRONG_EXPECTED_REVISION") return;
      if (this.#losers.size >= LOSERS_MAX) this.#losers.clear();
      this.#losers.add(hash);
    };
    return { queue, grownBytes };
  }

  #gather(append: KeyAppend, nowMs: number): KeyQueue {
    if (this.#gathering?.gathers(append, nowMs) !== true) this.#gathering = this.#free();
    return this.#gathering;
  }

  #free(): KeyQueue {
    const queues = this.#queues;
    const idle = queues.find(({ isEmpty }) => isEmpty);
    // No appends should gather behind one that travels alone.
    if (idle === this.#gathering) this.#gathering = undefined;
    if (idle !== undefined) return idle;
    if (queues.length === QUEUES_MAX) return queues[this.#rotation++ % QUEUES_MAX] as KeyQueue;
    const queue = this.#newQueue(queues.length);
    queues.push(queue);
    return queue;
  }
}
