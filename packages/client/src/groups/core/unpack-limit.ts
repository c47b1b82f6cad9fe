import { partitionName, type TopicPartition } from "../../core/topic-partition.ts";
import type { FeedInbox } from "../../fetch/core/feed-inbox.ts";
import type { UnpackBudget } from "../../fetch/core/unpack-budget.ts";

/** What the limit needs to know of one partition in a run. */
export interface UnpackingPartition {
  /** The decompressed bytes of its batches that the run has taken and not released. */
  readonly heldBytes: number;
  /** Whether a further batch could give a handler a record. */
  readonly needsRecords: boolean;
}

/** What the limit needs to know of a run. */
export interface UnpackLimitOptions {
  readonly budget: () => UnpackBudget;
  /** Undefined until the run has taken a batch of the partition with this name. */
  readonly partitionOf: (name: string) => UnpackingPartition | undefined;
  /** Whether another handler could start, but no record is ready for it. */
  readonly hasIdleHandler: () => boolean;
  /** Whether that would be so with only the partitions that hold more than these bytes. */
  readonly wouldHaveIdleHandler: (heldBytes: number) => boolean;
}

/**
 * Bounds the decompressed records that a run holds. Once the common part of the budget is full, a
 * compressed batch stays in its inbox unless it is small, or the partitions with large batches
 * leave a handler idle. So neither a backlog nor a slow partition can stop the others.
 */
export class UnpackLimit {
  readonly #options: UnpackLimitOptions;
  /** The names of the partitions whose batches were left in their inboxes. */
  readonly #refused = new Set<string>();
  #heldBytes = 0;
  /** Whether memory was freed since the last refusal. */
  #hasReleased = false;

  constructor(options: UnpackLimitOptions) {
    this.#options = options;
  }

  get isReached(): boolean {
    return this.#heldBytes >= this.#options.budget().commonBytes;
  }

  hold(sizeBytes: number): void {
    this.#heldBytes += sizeBytes;
  }

  release(sizeBytes: number): void {
    this.#heldBytes -= sizeBytes;
    this.#hasReleased ||= sizeBytes > 0 && this.#refused.size > 0;
  }

  /** Whether the run opens the compressed batch that is next in a partition's inbox. */
  admits(feed: TopicPartition & { readonly inbox: Pick<FeedInbox, "unpacksWithin"> }): boolean {
    if (!this.isReached) return true;
    const { budget, partitionOf, wouldHaveIdleHandler } = this.#options;
    const { smallBytes } = budget();
    const name = partitionName(feed);
    const { heldBytes = 0, needsRecords = true } = partitionOf(name) ?? {};
    // Small batches do not count here, or a backlog of them could keep a large one out for ever.
    if (needsRecords && wouldHaveIdleHandler(2 * smallBytes)) return true;
    if (heldBytes < smallBytes && feed.inbox.unpacksWithin(smallBytes)) return true;
    this.#refused.add(name);
    return false;
  }

  hasRefused(partition: TopicPartition): boolean {
    return this.#refused.has(partitionName(partition));
  }

  /** Whether a refused partition may be admitted now. If so, the run must ask for all again. */
  reopens(): boolean {
    if (this.#refused.size === 0) return false;
    const isOpen = this.#hasReleased || (this.#options.hasIdleHandler() && this.#anyNeedsRecords());
    if (isOpen) this.#refused.clear();
    this.#hasReleased = false;
    return isOpen;
  }

  #anyNeedsRecords(): boolean {
    const { partitionOf } = this.#options;
    return [...this.#refused].some((name) => partitionOf(name)?.needsRecords ?? true);
  }
}
