import type { BrokerId } from "@stratalog/base";

/** Chooses the replica of one partition for readers that name their rack. */
export interface RackRoutes {
  /**
   * For a leader: the follower that serves the reader, or "here". While the answer is "pending" the
   * reader gets nothing, until the replica's `announceRecords` is called.
   */
  route(rack: string, offset: number): BrokerId | "here" | "pending";
  isOwnRack(rack: string): boolean;
}

/** A leader's permission for a follower to serve readers. */
export interface LeaseOffer {
  readonly term: number;
  /** A follower that has not applied this entry is too far behind. */
  readonly requiredIndex: number;
  /** The leader's first offset and its high watermark. */
  readonly startOffset: number;
  readonly endOffset: number;
  readonly durationMs: number;
}

/** The answer of a follower that accepts a lease. */
export interface AcceptedLease {
  /** The first offset that it serves. */
  readonly startOffset: number;
  /** Whether it has had a reader since the previous offer. */
  readonly wasRead: boolean;
}

/** A replica's side of read leases. */
export interface LeasedReplica {
  /** Begins or renews a lease. Undefined when this replica cannot serve readers. */
  takeLease(offer: LeaseOffer): AcceptedLease | undefined;
  /** Makes the sessions that wait for records read again. */
  announceRecords(): void;
}
