import type { DryRunOptions } from "../core/options/dry-run.ts";

/** A topic to create. The cluster's defaults apply to fields that are left out. */
export interface NewTopic extends DryRunOptions {
  /**
   * The name of the topic: 1 to 249 letters, digits, ".", "_" and "-". Other names fail with
   * INVALID_TOPIC.
   */
  readonly name: string;
  /** The number of partitions. Default: the cluster's `num.partitions`. */
  readonly partitions?: number;
  /**
   * How many brokers hold each partition. Default: 3, or 1 in a cluster of fewer than three
   * brokers.
   */
  readonly replicationFactor?: number;
  /**
   * Topic settings by name, such as `{ "retention.ms": "604800000" }`. Default: the cluster's
   * defaults.
   */
  readonly config?: Readonly<Record<string, string>>;
  /**
   * Maintains a key index, which event streams need. The topic then inherits no retention. Sets
   * `index.keys`. Default: false.
   */
  readonly keyIndex?: boolean | undefined;
  /**
   * Lets `delete` with `erase` remove an entity's events from all disks and the archive. It needs
   * `keyIndex`, and cannot be turned off again. Sets `erasure.ms`. Default: no erasure.
   */
  readonly erasure?: ErasureOptions | undefined;
  /**
   * Stores a record only once, even if it is sent again with the same `id`. Sets
   * `message.id.window.ms`. Default: false.
   */
  readonly deduplication?: boolean | DeduplicationOptions | undefined;
  /**
   * Deletes records once all of the topic's queues have finished them. Sets `remove.done`. Default:
   * false.
   */
  readonly removeDone?: boolean | undefined;
  /**
   * Lets records leave the disks once they are in the cluster's object store. With false, they are
   * not even backed up. Sets `remote.storage.enable`. Default: only a backup, if there is a store.
   */
  readonly tieredStorage?: boolean | TieredStorageOptions | undefined;
  /**
   * How long a closed segment stays plain before brokers compress it, in milliseconds, or -1 for
   * ever. A disk that runs low ends any other delay early. Sets `segment.compression.delay.ms`.
   * Default: 600,000 (ten minutes).
   */
  readonly compressionDelayMs?: number | undefined;
  /**
   * Makes brokers refuse to delete the topic or its records, and refuse changes that would lose
   * records. Its retention still applies. Sets `deletion.protection`. Default: false.
   */
  readonly deletionProtection?: boolean | undefined;
  /**
   * Returns an existing topic of this name unchanged, instead of rejecting with
   * TOPIC_ALREADY_EXISTS. If the topic has never had something that this call names and that
   * decides results, the call rejects with INVALID_CONFIG. Sizes and replicas may differ.
   * Default: false.
   */
  readonly ifNotExists?: boolean;
}

/** How soon a topic erases. */
export interface ErasureOptions {
  /**
   * The time in which an erasure should be complete, in milliseconds. Brokers begin after half of
   * it. It must be at least 1,000.
   */
  readonly withinMs: number;
}

/** How a topic deduplicates records. */
export interface DeduplicationOptions {
  /**
   * How long a message id is remembered, in milliseconds. The topic keeps its records for at least
   * this long. Default: 86,400,000 (one day).
   */
  readonly windowMs?: number | undefined;
}

/** How a topic uses tiered storage. */
export interface TieredStorageOptions {
  /**
   * How long uploaded records also stay on the brokers' disks, in milliseconds. Default: no limit.
   */
  readonly localRetentionMs?: number | undefined;
  /**
   * How many bytes of uploaded records also stay on the brokers' disks, for each partition.
   * Default: no limit.
   */
  readonly localRetentionBytes?: number | undefined;
  /** The longest time until a record is uploaded, in milliseconds. Default: 300,000. */
  readonly uploadIntervalMs?: number | undefined;
}

/** A change to a topic's settings. Settings that it does not name stay as they are. */
export interface ConfigChanges extends DryRunOptions {
  /** New values by name, for example `{ "retention.ms": "604800000" }`. */
  readonly set?: Readonly<Record<string, string>>;
  /** Names of the settings that return to their defaults. */
  readonly reset?: readonly string[];
  /** Protects the topic or removes its protection. Sets `deletion.protection`. */
  readonly deletionProtection?: boolean | undefined;
}
