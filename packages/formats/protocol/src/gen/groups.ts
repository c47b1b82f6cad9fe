// Generated from proto/stratalog/v1/groups.proto by scripts/generate.ts.
// Do not edit; a test compares.
import type { BidiMethod, UnaryMethod } from "../method.ts";
import type { WireError } from "./error.ts";

/**
 * Consumer groups. Only the group's coordinator (FindCoordinator) answers. Another broker relays a
 * unary call there if it can, and otherwise returns NOT_COORDINATOR with a hint.
 */
export interface GroupService {
  /**
   * The session of one member. The client joins, reports the partitions that it owns after each
   * change, pings, commits and leaves; the coordinator pushes assignments. A broken stream is not a
   * leave: the same member may join again with its epoch and the partitions that it owns, and
   * nothing moves. It must do so within the broker's `group.reconnect.ms`, or within its session
   * timeout when it has an instance_id or the coordinator has changed.
   */
  readonly groupSession: BidiMethod<GroupSessionRequest, GroupSessionResponse>;
  /** Finds the broker that coordinates a group. Any broker answers; the group need not exist. */
  readonly findCoordinator: UnaryMethod<FindCoordinatorRequest, FindCoordinatorResponse>;
  /**
   * Commits offsets outside a session: manual assignment (no member), or a member between two
   * streams.
   */
  readonly commitOffsets: UnaryMethod<CommitOffsetsRequest, CommitOffsetsResponse>;
  /** Committed offsets, confirmed by the coordinator's quorum. */
  readonly fetchOffsets: UnaryMethod<FetchOffsetsRequest, FetchOffsetsResponse>;
  /** Groups that the answering broker coordinates. For all groups, ask every broker. */
  readonly listGroups: UnaryMethod<ListGroupsRequest, ListGroupsResponse>;
  /** Describes one group. */
  readonly describeGroup: UnaryMethod<DescribeGroupRequest, DescribeGroupResponse>;
  /** Deletes a group without members and its committed offsets; GROUP_NOT_EMPTY otherwise. */
  readonly deleteGroup: UnaryMethod<DeleteGroupRequest, DeleteGroupResponse>;
  /**
   * Deletes a group's committed offsets in one topic. GROUP_NOT_EMPTY while a member subscribes to
   * the topic, or an open transaction has offsets of it.
   */
  readonly deleteOffsets: UnaryMethod<DeleteOffsetsRequest, DeleteOffsetsResponse>;
}

/** Some partitions of one topic. */
export interface TopicPartitions {
  /** Name of the topic. */
  readonly topic: string;
  /** Numbers of the partitions, each once. */
  readonly partitions: readonly number[];
}

/**
 * One message of the member; the first must be `join`. A malformed one ends the stream with
 * INVALID_REQUEST.
 */
export interface GroupSessionRequest {
  /** Which of the fields of this choice is set; absent: none. */
  readonly request?:
    | "join"
    | "state"
    | "ping"
    | "commit"
    | "leave";
  /** Joins or resumes. Once per stream. */
  readonly join?: GroupJoin;
  /** Reports the partitions that the member owns. */
  readonly state?: GroupState;
  /** Extends the member's session, as any other message does. */
  readonly ping?: GroupPing;
  /** Commits offsets. */
  readonly commit?: GroupCommit;
  /** Leaves; the coordinator then ends the stream. */
  readonly leave?: GroupLeave;
}

/** Joins a group, or resumes after a broken stream. */
export interface GroupJoin {
  /**
   * Name of the group: 1 to 249 of letters, digits, ".", "_" and "-". It is created by its first
   * member.
   */
  readonly groupId: string;
  /** Id of the member: a UUID string that the client creates once per consumer. */
  readonly memberId: string;
  /**
   * 0: a new member. Otherwise the member's last epoch, to resume with the partitions that it owns.
   * After FENCED_MEMBER_EPOCH or UNKNOWN_MEMBER in `fenced` it must give up all partitions and join
   * with 0.
   */
  readonly memberEpoch: number;
  /**
   * Static name. A member that joins under the name within the session timeout takes its
   * predecessor's place. If the predecessor is still running, it is fenced with FENCED_INSTANCE_ID.
   * At most 255 bytes. Default empty: none.
   */
  readonly instanceId: string;
  /**
   * Names of the subscribed topics. Members may subscribe to different ones, and the topics need
   * not exist yet. 1 to 1,000 together with the prefixes.
   */
  readonly topics: readonly string[];
  /** Rack of the client. Default empty. At most 255 bytes. */
  readonly rack: string;
  /**
   * Milliseconds without a message after which the member is removed. 0: the default of 45,000.
   * 1,000 to 1,800,000.
   */
  readonly sessionTimeoutMs: number;
  /**
   * Milliseconds that the member may take to give up partitions. 0: the default of 300,000. 1,000
   * to 1,800,000.
   */
  readonly rebalanceTimeoutMs: number;
  /** The partitions that the member owns. Empty when member_epoch is 0. */
  readonly owned: readonly TopicPartitions[];
  /** Name of the client for descriptions. At most 255 bytes. Default empty. */
  readonly clientId: string;
  /**
   * How partitions are assigned: "uniform" (even and sticky) or "range". The group uses the one that
   * most of its members name, and "uniform" when all leave this empty.
   */
  readonly assignor: string;
  /** Revision of the last assignment that the member applied; 0 for none. */
  readonly revision: number;
  /**
   * Also subscribes to every topic whose name begins with one of these, including topics created
   * later. None may be empty; internal topics never match. Default: none.
   */
  readonly topicPrefixes: readonly string[];
  /**
   * Milliseconds that the member may take for one record. A ping that reports more removes the
   * member: UNKNOWN_MEMBER in `fenced`. 0, the default: the member enforces it itself.
   */
  readonly maxPollIntervalMs: number;
  /**
   * The member has no start setting of its own. Subscribed topics that the group has never read
   * then get `from_first` in all partitions, whichever member comes to own them. It has no effect
   * in a group whose offsets come from classic Kafka clients or only from outside. Default false.
   */
  readonly newTopicsFromFirst: boolean;
}

/** The partitions that the member owns after it applied an assignment. */
export interface GroupState {
  /** The member's epoch as last assigned. */
  readonly memberEpoch: number;
  /** All partitions that it owns. */
  readonly owned: readonly TopicPartitions[];
  /**
   * Revision of the last assignment that the member applied. Only the latest one counts as applied,
   * so a report that crossed a newer assignment does not give up the partitions that the newer one
   * adds.
   */
  readonly revision: number;
  /**
   * The member is finishing its last work, and will then leave. The coordinator revokes all its
   * partitions and assigns it no others, so that it can give up the idle ones at once. The rebalance
   * timeout applies to the rest. Repeat it on a new stream. Default false.
   */
  readonly closing: boolean;
}

/** Extends the member's session. */
export interface GroupPing {
  /** Any number; the pong returns it. */
  readonly sequence: number;
  /** Milliseconds for which the member has processed its oldest record. 0: it processes none. */
  readonly busyMs: number;
}

/** Commits offsets as the member. */
export interface GroupCommit {
  /**
   * Number chosen by the client; `committed` returns it. Up to 2^53-1. At most 64 commits in flight
   * per session.
   */
  readonly correlation: number;
  /**
   * The member's epoch. A stale one is refused with FENCED_MEMBER_EPOCH for partitions that the
   * member has not owned since that epoch or before.
   */
  readonly memberEpoch: number;
  /**
   * The offsets; a partition at most once. 1 to 10,000. All are stored or none. Offsets of a
   * deleted topic that the member has yet to give up are ignored.
   */
  readonly offsets: readonly PartitionOffset[];
}

/** Leaves the group. */
export interface GroupLeave {
  /**
   * Keeps the member's place for the same instance_id until the session times out. Default false.
   * Needs an instance_id.
   */
  readonly keepStatic: boolean;
}

/** A committed offset. */
export interface PartitionOffset {
  /** Name of the topic. */
  readonly topic: string;
  /** Number of the partition. */
  readonly partition: number;
  /**
   * Offset of the next record to read, one past the last processed one. In responses, -1 means that
   * nothing is committed.
   */
  readonly offset: number;
  /** Leader epoch of the last processed record; absent when unknown. */
  readonly leaderEpoch?: number;
  /** A string stored with the offset. At most 4,096 bytes. Default empty. */
  readonly metadata: string;
  /**
   * In responses with offset -1: the partition or its topic was created after the group had
   * subscribed, the topic was begun with `new_topics_from_first`, or a Kafka client has reset the
   * group to "earliest". Start at its earliest record, regardless of the client's start setting;
   * otherwise records are skipped. Ignored in requests.
   */
  readonly fromFirst: boolean;
  /**
   * The agreed_clean_offset of ConsumePush when the group began to read the partition. The next
   * reader has missed a deletion if tombstones_removed_below exceeds both this and the offset.
   * Without it, that reader begins anew. Stored from feature level 12 on, and returned only by a
   * FetchOffsets that names the partition.
   */
  readonly compactedTo?: number;
}

/** One message of the coordinator. */
export interface GroupSessionResponse {
  /** Which of the fields of this choice is set; absent: none. */
  readonly response?:
    | "welcome"
    | "assign"
    | "committed"
    | "fenced"
    | "moved"
    | "pong";
  /** The member has joined. */
  readonly welcome?: GroupWelcome;
  /** The partitions that the member should own. */
  readonly assign?: GroupAssign;
  /** A commit is done or refused. */
  readonly committed?: GroupCommitted;
  /**
   * The member was removed and must give up all partitions; the stream ends after this. The error
   * tells whether it may join again.
   */
  readonly fenced?: GroupFenced;
  /**
   * Another broker coordinates the group now; the stream ends after this. The member keeps its
   * partitions and joins there with its epoch.
   */
  readonly moved?: GroupMoved;
  /** Answers a ping. */
  readonly pong?: GroupPong;
}

/** The member has joined. */
export interface GroupWelcome {
  /** The member's id from its join. */
  readonly memberId: string;
  /** The member's current epoch. */
  readonly memberEpoch: number;
  /** Requested milliseconds between pings; at most a third of the session timeout. */
  readonly pingIntervalMs: number;
  /** Effective session timeout, in milliseconds. */
  readonly sessionTimeoutMs: number;
  /** Epoch of the coordinator (its Raft term). A message of an older coordinator is stale. */
  readonly coordinatorEpoch: number;
}

/**
 * All partitions that the member should own. It gives up those that are not listed, reports that
 * with `state`, and then starts the new ones.
 */
export interface GroupAssign {
  /** The member's new epoch. */
  readonly memberEpoch: number;
  /** All partitions that it should own. */
  readonly assigned: readonly TopicPartitions[];
  /**
   * Number of this assignment; increases with each one sent to the member, also within an epoch.
   */
  readonly revision: number;
}

/** Answers a commit. */
export interface GroupCommitted {
  /** The commit's number. */
  readonly correlation: number;
  /** Present when the commit was refused: none of its offsets is stored. */
  readonly error: WireError | null;
}

/** The member was removed. */
export interface GroupFenced {
  /** Reason: FENCED_MEMBER_EPOCH, UNKNOWN_MEMBER, FENCED_INSTANCE_ID, or an error in the join. */
  readonly error: WireError | null;
}

/** The coordinator moved. */
export interface GroupMoved {
  /**
   * NOT_COORDINATOR or COORDINATOR_NOT_AVAILABLE, with a hint when the new coordinator is known;
   * else FindCoordinator.
   */
  readonly error: WireError | null;
}

/** Answers a ping. */
export interface GroupPong {
  /** The ping's number. */
  readonly sequence: number;
}

/** Requests the coordinator of a group. */
export interface FindCoordinatorRequest {
  /** Name of the group. */
  readonly groupId: string;
}

/** The coordinator. */
export interface FindCoordinatorResponse {
  /** Number of the broker. COORDINATOR_NOT_AVAILABLE is the status while there is none. */
  readonly brokerId: number;
  /** Advertised host on the listener that the caller came through. */
  readonly host: string;
  /** Advertised port of that listener. */
  readonly port: number;
}

/** Offsets to commit. */
export interface CommitOffsetsRequest {
  /** Name of the group; created when it does not exist. */
  readonly groupId: string;
  /**
   * The member, or empty for manual assignment, which is refused with UNKNOWN_MEMBER while the
   * group has members.
   */
  readonly memberId: string;
  /** The member's epoch. Ignored without a member. */
  readonly memberEpoch: number;
  /** The offsets; a partition at most once. 1 to 10,000. All are stored or none. */
  readonly offsets: readonly PartitionOffset[];
  /**
   * What the caller last saw of the group's offsets, with -1 for none. STATE_CHANGED when one of them
   * differs. Outside a transaction, the commit also succeeds if the group has all of `offsets`
   * already. In a transaction, the metadata must be equal too, and no other open transaction may
   * have these partitions' offsets. At most 10,000.
   */
  readonly expectedOffsets: readonly PartitionOffset[];
}

/** The offsets are stored. */
export interface CommitOffsetsResponse {
}

/** Offsets to read. */
export interface FetchOffsetsRequest {
  /** Name of the group. An unknown group has no committed offsets. */
  readonly groupId: string;
  /** The partitions; empty: all that have an offset. At most 50,000 partitions. */
  readonly partitions: readonly TopicPartitions[];
}

/** The offsets. */
export interface FetchOffsetsResponse {
  /**
   * One per requested partition (offset -1: nothing committed), or all committed offsets in the
   * topics that the caller may describe. DescribeGroup tells whether there are others.
   */
  readonly offsets: readonly PartitionOffset[];
}

/** Groups to list. */
export interface ListGroupsRequest {
  /** Only names that begin with this. Default empty: all. */
  readonly prefix: string;
}

/** The groups of the answering broker. */
export interface ListGroupsResponse {
  /** The groups, by name. */
  readonly groups: readonly GroupSummary[];
}

/** One listed group. */
export interface GroupSummary {
  /** Name of the group. */
  readonly groupId: string;
  /** "empty", "assigning", "reconciling" or "stable". */
  readonly state: string;
  /** Number of members. */
  readonly memberCount: number;
  /** Number of the broker that coordinates it. */
  readonly coordinatorId: number;
}

/** The group to describe. */
export interface DescribeGroupRequest {
  /** Name of the group; GROUP_NOT_FOUND when there is none. */
  readonly groupId: string;
  /**
   * Leaves out the offsets, and lists only a few of the members that own partitions. Some that have
   * no connection and some that must give up partitions are among them, if there are any. That
   * tells a member why it has none.
   */
  readonly brief: boolean;
}

/** The group. */
export interface DescribeGroupResponse {
  /** Name of the group. */
  readonly groupId: string;
  /** "empty", "assigning", "reconciling" or "stable". */
  readonly state: string;
  /**
   * Epoch of the group; increases with every change of members, subscriptions or partition counts.
   */
  readonly groupEpoch: number;
  /** Epoch of the target assignment; equal to group_epoch once it is computed. */
  readonly assignmentEpoch: number;
  /**
   * Effective assignor: "uniform" or "range". When the members assign the partitions themselves, as
   * most Kafka clients do: their name for it.
   */
  readonly assignor: string;
  /** The members, by id. */
  readonly members: readonly GroupMember[];
  /** Committed offsets, by topic and partition. */
  readonly offsets: readonly PartitionOffset[];
  /** Number of the broker that coordinates it. */
  readonly coordinatorId: number;
  /**
   * True if offsets, subscriptions or partitions were left out because the caller may not describe
   * their topics.
   */
  readonly hasHiddenTopics: boolean;
  /**
   * Partitions without an offset that the group will read from their first record, as `from_first`
   * of PartitionOffset says. Only topics in `offsets` are listed.
   */
  readonly fromFirst: readonly TopicPartitions[];
}

/** One member. */
export interface GroupMember {
  /** Identity of the member. */
  readonly memberId: string;
  /** Static name; empty for a dynamic member. */
  readonly instanceId: string;
  /** Name of the client. */
  readonly clientId: string;
  /** Address of the member's client; empty while it has no stream. */
  readonly clientAddress: string;
  /** The member's epoch. */
  readonly memberEpoch: number;
  /** Subscribed topics. */
  readonly topics: readonly string[];
  /** Partitions that it owns. */
  readonly owned: readonly TopicPartitions[];
  /** Partitions that it should own. */
  readonly target: readonly TopicPartitions[];
  /** Subscribed prefixes of topic names. */
  readonly topicPrefixes: readonly string[];
  /** Milliseconds until the member is removed if it stays silent. 0: unknown. */
  readonly expiresInMs: number;
}

/** The group to delete. */
export interface DeleteGroupRequest {
  /** Name of the group; GROUP_NOT_FOUND when there is none. */
  readonly groupId: string;
  /** As in CommitOffsetsRequest. */
  readonly expectedOffsets: readonly PartitionOffset[];
}

/** The group was deleted. */
export interface DeleteGroupResponse {
}

/** The offsets to delete. */
export interface DeleteOffsetsRequest {
  /** Name of the group; GROUP_NOT_FOUND when there is none. */
  readonly groupId: string;
  /**
   * Name of the topic; UNKNOWN_TOPIC_OR_PARTITION when it or one of the partitions does not exist.
   */
  readonly topic: string;
  /** Numbers of the partitions, at most 50,000. Default empty: all. */
  readonly partitions: readonly number[];
  /** Only checks the request, and deletes nothing. */
  readonly validateOnly: boolean;
}

/** The offsets were deleted. */
export interface DeleteOffsetsResponse {
  /** The offsets that the group had in those partitions, by partition. */
  readonly offsets: readonly PartitionOffset[];
}
