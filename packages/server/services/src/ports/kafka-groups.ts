import type {
  Base64,
  ClassicCommitter,
  ClassicPhase,
  ClassicRefusal,
  JoinAnswer,
  JoinClassic,
  MemberIdentity,
  NamedPartitions,
  PlainAnswer,
  Subscription,
  SyncAnswer,
  SyncClassic,
  TopicPartitionList,
} from "@stratalog/groups";
import type { TransactionWriter } from "@stratalog/transactions";
import type { GroupOffset } from "./group-offset.ts";

export type {
  Base64,
  ClassicCommitter,
  ClassicPhase,
  ClassicRefusal,
  ClassicRefusalCode,
  JoinAnswer,
  MemberIdentity,
  PlainAnswer,
  SyncAnswer,
  SyncClassic,
  TopicPartitionList,
} from "@stratalog/groups";

/** JoinGroup without the id for a new member, which the coordinator generates. */
export type JoinClassicGroup = Omit<JoinClassic, "newMemberId">;

/** Why the coordinator refuses a member that polls for its partitions. */
export type PollRefusalCode =
  | "UNKNOWN_MEMBER"
  | "FENCED_MEMBER_EPOCH"
  | "UNRELEASED_INSTANCE_ID"
  | "UNSUPPORTED_ASSIGNOR"
  | "INVALID_REGULAR_EXPRESSION"
  | "INVALID_REQUEST"
  | "GROUP_MAX_SIZE_REACHED"
  /** The group exists, but its members use JoinGroup and SyncGroup. */
  | "GROUP_NOT_FOUND";

/**
 * A member's heartbeat. Fields that are undefined have not changed since its previous heartbeat.
 */
export interface MemberPoll {
  readonly groupId: string;
  /** Empty: the coordinator generates one. */
  readonly memberId: string;
  readonly clientId: string;
  readonly clientAddress: string;
  /**
   * A number is the member's epoch, in an ordinary heartbeat. "pause": a static member leaves and
   * will return.
   */
  readonly step: "join" | "leave" | "pause" | number;
  readonly instanceId?: string;
  readonly rack?: string;
  readonly rebalanceTimeoutMs?: number;
  readonly topics?: readonly string[];
  /** A regular expression of topic names. */
  readonly topicPattern?: string;
  readonly assignor?: string;
  readonly owned?: readonly TopicPartitionList[];
}

/** The coordinator's answer to a heartbeat. */
export type PollAnswer =
  | {
      readonly ok: true;
      readonly memberId: string;
      readonly memberEpoch: number;
      readonly heartbeatIntervalMs: number;
      /** Undefined: the assignment has not changed. */
      readonly assigned: readonly TopicPartitionList[] | undefined;
    }
  | { readonly ok: false; readonly code: PollRefusalCode; readonly message: string };

/** Why an offset was not committed, deleted or read. */
export type OffsetRefusalCode =
  | ClassicRefusal["code"]
  | "STALE_MEMBER_EPOCH"
  | "TOPIC_ACCESS_DENIED"
  | "UNKNOWN_TOPIC_OR_PARTITION"
  | "OFFSET_METADATA_TOO_LARGE"
  | "OFFSET_OUT_OF_RANGE"
  | "GROUP_SUBSCRIBED_TO_TOPIC";

/** What became of one partition's offset. */
export interface OffsetOutcome {
  readonly topic: string;
  readonly partition: number;
  /** Undefined: done. */
  readonly refusal: OffsetRefusalCode | undefined;
}

/** Offsets to commit; each one succeeds or is refused independently. */
export interface CommitEach {
  readonly groupId: string;
  /** A negative generation: partitions assigned manually. */
  readonly committer: ClassicCommitter;
  readonly offsets: readonly GroupOffset[];
  /**
   * The offsets count only if this transaction commits. A committer without ids and generation is
   * then accepted whatever members the group has.
   */
  readonly transaction?: TransactionWriter;
}

/** Offsets to read. When `member` is given, its id and epoch are checked first. */
export interface OffsetQuery {
  readonly groupId: string;
  readonly partitions: readonly NamedPartitions[] | "all";
  readonly member?: ClassicCommitter;
  /** An offset that an open transaction may still change is −1, with `isPending`. */
  readonly requireStable?: boolean;
}

/** The offsets of a query. */
export type OffsetsRead =
  | {
      readonly ok: true;
      readonly offsets: readonly GroupOffset[];
      /** Topics of the query that the caller may not see. */
      readonly deniedTopics: ReadonlySet<string>;
    }
  | { readonly ok: false; readonly code: OffsetRefusalCode };

/** A group with classic members, as its clients see it. */
export interface ClassicDetails {
  readonly groupId: string;
  readonly phase: ClassicPhase;
  readonly protocolType: string;
  /** Empty unless the group is stable. */
  readonly protocol: string;
  readonly members: readonly {
    readonly memberId: string;
    readonly instanceId?: string;
    readonly clientId: string;
    readonly clientAddress: string;
    readonly metadata: Base64;
    readonly assignment: Base64;
  }[];
}

/**
 * Groups for Kafka's clients, which poll: they send one request per step instead of keeping a
 * stream open. "Classic" members use JoinGroup and SyncGroup, and assign the partitions themselves.
 * All methods reject with NOT_COORDINATOR or COORDINATOR_NOT_AVAILABLE, like the
 * `GroupCoordinator`. A member's own mistake is returned in the answer.
 */
export interface KafkaGroups {
  /** Waits for the next generation. `signal` ends the wait. */
  join(groupId: string, request: JoinClassicGroup, signal: AbortSignal): Promise<JoinAnswer>;
  /** Waits for the leader's assignment. `signal` ends the wait. */
  sync(groupId: string, request: SyncClassic, signal: AbortSignal): Promise<SyncAnswer>;
  heartbeat(groupId: string, member: ClassicCommitter): Promise<PlainAnswer>;
  /** One answer per member. */
  leave(groupId: string, members: readonly MemberIdentity[]): Promise<readonly PlainAnswer[]>;
  /** The heartbeat of a member to which the coordinator assigns partitions. */
  poll(request: MemberPoll): Promise<PollAnswer>;
  /** What a member of `poll` has subscribed to so far. Undefined: there is no such member. */
  subscriptionOf(
    groupId: string,
    memberId: string,
  ): Pick<Subscription, "topics" | "prefixes" | "pattern"> | undefined;
  /** In a transaction it also rejects with INVALID_TRANSACTION_STATE and INVALID_PRODUCER_EPOCH. */
  commitEach(commit: CommitEach): Promise<readonly OffsetOutcome[]>;
  /** Since when this broker coordinates the group, by the monotonic clock. */
  leadingSinceMs(groupId: string): number;
  /** Checks a member's id and epoch before it reads offsets. Undefined: the member may read. */
  refuseReader(groupId: string, member: ClassicCommitter): OffsetRefusalCode | undefined;
  /**
   * Rejects with GROUP_NOT_FOUND, and with GROUP_NOT_EMPTY when the group has members that are not
   * consumers, since their topics are unknown.
   */
  deleteOffsets(
    groupId: string,
    partitions: readonly NamedPartitions[],
    options?: { readonly validateOnly: boolean },
  ): Promise<readonly OffsetOutcome[]>;
  /** Undefined: there is no such group, or the coordinator assigns its partitions. */
  describeClassic(groupId: string): Promise<ClassicDetails | undefined>;
}
