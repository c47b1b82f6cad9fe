import type { CodedError } from "@stratalog/base";
import { backoffAfter, backoffMs, LEADER_BACKOFF, waitAfter } from "../connection/core/backoff.ts";
import type { PartitionQueue } from "./core/partition-queue.ts";
import type { ProduceBatch } from "./core/produce-batch.ts";
import type { Cluster } from "../connection/cluster.ts";
import type { QueueAlarms } from "./queue-alarms.ts";

/** A failed send that may be retried. */
export interface FailedSend {
  readonly queue: PartitionQueue;
  readonly batch: ProduceBatch;
  readonly brokerId: number;
}

/**
 * Retries of partitions whose leader failed or is unknown. A new leader in the metadata ends the
 * wait at once; otherwise the wait grows, so that a cluster that is down gets only a few requests a
 * second.
 */
export class LeaderSearch {
  readonly #cluster: Cluster;
  readonly #alarms: QueueAlarms;
  /** Waiting partitions, with the number of attempts in a row without a known leader. */
  readonly #waiting = new Map<PartitionQueue, number>();
  /** Set only while partitions wait, because the listener keeps the producer in memory. */
  #stopListening: (() => void) | undefined;

  constructor(cluster: Cluster, alarms: QueueAlarms) {
    this.#cluster = cluster;
    this.#alarms = alarms;
  }

  stop(): void {
    this.#stopListening?.();
    this.#stopListening = undefined;
    this.#waiting.clear();
  }

  /** Ends the search for a partition's leader, once a batch was stored. */
  end(queue: PartitionQueue): void {
    if (this.#waiting.size === 0) return;
    this.#waiting.delete(queue);
    if (this.#waiting.size === 0) this.stop();
  }

  /** Schedules the retry of a failed send and refreshes the topic's leaders. */
  handleFailure({ queue, batch, brokerId }: FailedSend, error: CodedError): void {
    const { topic, partition } = queue;
    const { cache, environment } = this.#cluster;
    const isNewLeader = cache.applyHint(topic, partition, error.details);
    const leader = cache.leader(topic, partition);
    // Another broker leads by now, so no backoff is needed.
    if (isNewLeader || (leader !== undefined && leader.brokerId !== brokerId)) {
      this.#retryNow(queue);
      return;
    }
    // A sequence error comes from the leader itself. Any other error puts the leader in doubt.
    if (error.code !== "OUT_OF_ORDER_SEQUENCE") {
      cache.forgetLeader(topic, partition, brokerId);
      this.refresh(topic);
    }
    const waitMs = backoffMs(backoffAfter(error.code), batch.attempts, environment.random);
    this.#wait(queue, waitAfter(error, waitMs), this.#waiting.get(queue) ?? 0);
  }

  /**
   * For a partition without a known leader: schedules a retry and refreshes the metadata. An error
   * of the refresh goes to `onError`.
   */
  findLeader(queue: PartitionQueue, onError: (error: unknown) => void): void {
    const { topic } = queue;
    const attempt = (this.#waiting.get(queue) ?? 0) + 1;
    this.#wait(
      queue,
      backoffMs(LEADER_BACKOFF, attempt, this.#cluster.environment.random),
      attempt,
    );
    this.#cluster.refresh([topic]).then(() => {
      const error = this.#cluster.cache.topicError(topic);
      if (error !== undefined) onError(error);
    }, onError);
  }

  /** Refreshes a topic's leaders; a new leader ends the waits for it. */
  refresh(topic: string): void {
    this.#cluster.refresh([topic]).catch(() => {
      // The next attempt refreshes again, until the delivery timeout.
    });
  }

  #wait(queue: PartitionQueue, waitMs: number, attempt: number): void {
    const { sequencer } = queue;
    const nowMs = this.#cluster.environment.clock.monotonicMs();
    this.#waiting.set(queue, attempt);
    this.#stopListening ??= this.#cluster.cache.onNewLeader((topic, partition) => {
      for (const each of this.#waiting.keys()) {
        if (each.topic === topic && each.partition === partition) this.#retryNow(each);
      }
    });
    sequencer.retryAtMs = Math.max(sequencer.retryAtMs, nowMs + waitMs);
    this.#alarms.wakeAfter(queue, sequencer.retryAtMs - nowMs);
  }

  #retryNow(queue: PartitionQueue): void {
    queue.sequencer.retryAtMs = 0;
    this.#alarms.wakeAfter(queue, 0);
  }
}
