import { present } from "@stratalog/base";
import { partitionOfKey } from "@stratalog/record-batch";
import { partitionName } from "../core/topic-partition.ts";
import type { Cluster } from "../connection/cluster.ts";
import { listOffsets } from "../connection/list-offsets.ts";
import { warnOnce } from "../runtime/warn-once.ts";

const CHECK_INTERVAL_MS = 10_000;
/** When each partition was last checked. A program may make a stream object for every request. */
const checkedMs = new WeakMap<Cluster, Map<string, number>>();

/**
 * Warns when a stream's partition has lost its oldest records. The log no longer shows whose
 * events those were, and the states of all other entities are right, so no call is refused.
 */
export class LogStartWatch {
  readonly #cluster: Cluster;
  readonly #topic: string;

  constructor(cluster: Cluster, topic: string) {
    this.#cluster = cluster;
    this.#topic = topic;
  }

  /** Asks for the first offset of a key's partition, and warns unless it is 0. */
  async offset(key: Uint8Array, signal?: AbortSignal): Promise<number> {
    const topic = this.#topic;
    const query = { ...(await this.#partitionOf(key, signal)), at: "earliest" } as const;
    const [found] = await listOffsets(this.#cluster, [query], signal);
    const { offset } = present(found, "the start of a partition");
    const text =
      `the history of entities in ${topic} may be incomplete, and their states wrong, because ` +
      "retention or delete-records has removed old records: an event store must keep them all";
    if (offset > 0) warnOnce(this.#cluster.environment.logger, { topic }, text);
    return offset;
  }

  /** Warns like `offset`, but asks only now and then unless a loss `isSuspected`. */
  async check(key: Uint8Array, signal?: AbortSignal, isSuspected = false): Promise<void> {
    const name = partitionName(await this.#partitionOf(key, signal));
    const times = checkedMs.get(this.#cluster) ?? new Map<string, number>();
    const nowMs = this.#cluster.environment.clock.monotonicMs();
    if (!isSuspected && nowMs - (times.get(name) ?? -Infinity) < CHECK_INTERVAL_MS) return;
    checkedMs.set(this.#cluster, times.set(name, nowMs));
    // A failed check must not fail the call that it accompanies.
    await this.offset(key, signal).catch(() => {});
  }

  async #partitionOf(key: Uint8Array, signal: AbortSignal | undefined) {
    const { name: topic, leaders } = await this.#cluster.topic(this.#topic, signal);
    return { topic, partition: partitionOfKey(key, leaders.length) };
  }
}
