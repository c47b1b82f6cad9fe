import type {
  BrokerId,
  Clock,
  KeyValueStore,
  Logger,
  Random,
  Timers,
  TopicId,
} from "@stratalog/base";
import type { ClusterView } from "@stratalog/metadata";
import type { GroupListener } from "@stratalog/raft-host";
import type { Controller, Leaders } from "@stratalog/services";
import type { ReplicatedStateMachine, StateMachineDefinition } from "@stratalog/state-machine";
import type { TransactionStatus } from "@stratalog/transactions";
import type { StoredCoordinator } from "./stored-coordinator.ts";
import type { TransactionLink } from "./transaction-link.ts";

/** What a broker gives to coordinators of every kind. */
export interface CoordinatorContext {
  readonly brokerId: BrokerId;
  readonly view: ClusterView;
  /** Whether the view has everything committed before this broker started. */
  isCurrent(): boolean;
  readonly client: Controller;
  readonly leaders: Pick<Leaders, "leaderOf">;
  readonly transactions: TransactionLink;
  readonly store: KeyValueStore;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  /**
   * Replicas of each partition; creation waits for as many brokers. Undefined: the default factor,
   * which is raised as the cluster grows.
   */
  readonly replicationFactor: number | undefined;
  /** Timeout of a command or a confirmed read. */
  readonly requestTimeoutMs: number;
  /** Stops the broker. */
  onFatal(what: string, error: Error): void;
}

/** What the host needs of a state machine, whatever its state and commands are. */
export type HostedMachine = Pick<
  ReplicatedStateMachine<never, never, never, never>,
  "appliedIndex" | "role" | "attach" | "saveSnapshot" | "coverLog" | "close"
> &
  GroupListener;

/** One partition of a coordinator's topic on this broker. */
export interface CoordinatorReplica {
  readonly machine: HostedMachine;
  /** Ends its timers and streams. The host then saves and closes `machine`. */
  stop(): void;
  /** For a kind that takes part in transactions: admits one that its coordinator announces. */
  admitTransaction?(producerId: number, opened: TransactionStatus): void;
  /** For a kind that takes part in transactions: ends what a producer's coordinator has decided. */
  endTransaction?(producerId: number, decided?: TransactionStatus): Promise<void>;
}

/** What a kind builds one replica from. */
export interface ReplicaOpening<Settings> {
  readonly partition: number;
  readonly partitionCount: number;
  /** The number of its Raft group. */
  readonly group: number;
  readonly context: CoordinatorContext;
  readonly settings: Settings;
  /** Loads the replica's snapshot. Rejects with STORAGE_DAMAGED or UNSUPPORTED_VERSION. */
  openMachine<State, Command, StateRecord, Response>(
    definition: StateMachineDefinition<State, Command, StateRecord, Response>,
  ): Promise<ReplicatedStateMachine<State, Command, StateRecord, Response>>;
}

/** An offset in a partition of a client's topic. */
export interface ReferredOffset {
  readonly topicId: TopicId;
  readonly partition: number;
  readonly offset: number;
}

/** Entries to append to a stopped replica, after the last one that its state contains. */
export interface Rewind {
  readonly after: { readonly index: number; readonly term: number };
  readonly payloads: readonly Uint8Array[];
}

/** What the offline recovery of a cluster does with the state of a kind. */
export interface CoordinatorRecovery {
  /** The highest offset that the state holds of each partition. One beyond its end proves a loss. */
  highestOffsets(stored: StoredCoordinator): Promise<readonly ReferredOffset[]>;
  /** Sets the state back to `endOf` each partition that has lost records; undefined: it has not. */
  rewind(
    stored: StoredCoordinator,
    endOf: (topicId: TopicId, partition: number) => number | undefined,
  ): Promise<Rewind>;
}

/** A state machine that runs on the partitions of an internal topic: one row of the table. */
export interface CoordinatorKind<
  Settings,
  Replica extends CoordinatorReplica = CoordinatorReplica,
> {
  /** Name of the internal topic. It is stored, and is all that tells the kinds apart on disk. */
  readonly topic: string;
  /** What it coordinates, for messages and logs. */
  readonly noun: { readonly one: string; readonly many: string };
  /** Partitions of the topic, fixed when it is created. */
  partitionCount(settings: Settings): number;
  /** The partition whose leader coordinates a key. It must never change between releases. */
  partitionOf(key: string, partitionCount: number): number;
  open(opening: ReplicaOpening<Settings>): Promise<Replica>;
  /** Removes what a replica that does not run has stored outside its log. */
  forget(store: KeyValueStore, group: number): Promise<void>;
  readonly recover: CoordinatorRecovery;
}
