import type { AdminChangeOptions } from "./admin-types.ts";

/** The options of a call that moves replicas. */
export interface ReplicaChangeOptions extends AdminChangeOptions {}

/** A change of the replicas of one partition, or of the controller's voters. */
export interface Repair {
  /** The partition, such as "orders/3", or "controller". */
  readonly name: string;
  /**
   * Why the change is needed: "lost", "damaged", "factor", "decommission", "moved", "rack" or
   * "balance".
   */
  readonly reason: string;
  /** "moving", "waiting" if it will start automatically, or "blocked" if it needs an operator. */
  readonly state: string;
  /** The brokers that lose a replica. */
  readonly from: readonly number[];
  /** The brokers that get a replica. It is empty until they are chosen. */
  readonly to: readonly number[];
  /** A readable description of the current step, or of why the change is waiting or blocked. */
  readonly detail: string;
  /** How many bytes have been copied so far. */
  readonly copiedBytes: number;
  /** How many bytes must be copied, or 0 if that is unknown. */
  readonly totalBytes: number;
  /** How long the current controller has known about this change, in milliseconds. */
  readonly ageMs: number;
}

/** A broker as the controller sees it. */
export interface BrokerRepairState {
  /** The id of the broker. */
  readonly brokerId: number;
  /** "up", "away" if the broker is unreachable, or "lost" if its replicas are being replaced. */
  readonly state: string;
  /**
   * The time until an unreachable broker counts as lost, in milliseconds. It is undefined if that
   * will not happen.
   */
  readonly lostInMs: number | undefined;
  /** How many replicas are placed on the broker, including that of the controller. */
  readonly replicaCount: number;
  /** The known size of those replicas, in bytes. */
  readonly replicaBytes: number;
  /**
   * How much of the space that replicas can use on the broker's disk is taken, from 0 to 100. It is
   * absent if the broker has not reported it.
   */
  readonly diskUsePercent?: number;
  /** How many replicas are moving to or from the broker. */
  readonly movingCount: number;
}

/** The replica changes that are in progress or pending. */
export interface RepairsDescription {
  /**
   * Up to 1,000 changes: first the moving ones, then the blocked ones, then the waiting ones by
   * urgency.
   */
  readonly repairs: readonly Repair[];
  /** The total number of changes in each state. */
  readonly counts: { readonly moving: number; readonly waiting: number; readonly blocked: number };
  /** How many bytes remain to be copied for all changes. */
  readonly bytesLeft: number;
  /** The state of each broker. */
  readonly brokers: readonly BrokerRepairState[];
}
