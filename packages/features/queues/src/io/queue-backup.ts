import type { Clock } from "@stratalog/base";
import type { TopicQueues } from "../core/queue-definition.ts";
import type { QueueSet } from "../core/queue-set.ts";
import { saveJobs, withoutWorkersCodes } from "../core/saved-jobs.ts";

/** Done jobs wait at most this long for a backup, so that an outage does not fill the disks. */
const WAIT_MS_MAX = 3_600_000;

/**
 * Connects the queues of a replica to the cluster's backups. A restore runs a done job again if its
 * output was not archived, so the job's record must be kept until it is.
 */
export class QueueBackup {
  readonly #clock: Clock;
  readonly #committed: () => QueueSet | undefined;
  readonly #topic: () => TopicQueues;
  /** Known only for the queues that were created since this replica started. */
  readonly #firstOffsets = new Map<number, number>();
  #released = new Map<number, number>();
  #waitingSinceMs: number | undefined;

  constructor(clock: Clock, committed: () => QueueSet | undefined, topic: () => TopicQueues) {
    this.#topic = topic;
    this.#clock = clock;
    this.#committed = committed;
  }

  /** The committed jobs of each queue. */
  save() {
    return [...(this.#committed()?.queues ?? [])].map(([queue, state]) => {
      const saved = saveJobs(state);
      // No erasure reaches a backup, so it must not have the codes that workers have chosen.
      const jobs = this.#topic().hasErasure === true ? withoutWorkersCodes(saved) : saved;
      return { queue, firstOffset: this.#firstOffsets.get(queue) ?? 0, jobs };
    });
  }

  /** Must be called before a queue is opened or reset at `offset`. */
  onOpening(queue: number, offset: number): void {
    const queues = this.#committed()?.queues;
    for (const known of this.#firstOffsets.keys()) {
      if (queues?.has(known) !== true) this.#firstOffsets.delete(known);
    }
    const before = queues?.has(queue) === true ? (this.#firstOffsets.get(queue) ?? 0) : offset;
    this.#firstOffsets.set(queue, Math.min(before, offset));
  }

  /** A snapshot may hide a reset. */
  onSnapshot(): void {
    this.#firstOffsets.clear();
  }

  /** Notes that no restore will run a job below these offsets again. */
  release(offsets: readonly { readonly queue: number; readonly offset: number }[]): void {
    this.#released = new Map(offsets.map(({ queue, offset }) => [queue, offset]));
    this.stopWaiting();
  }

  stopWaiting(): void {
    this.#waitingSinceMs = undefined;
  }

  /** Returns the offset below which the records of done jobs may be deleted. */
  removableOffset({ queues }: TopicQueues): number {
    const nowMs = this.#clock.monotonicMs();
    this.#waitingSinceMs ??= nowMs;
    if (nowMs - this.#waitingSinceMs > WAIT_MS_MAX) return Infinity;
    const holding = queues.filter(({ holdsRecords }) => holdsRecords);
    return Math.min(...holding.map(({ number }) => this.#released.get(number) ?? 0));
  }
}
