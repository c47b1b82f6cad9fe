import type { BrokerId } from "@stratalog/base";
import type { ChangeReason } from "@stratalog/metadata";

/** A running or needed change to the replicas of a partition or of the controller. */
export interface RepairView {
  /** `orders/3`, or `controller`. */
  readonly name: string;
  readonly reason: ChangeReason;
  /** waiting: it begins by itself. blocked: it needs an operator. */
  readonly state: "moving" | "waiting" | "blocked";
  /** Brokers that lose a replica. */
  readonly from: readonly BrokerId[];
  /** Brokers that get one; empty until they are chosen. */
  readonly to: readonly BrokerId[];
  /** For people: the step of a move, or why it waits or is blocked. */
  readonly detail: string;
  readonly copiedBytes: number;
  /** Bytes to copy; 0 when unknown. */
  readonly totalBytes: number;
  /** For how long the current controller has known of this repair. */
  readonly ageMs: number;
}

/** A broker as the controller sees it. */
export interface BrokerHealthView {
  readonly brokerId: BrokerId;
  /** lost: away for `repair.after.ms`, or replaced and not back yet. */
  readonly state: "up" | "away" | "lost";
  /** Time until a broker that is away counts as lost; absent when it never will. */
  readonly lostInMs?: number;
  /** Replicas that are placed on it, the controller's included. */
  readonly replicaCount: number;
  /** Their size, as far as it is known. */
  readonly replicaBytes: number;
  /** The share of its disk's capacity that replicas take; absent when unknown. */
  readonly diskUsePercent?: number;
  /** Replicas that move to it or away from it now. */
  readonly movingCount: number;
}

/** What the controller is changing, and what it has yet to change. */
export interface RepairsView {
  /** At most 1,000 repairs: moving ones, then blocked ones, then waiting ones by urgency. */
  readonly repairs: readonly RepairView[];
  /** Number of repairs by state, including those that `repairs` has no room for. */
  readonly counts: Readonly<Record<RepairView["state"], number>>;
  /** Bytes that all repairs have yet to copy. */
  readonly bytesLeft: number;
  readonly brokers: readonly BrokerHealthView[];
}

/** What an operator asks of the controller's repairs. */
export type RepairRequest =
  | { readonly type: "describe" }
  /** Replicas that are away or damaged now are replaced without further waiting. */
  | { readonly type: "repair-now" }
  /**
   * Evens out replicas and preferred leaders, also when automatic balancing is off. A dry run lists
   * the changes as waiting.
   */
  | { readonly type: "rebalance"; readonly isDryRun: boolean }
  /**
   * Moves a partition to these brokers, as many as its replication factor, the preferred leader
   * first.
   */
  | {
      readonly type: "move";
      readonly topic: string;
      readonly partition: number;
      readonly brokers: readonly BrokerId[];
      readonly isDryRun?: boolean;
    }
  /** Takes a partition back to the replicas that it had before its move, if it is moving. */
  | { readonly type: "cancel-move"; readonly topic: string; readonly partition: number };

/** The controller's repairs, from any broker. */
export interface Repairs {
  /**
   * Resolves with the state after the request. Rejects with CONTROLLER_NOT_AVAILABLE or
   * UNSUPPORTED_VERSION; a move also with UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_BROKER,
   * REASSIGNMENT_IN_PROGRESS or INVALID_REQUEST.
   */
  request(request: RepairRequest, options: { readonly timeoutMs: number }): Promise<RepairsView>;
}
