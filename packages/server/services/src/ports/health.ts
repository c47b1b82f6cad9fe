import type { BrokerId, GroupNumber } from "@stratalog/base";

/** What is wrong on this broker, besides the partitions of clients. */
export interface OwnTroubles {
  /** Whether its disk refuses producers. */
  readonly isDiskFull: boolean;
  /** Logs whose compaction fails round after round. */
  readonly failingCompactionCount: number;
  /** Names of the cluster's own groups that are led here and have a replica out of sync. */
  readonly underReplicatedInternal: readonly string[];
  /** Signs of lost data, misconfigured brokers or stalled compaction, each with what to do. */
  readonly warnings: readonly string[];
  /** Those of `warnings` that fail the check of health, although brokers may still be restarted. */
  readonly dangers: readonly string[];
}

/** This broker's object store. */
export interface OwnStore {
  /** Without keys. */
  readonly url: string;
  /** Whether it has last answered with this cluster's id. */
  readonly isUsable: boolean;
  readonly trouble: string | undefined;
  /** How long its last answer took, or an open one has taken. */
  readonly answerMs: number;
  /** For how long the objects of a deleted topic stay. */
  readonly deleteDelayMs: number;
  /** The store is older than backups by default, and `remote.storage.default` is not set. */
  readonly needsDefault: boolean;
}

/** The condition of replicas and brokers as this broker sees it now. Nothing of it is stored. */
export interface Health {
  /**
   * Brokers whose replica of a group is not in sync. Exact on the group's leader; other brokers
   * have its report, which is about a second old.
   */
  laggingBrokers(group: GroupNumber): readonly BrokerId[];
  /** Brokers that keep their replica of a group closed because it is damaged. */
  damagedBrokers(group: GroupNumber): readonly BrokerId[];
  /** True for this broker too. */
  isConnected(broker: BrokerId): boolean;
  /** False when this broker sees that no controller can be in office, whatever was last reported. */
  mayHaveController(): boolean;
  ownTroubles(): OwnTroubles;
  /** Undefined without `remote.storage.url`. */
  ownStore(): OwnStore | undefined;
}
