import type { Clock, Logger } from "@stratalog/base";
import type { CompactionStatus } from "@stratalog/log-store";
import type { AskCoordinator } from "@stratalog/transactions";
import type { ProducerBudget } from "../core/producer-budget.ts";
import type { PartitionConfig, PartitionLimits } from "../partition-config.ts";
import type { RackRoutes } from "../ports/rack-routes.ts";
import type { ReplicaLog } from "../ports/replica-log.ts";
import type { StoragePressure } from "./overload-errors.ts";
import type { Deadlines } from "./deadlines.ts";
import type { SnapshotPlace } from "./parts/part-store.ts";

export interface PartitionReplicaOptions {
  readonly topic: string;
  readonly partition: number;
  readonly log: ReplicaLog;
  readonly clock: Clock;
  /** May be shared by all replicas of a broker. */
  readonly deadlines: Deadlines;
  readonly logger: Logger;
  /** Ends the process, because a bug has left a batch in the log that the replica does not track. */
  readonly onFatal: (error: Error) => void;
  readonly config: PartitionConfig;
  readonly limits?: Partial<PartitionLimits>;
  /** Shared by all replicas of a broker. Without it only `limits` bounds the known producers. */
  readonly producerBudget?: ProducerBudget | undefined;
  /** Asks about a producer in the name of this partition. Without it transactions are refused. */
  readonly askCoordinator?: AskCoordinator | undefined;
  /** The time of the cluster's migration, for as long as the records that were overdue then stay. */
  readonly recentMigrationMs?: (() => number | undefined) | undefined;
  /** Without it the leader serves all readers. */
  readonly racks?: RackRoutes | undefined;
  /** Stores snapshots of the parts. Without it a restart replays the whole log. */
  readonly snapshots?: SnapshotPlace;
  /**
   * Whether the storage is too full or too slow for more records. Called before each append;
   * producers are refused unless it returns "none", the default.
   */
  readonly pressure?: () => StoragePressure;
  /** How far the log is compacted, for `describe`. */
  readonly compaction?: () => CompactionStatus | undefined;
}
