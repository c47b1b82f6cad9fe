import { CodedError } from "@stratalog/base";
import type { Cluster } from "../connection/cluster.ts";
import { findQueue } from "./queue-calls.ts";
import type { QueueName } from "./queue-types.ts";

/** After this time the next job starts a check, so that a steady flow of jobs never waits for one. */
const CHECK_AFTER_MS = 2_000;
/** After this time a job counts as added only once the check has ended. */
export const TOPIC_TRUSTED_MS = 5_000;
/** A check without an answer ends after this time, and the known topic stays in use. */
const CHECK_TIMEOUT_MS = 2_000;

/**
 * The topic of a queue. An operator may delete the queue, or create it again on another topic,
 * while the old topic still accepts records. So the topic is looked up again while jobs are added.
 */
export class QueueTopic {
  readonly #cluster: Cluster;
  readonly #name: QueueName;
  #known: string | undefined;
  #checkedMs = 0;
  #check: { readonly done: Promise<void>; readonly stop: AbortController } | undefined;

  constructor(cluster: Cluster, name: QueueName) {
    this.#cluster = cluster;
    this.#name = name;
  }

  /** Undefined until it is found, and after a check has shown that the queue is gone. */
  get known(): string | undefined {
    return this.#known;
  }

  /** Asks a broker. Rejects with QUEUE_NOT_FOUND. */
  async find(signal?: AbortSignal): Promise<string> {
    const { topic } = await findQueue(this.#cluster, this.#name, signal);
    this.#known = topic;
    this.#checkedMs = this.#cluster.environment.clock.monotonicMs();
    return topic;
  }

  /** Starts a check if one is due. Returns its end if `known` cannot be trusted before that. */
  check(): Promise<void> | undefined {
    const ageMs = this.#cluster.environment.clock.monotonicMs() - this.#checkedMs;
    if (ageMs < CHECK_AFTER_MS || this.#known === undefined) return undefined;
    if (this.#check === undefined) {
      const stop = new AbortController();
      this.#check = { done: this.#runCheck(stop), stop };
    }
    return ageMs < TOPIC_TRUSTED_MS ? undefined : this.#check.done;
  }

  close(): void {
    this.#check?.stop.abort();
  }

  async #runCheck(stop: AbortController): Promise<void> {
    const { timers, clock } = this.#cluster.environment;
    const timer = timers.after(CHECK_TIMEOUT_MS, () => stop.abort());
    try {
      await this.find(stop.signal);
    } catch (error) {
      // Any other failure says nothing about the queue, and must not fail a job that is stored.
      if (CodedError.from(error).code === "QUEUE_NOT_FOUND") this.#known = undefined;
      this.#checkedMs = clock.monotonicMs();
    } finally {
      timer.cancel();
      this.#check = undefined;
    }
  }
}
