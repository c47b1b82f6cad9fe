import type { AdminChangeOptions } from "./admin-types.ts";

/** Options of a call that changes where replicas are. */
export interface ReplicaChangeOptions extends AdminChangeOptions {}

/** A change of the replicas of one partition, or of the controller's voters. */
export interface Repair {
  /** "orders/3", or "controller". */
  readonly name: string;
  /** "lost", "damaged", "factor", "decommission", "moved", "rack" or "balance". */
  readonly reason: string;
  /** "moving"; "waiting": it begins by itself; "blocked": it needs an operator. */
  readonly state: string;
  /** Brokers that lose a replica. */
  readonly from: readonly number[];
  /** Brokers that get one; empty until they are chosen. */
  readonly to: readonly number[];
  /** For people: the step of a move, or why it waits or is blocked. */
  readonly detail: string;
  readonly copiedBytes: number;
  /** Bytes to copy; 0 when unknown. */
  readonly totalBytes: number;
  /** For how long the current controller has known of it. */
  readonly ageMs: number;
}

/** A broker as the controller sees it. */
export interface BrokerRepairState {
  readonly brokerId: number;
  /** "up", "away", or "lost": its replicas are being replaced. */
  readonly state: string;
  /** Time until a broker that is away counts as lost; undefined when it never will. */
  readonly lostInMs: number | undefined;
  /** Replicas that are placed on it, the controller's included. */
  readonly replicaCount: number;
  /** Their size, as far as it is known. */
  readonly replicaBytes: number;
  /** Replicas that move to it or away from it now. */
  readonly movingCount: number;
}

/** What the controller is changing, and what it has yet to change. */
export interface RepairsDescription {
  /** Those that move, then blocked ones, then waiting ones by urgency; at most 1,000. */
  readonly repairs: readonly Repair[];
  /** Number of all of them by state. */
  readonly counts: { readonly moving: number; readonly waiting: number; readonly blocked: number };
  /** Bytes that all of them have yet to copy. */
  readonly bytesLeft: number;
  readonly brokers: readonly BrokerRepairState[];
}
