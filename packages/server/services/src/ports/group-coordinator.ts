// The port between the services and the broker's group coordinator. Its counters:
// - group epoch: grows with every change of members, subscriptions or partition counts.
// - assignment epoch: the group epoch for which the members' targets were computed.
// - member epoch: the assignment epoch that one member has caught up with.
// - revision: numbers the assignments sent to one member; a member epoch can have several.
// - coordinator epoch: the Raft term of the coordinator.
import type { BrokerId, CodedError } from "@stratalog/base";
import type { ClassicPhase, NamedPartitions } from "@stratalog/groups";
import type { TransactionWriter } from "@stratalog/transactions";
import type { GroupOffset } from "./group-offset.ts";
import type { KafkaGroups } from "./kafka-groups.ts";

export type { NamedPartitions };

/** A member's first message. Epoch 0 joins; a later epoch resumes. */
export interface MemberJoin {
  readonly type: "join";
  readonly groupId: string;
  readonly memberId: string;
  readonly memberEpoch: number;
  /** Revision of the last assignment that the member applied; 0: none. */
  readonly revision: number;
  readonly instanceId?: string;
  readonly topics: readonly string[];
  /** The member also reads every topic whose name starts with one of these. */
  readonly topicPrefixes?: readonly string[];
  readonly rack?: string;
  readonly sessionTimeoutMs: number;
  readonly rebalanceTimeoutMs: number;
  /** Longest time that the member may work on one record; undefined: the client enforces it. */
  readonly maxPollIntervalMs?: number;
  /** Whether the group reads this member's topics from their first record if they are new to it. */
  readonly newTopicsFromFirst?: boolean;
  readonly owned: readonly NamedPartitions[];
  readonly clientId: string;
  /** Address of the member's client. */
  readonly clientAddress: string;
  /** Undefined: what the other members ask for, or else uniform. */
  readonly assignor?: "uniform" | "range";
}

/** A message from a member. Form and size are checked; the coordinator checks the meaning. */
export type MemberMessage =
  | MemberJoin
  | {
      readonly type: "state";
      readonly memberEpoch: number;
      readonly revision: number;
      readonly owned: readonly NamedPartitions[];
      /** The member will leave after its last work, and should get no partitions any more. */
      readonly isClosing?: boolean;
    }
  /** `busyMs`: how long the member has worked on its oldest record. */
  | { readonly type: "ping"; readonly busyMs: number }
  | {
      readonly type: "commit";
      readonly correlation: number;
      readonly memberEpoch: number;
      readonly offsets: readonly GroupOffset[];
    }
  /** `keepStatic`: the member's place is kept for its `instanceId` until the session times out. */
  | { readonly type: "leave"; readonly keepStatic: boolean };

/**
 * A message to a member. A session ends with `left`, with `fenced` (the member is refused or
 * removed), or with `moved` (this broker does not coordinate the group).
 */
export type CoordinatorMessage =
  | {
      readonly type: "welcome";
      readonly memberId: string;
      readonly memberEpoch: number;
      readonly pingIntervalMs: number;
      readonly sessionTimeoutMs: number;
      readonly coordinatorEpoch: number;
    }
  | {
      readonly type: "assign";
      readonly memberEpoch: number;
      readonly revision: number;
      readonly assigned: readonly NamedPartitions[];
    }
  | { readonly type: "committed"; readonly correlation: number; readonly error?: CodedError }
  | { readonly type: "left" }
  | { readonly type: "fenced"; readonly error: CodedError }
  | { readonly type: "moved"; readonly error: CodedError };

/** One member's stream at its coordinator. */
export interface MemberSession {
  /** Handles the next message. Never throws: errors are sent as answers. */
  handle(message: MemberMessage): void;
  /**
   * Called when the stream has ended. The member stays in the group until its session times out.
   * Nothing is sent after this.
   */
  close(): void;
}

/** One listed group. */
export interface GroupListing {
  readonly groupId: string;
  readonly state: string;
  readonly memberCount: number;
  /**
   * Present when the group's last members were "classic" (they used Kafka's JoinGroup and
   * SyncGroup). Kafka also lists a group that never had a member as classic, and so do we.
   */
  readonly classic?: { readonly phase: ClassicPhase; readonly protocolType: string };
}

/** One member of a described group. */
export interface MemberDetails {
  readonly memberId: string;
  readonly instanceId?: string;
  readonly clientId: string;
  readonly clientAddress: string;
  readonly memberEpoch: number;
  readonly topics: readonly string[];
  readonly topicPrefixes: readonly string[];
  /** Regular expression of topic names; empty: none. */
  readonly topicPattern: string;
  readonly owned: readonly NamedPartitions[];
  /** Partitions that the member will own when the rebalance is complete. */
  readonly target: readonly NamedPartitions[];
  /** Time until the member is removed if it stays silent. */
  readonly expiresInMs: number;
}

/** One described group. */
export interface GroupDetails {
  readonly groupId: string;
  readonly state: string;
  readonly groupEpoch: number;
  readonly assignmentEpoch: number;
  readonly assignor: string;
  readonly members: readonly MemberDetails[];
  readonly offsets: readonly GroupOffset[];
  /** The partitions of the topics in `offsets` that have none, and are read from their start. */
  readonly fromFirst?: readonly NamedPartitions[];
  /** Whether topics were left out because the caller may not describe them. */
  readonly hasHiddenTopics?: boolean;
}

/** Offsets committed outside a session. */
export interface CommitRequest {
  readonly groupId: string;
  /** Undefined: partitions assigned manually. */
  readonly member?: { readonly memberId: string; readonly memberEpoch: number };
  readonly offsets: readonly GroupOffset[];
  /** The offsets that the group must have, with −1 for none. Otherwise STATE_CHANGED. */
  readonly expected?: readonly GroupOffset[];
  /** The offsets count only if this transaction commits. The group must have been added to it. */
  readonly transaction?: TransactionWriter;
}

/**
 * What a read does about offsets that an open transaction may still change. "mark" sets their
 * `isPending`. "wait" waits a few seconds for the transaction's end, then fails with
 * COORDINATOR_NOT_AVAILABLE.
 */
export type PendingRule = "ignore" | "mark" | "wait";

/**
 * Consumer groups as services use them. A call about a group that another broker coordinates fails
 * with NOT_COORDINATOR, with that broker's id in `leaderId` if known. A session gets this error as
 * the message `moved`. `findCoordinator` works on every broker.
 */
export interface GroupCoordinator {
  /**
   * The broker that coordinates a group. Creates the groups' topic on first use. Rejects with
   * COORDINATOR_NOT_AVAILABLE while the group has no coordinator.
   */
  findCoordinator(groupId: string, options: { readonly timeoutMs: number }): Promise<BrokerId>;
  /**
   * Opens a session; its first message must be a join. `send` is called in order, possibly during
   * this session's `handle`. It is never called during that of another session.
   */
  openSession(send: (message: CoordinatorMessage) => void): MemberSession;
  /**
   * Resolves when all offsets are committed, or pending; after a refusal none is. In a transaction
   * it also rejects with INVALID_TRANSACTION_STATE and INVALID_PRODUCER_EPOCH.
   */
  commitOffsets(commit: CommitRequest): Promise<void>;
  /** Offsets of the given partitions, or all committed ones. A quorum confirms the read. */
  fetchOffsets(
    groupId: string,
    partitions: readonly NamedPartitions[] | "all",
    onPending?: PendingRule,
  ): Promise<readonly GroupOffset[]>;
  /** Groups that this broker coordinates, sorted by name. */
  listGroups(): Promise<readonly GroupListing[]>;
  /** Rejects with GROUP_NOT_FOUND. */
  describeGroup(groupId: string): Promise<GroupDetails>;
  /** Rejects with GROUP_NOT_FOUND or GROUP_NOT_EMPTY. */
  deleteGroup(groupId: string, expected?: readonly GroupOffset[]): Promise<void>;
  /**
   * Groups for Kafka's clients, which poll. Reading this property throws COORDINATOR_NOT_AVAILABLE
   * until the broker has entered its cluster.
   */
  readonly kafkaGroups: KafkaGroups;
}
