import type { DryRunOptions } from "../../core/options/dry-run.ts";

/** A topic to create. The cluster's defaults apply to fields that are left out. */
export interface NewTopic extends DryRunOptions {
  /** 1 to 249 of letters, digits, ".", "_" and "-"; INVALID_TOPIC otherwise. */
  readonly name: string;
  /** How many partitions it has. Default: the cluster's `num.partitions`. */
  readonly partitions?: number;
  /** Brokers that hold each partition. Default: 3 from three brokers on, else 1. */
  readonly replicationFactor?: number;
  /**
   * Configuration by name, for example `{ "retention.ms": "604800000" }`. Default: the cluster's.
   */
  readonly config?: Readonly<Record<string, string>>;
  /**
   * Keeps a key index, which event streams and conditional appends need. Sets `index.keys`. Default
   * false.
   */
  readonly keyIndex?: boolean | undefined;
  /**
   * Stores a record only once if it is sent again with the same `id`. Sets `message.id.window.ms`.
   * Default false.
   */
  readonly deduplication?: boolean | DeduplicationOptions | undefined;
  /** Deletes the records that all of the topic's queues have done. Sets `remove.done`. Default false. */
  readonly removeDone?: boolean | undefined;
  /**
   * Uploads the records to the cluster's object store. Sets `remote.storage.enable`. Default: the
   * cluster's `remote.storage.default`.
   */
  readonly tieredStorage?: boolean | TieredStorageOptions | undefined;
  /**
   * Accepts an existing topic of that name as it is, with a warning that names each given setting
   * that differs. Default false: TOPIC_ALREADY_EXISTS.
   */
  readonly ifNotExists?: boolean;
}

/** How a topic recognises records that are sent again. */
export interface DeduplicationOptions {
  /**
   * Milliseconds for which an id is remembered. The topic keeps its records at least that long.
   * Default 86,400,000 (one day).
   */
  readonly windowMs?: number | undefined;
}

/** How a topic uses the object store. */
export interface TieredStorageOptions {
  /** Milliseconds for which uploaded records also stay on the brokers' disks. Default: all stay. */
  readonly localRetentionMs?: number | undefined;
  /** Bytes of uploaded records that stay on the disks, for each partition. Default: all stay. */
  readonly localRetentionBytes?: number | undefined;
  /** Milliseconds within which a record is uploaded. Default 300,000. */
  readonly uploadIntervalMs?: number | undefined;
}

/** A change of a topic's settings. Those that it does not name stay. */
export interface ConfigChanges extends DryRunOptions {
  /** New values by name, for example `{ "retention.ms": "604800000" }`. */
  readonly set?: Readonly<Record<string, string>>;
  /** Names of the settings that return to their defaults. */
  readonly reset?: readonly string[];
}
