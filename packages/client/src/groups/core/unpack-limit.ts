import { partitionName, type TopicPartition } from "../../core/topic-partition.ts";

/** What the limit needs to know of a run. */
export interface UnpackLimitOptions {
  readonly limitBytes: number;
  /** Whether another handler could start, but no record is ready for it. */
  readonly hasIdleHandler: () => boolean;
  /** Whether a further batch of the partition with this name could give a handler a record. */
  readonly needsRecords: (name: string) => boolean;
}

/**
 * Bounds the decompressed records that a run holds. The fetch buffer counts batches as they arrive,
 * and decompressing can make them a thousand times as large. Beyond the limit, a batch stays in its
 * inbox unless a handler would be idle without it, so a slow partition cannot stop the others.
 */
export class UnpackLimit {
  /** The decompressed bytes of the batches that the run has taken and not released. */
  heldBytes = 0;
  readonly #options: UnpackLimitOptions;
  /** The names of the partitions whose batches were left in their inboxes. */
  readonly #refused = new Set<string>();

  constructor(options: UnpackLimitOptions) {
    this.#options = options;
  }

  get isReached(): boolean {
    return this.heldBytes >= this.#options.limitBytes;
  }

  /** Whether the run takes the next batch of a partition now. */
  admits(partition: TopicPartition): boolean {
    if (!this.isReached) return true;
    const name = partitionName(partition);
    if (this.#options.hasIdleHandler() && this.#options.needsRecords(name)) return true;
    this.#refused.add(name);
    return false;
  }

  hasRefused(partition: TopicPartition): boolean {
    return this.#refused.has(partitionName(partition));
  }

  /** Whether a refused partition would be admitted now. If so, the run must ask for all again. */
  reopens(): boolean {
    if (this.#refused.size === 0) return false;
    const { hasIdleHandler, needsRecords } = this.#options;
    const isOpen = !this.isReached || (hasIdleHandler() && [...this.#refused].some(needsRecords));
    if (isOpen) this.#refused.clear();
    return isOpen;
  }
}
