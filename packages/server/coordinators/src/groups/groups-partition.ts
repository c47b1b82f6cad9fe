import {
  type BrokerId,
  CodedError,
  type GroupId,
  type MemberId,
  replicaIdentity,
  slowestWallMs,
  type Timer,
  type TopicId,
} from "@stratalog/base";
import type {
  GroupRecord,
  GroupsExpired,
  SessionRange,
  TopicsFollowed,
  TopicsView,
} from "@stratalog/groups";
import { type MetadataImage, storedTopicChanges, TOMBSTONE_CHECK_LEVEL } from "@stratalog/metadata";
import type { AskCoordinator, TransactionStatus } from "@stratalog/transactions";
import { leaderKnownTo } from "../host/coordinator-host.ts";
import type {
  CoordinatorContext,
  CoordinatorReplica,
  ReplicaOpening,
} from "../host/coordinator-kind.ts";
import { ClassicGroups } from "./classic-groups.ts";
import { type GroupsReplica, groupsMachine, topicsView } from "./groups-machine.ts";
import { MemberCommands } from "./member-commands.ts";
import { type MemberKey, memberKey } from "./member-key.ts";
import { MemberPolls } from "./member-polls.ts";
import { MemberWatch } from "./member-watch.ts";
import { OffsetTransactions } from "./offset-transactions.ts";
import type { PollTiming } from "./poll-timing.ts";
import { StreamingMembers } from "./streaming-members.ts";
import { TransactionalGroups } from "./transactional-groups.ts";

/** Changes of topics are collected for this long before the groups are updated. */
const TOPICS_BATCH_MS = 200;
/** Interval of the search for unused groups; shorter when their retention is. */
const EXPIRY_MS_MAX = 600_000;
/** Where offsets have no retention time, a group counts as unused after this one. */
const UNUSED_MS = 7 * 86_400_000;
/** Such groups stay up to these totals, so that a snapshot remains small enough to be sent. */
const KEPT_MAX = { groupCount: 10_000, offsetCount: 100_000 } as const;
/** Pause before the next search when one did not find all unused groups. */
const EXPIRY_PAUSE_MS = 1_000;
/** Drift of the wall clock between two searches above which it counts as having jumped. */
const CLOCK_MOVED_MS_MAX = 1_000;
/** Records that change nothing for members. */
const OFFSET_RECORDS: ReadonlySet<GroupRecord["type"]> = new Set([
  "offsets-committed",
  "offsets-deleted",
  "offsets-pending",
  "pending-ended",
]);

/** The part of a broker's settings that consumer groups read. */
export interface GroupsSettings {
  readonly groups: GroupRules;
}

interface GroupRules {
  /** Partitions of the groups' topic, fixed when it is created. */
  readonly partitionCount: number;
  /** Interval between a member's pings. */
  readonly pingIntervalMs: number;
  /** Time for which a group is kept after its last member or commit; -1 keeps its offsets. */
  readonly offsetsRetentionMs: number;
  /** Time in which a member must return after its connection was closed. */
  readonly reconnectMs: number;
  /** How long an empty classic group (Kafka's JoinGroup) waits for more members after the first. */
  readonly initialRebalanceDelayMs: number;
  /** The session timeouts that members of classic groups may ask for. */
  readonly classicSessionMs: SessionRange;
  /** The times of Kafka clients that poll for their assignment, unless their group has its own. */
  readonly pollTiming: PollTiming;
}

/** A member's stream as the coordinator replica sees it. */
export interface AttachedSession {
  /** Address of the member's client. */
  readonly clientAddress: string;
  /** Pushes the member's assignment if the group's change affects it. */
  onGroupChanged(): void;
  /** The member is no longer in the group. */
  onRemoved(): void;
  /** Another member took its place under its static name. */
  onReplaced(): void;
  /** This replica no longer coordinates the group. */
  onCoordinatorMoved(leader: BrokerId | undefined): void;
}

type DepartedMember = Extract<GroupRecord, { readonly type: "member-left" }>;

/**
 * One partition of the groups' topic on this broker. Every replica has the state. Only the leader
 * has deadlines and streams, which are not stored: after a failover members reconnect to the next
 * leader with the partitions they own, and nothing moves.
 */
export class GroupsPartition implements CoordinatorReplica {
  readonly machine: GroupsReplica;
  readonly commands: MemberCommands;
  readonly topics: TopicsView;
  readonly classic: ClassicGroups;
  readonly polls: MemberPolls;
  readonly streaming: StreamingMembers;
  readonly transactions: OffsetTransactions;
  readonly transactionalGroups: TransactionalGroups;
  readonly #context: CoordinatorContext & GroupRules;
  readonly #watch: MemberWatch;
  readonly #sessions = new Map<MemberKey, AttachedSession>();
  readonly #stopWatchingTopics: () => void;
  /** Topics that are gone for good, and not yet removed from the groups. */
  #deletedTopics = new Set<TopicId>();
  #topicsTimer: Timer | undefined;
  #expiryTimer: Timer | undefined;
  #isLeading = false;

  private constructor(
    context: CoordinatorContext & GroupRules,
    machine: GroupsReplica,
    streaming: StreamingMembers,
    ask: AskCoordinator,
  ) {
    const { clock, timers, logger, view, reconnectMs } = context;
    this.#context = context;
    this.machine = machine;
    this.commands = new MemberCommands(machine, timers);
    this.streaming = streaming;
    this.topics = topicsView(view);
    const leading = { replica: machine, clock, timers, logger };
    this.#watch = new MemberWatch({ ...leading, commands: this.commands, reconnectMs });
    const initialDelayMs = context.initialRebalanceDelayMs;
    const rules = { initialDelayMs, sessionMs: context.classicSessionMs };
    this.classic = new ClassicGroups({ ...leading, ...rules });
    this.polls = new MemberPolls(this, context);
    this.transactions = new OffsetTransactions({ ...leading, ask });
    this.transactionalGroups = new TransactionalGroups(machine.state);
    machine.onChange(({ state, records }) => this.transactionalGroups.onChange(state, records));
    machine.onChange(({ records }) => this.#onChange(records));
    machine.onRoleChange(({ role, leader }) => this.#onRole(role === "leader", leader));
    this.#stopWatchingTopics = view.onChange((image, previous) => this.#onTopics(image, previous));
  }

  static async open(opening: ReplicaOpening<GroupsSettings>): Promise<GroupsPartition> {
    const { partition, context, settings } = opening;
    const { view } = context;
    const streaming = new StreamingMembers();
    const definition = groupsMachine(`coordinator ${partition}`, topicsView(view), {
      canTell: (groupId, memberId) => streaming.has(memberKey(groupId, memberId)),
      isClosing: (groupId, memberId) => streaming.isClosing(memberKey(groupId, memberId)),
      storesCompactedTo: () => view.image.featureLevel >= TOMBSTONE_CHECK_LEVEL,
    });
    const machine = await opening.openMachine(definition);
    const ask: AskCoordinator = (producerId, joiner) =>
      context.transactions.ask(opening.group, producerId, joiner);
    return new GroupsPartition({ ...context, ...settings.groups }, machine, streaming, ask);
  }

  get isLeading(): boolean {
    return this.#isLeading;
  }

  /** The leader as far as this replica knows. */
  get leader(): BrokerId | undefined {
    return leaderKnownTo(this);
  }

  stop(): void {
    this.#stopWatchingTopics();
    this.transactions.stop();
    this.#onRole(false, undefined);
  }

  /** Lets a transaction that its coordinator has announced write without a query. */
  admitTransaction(producerId: number, opened: TransactionStatus): void {
    this.transactions.admitTransaction(producerId, opened);
  }

  /** Ends what the producer's decided transaction has here. Rejects unless this replica leads. */
  endTransaction(producerId: number, decided?: TransactionStatus): Promise<void> {
    return this.transactions.endTransaction(producerId, decided);
  }

  /** Connects a member's stream and ends an earlier one of the same member. */
  connect(groupId: GroupId, memberId: MemberId, session: AttachedSession): void {
    const key = memberKey(groupId, memberId);
    const earlier = this.#sessions.get(key);
    this.#sessions.set(key, session);
    if (earlier !== undefined && earlier !== session) earlier.onRemoved();
    this.#watch.touch(groupId, memberId);
  }

  /** Handles the end of a stream. The member stays in the group until its deadline. */
  disconnect(groupId: GroupId, memberId: MemberId, session: AttachedSession): void {
    const key = memberKey(groupId, memberId);
    const current = this.#sessions.get(key);
    if (current !== undefined && current !== session) return;
    this.#sessions.delete(key);
    if (this.#isLeading) this.#watch.awaitReturn(groupId, memberId);
  }

  /** Address of a member's client; empty while it has no stream here. */
  clientAddress(groupId: GroupId, memberId: MemberId): string {
    const key = memberKey(groupId, memberId);
    return this.#sessions.get(key)?.clientAddress ?? this.polls.clientAddress(key) ?? "";
  }

  /** Milliseconds until a silent member is removed; 0 when unknown. */
  leftMs(groupId: GroupId, memberId: MemberId): number {
    return this.#isLeading ? this.#watch.leftMs(groupId, memberId) : 0;
  }

  /** Extends a member's session. */
  touch(groupId: GroupId, memberId: MemberId): void {
    if (this.#isLeading) this.#watch.touch(groupId, memberId);
  }

  #onRole(isLeading: boolean, leader: number | undefined): void {
    if (isLeading === this.#isLeading) return;
    this.#isLeading = isLeading;
    if (isLeading) {
      this.#watch.start(this.machine.state);
      this.classic.start();
      this.#scheduleTopics();
      this.#scheduleExpiry();
      return;
    }
    this.#watch.stop();
    this.#topicsTimer?.cancel();
    this.#topicsTimer = undefined;
    this.#expiryTimer?.cancel();
    const sessions = [...this.#sessions.values()];
    this.#sessions.clear();
    const next = leader === undefined ? undefined : replicaIdentity(leader).brokerId;
    this.classic.stop(next);
    this.polls.clear();
    this.streaming.clear();
    for (const session of sessions) session.onCoordinatorMoved(next);
  }

  #onChange(records: readonly GroupRecord[] | undefined): void {
    if (!this.#isLeading || records === undefined) return;
    const touched = new Set<GroupId>();
    const left: DepartedMember[] = [];
    for (const record of records) {
      if (OFFSET_RECORDS.has(record.type)) continue;
      touched.add(record.groupId);
      if (record.type === "member-left") left.push(record);
    }
    for (const member of left) this.#afterLeave(member);
    for (const groupId of touched) this.#afterChange(groupId);
  }

  #afterLeave({ groupId, memberId, reason }: DepartedMember): void {
    // The member may have joined again within the same entry.
    if (this.machine.state.groups.get(groupId)?.members.has(memberId) === true) return;
    this.#watch.forget(groupId, memberId);
    const key = memberKey(groupId, memberId);
    const session = this.#sessions.get(key);
    this.#sessions.delete(key);
    this.polls.forget(key);
    this.streaming.forget(key);
    if (reason === "replaced") session?.onReplaced();
    else session?.onRemoved();
  }

  #afterChange(groupId: GroupId): void {
    const group = this.machine.state.groups.get(groupId);
    this.#watch.follow(groupId, group);
    for (const memberId of group?.members.keys() ?? []) {
      this.#sessions.get(memberKey(groupId, memberId))?.onGroupChanged();
    }
  }

  #onTopics(image: MetadataImage, previous: MetadataImage): void {
    if (!this.#isLeading) return;
    const changes = storedTopicChanges(image, previous);
    // A deleted topic keeps its offsets until it is purged, because it may be restored.
    for (const [topicId, topic] of changes) if (!topic) this.#deletedTopics.add(topicId);
    if (changes.size > 0) this.#scheduleTopics();
  }

  #scheduleTopics(): void {
    if (this.#topicsTimer !== undefined) return;
    this.#topicsTimer = this.#context.timers.after(TOPICS_BATCH_MS, () => {
      this.#topicsTimer = undefined;
      // Before the view is current, a topic that is missing from it would count as deleted and be
      // removed from its groups.
      if (!this.#context.isCurrent()) {
        this.#scheduleTopics();
        return;
      }
      const deleted = [...this.#deletedTopics];
      this.#deletedTopics = new Set();
      this.#followTopics(deleted).catch((error: unknown) => {
        if (!this.#isLeading) return;
        this.#context.logger.debug({ error }, "groups could not follow the changed topics yet");
        for (const topicId of deleted) this.#deletedTopics.add(topicId);
        this.#scheduleTopics();
      });
    });
  }

  /** Updates all groups to the current topics. Each command handles one page of groups. */
  async #followTopics(deleted: readonly TopicId[]): Promise<void> {
    for (let from: GroupId | undefined; ;) {
      const rest = from === undefined ? {} : { from };
      const answer = await this.machine.submit({ type: "topics-changed", deleted, ...rest });
      // The answer's type follows from the command's.
      from = (answer as TopicsFollowed).next;
      if (from === undefined) return;
    }
  }

  get #unusedMs(): number {
    const { offsetsRetentionMs } = this.#context;
    return offsetsRetentionMs < 0 ? UNUSED_MS : offsetsRetentionMs;
  }

  /** How far the wall clock is ahead of the monotonic one. */
  get #wallAheadMs(): number {
    const { clock } = this.#context;
    return clock.wallMs() - clock.monotonicMs();
  }

  /**
   * Schedules the next search for unused groups. The search is skipped if the wall clock has jumped
   * since `wallAheadMs` was read: a jump forward would make every group look long unused.
   */
  #scheduleExpiry(
    delayMs = Math.min(EXPIRY_MS_MAX, this.#unusedMs),
    wallAheadMs = this.#wallAheadMs,
  ): void {
    const { timers, logger } = this.#context;
    this.#expiryTimer?.cancel();
    this.#expiryTimer = timers.after(delayMs, () => {
      const clockMovedMs = this.#wallAheadMs - wallAheadMs;
      if (Math.abs(clockMovedMs) <= CLOCK_MOVED_MS_MAX) void this.#expireGroups(this.#wallAheadMs);
      else logger.warn({ clockMovedMs }, "the clock jumped: unused groups are kept for now");
      if (this.#isLeading) this.#scheduleExpiry();
    });
  }

  async #expireGroups(wallAheadMs: number): Promise<void> {
    const { offsetsRetentionMs, clock, logger } = this.#context;
    // The command counts back from this broker's clock, and a slower one may have dated a group.
    const slowestMs = slowestWallMs(clock, this.#unusedMs);
    const retentionMs = this.#unusedMs + clock.wallMs() - slowestMs;
    const kept = offsetsRetentionMs < 0 ? KEPT_MAX : undefined;
    try {
      const answer = await this.machine.submit({ type: "expire-groups", retentionMs, kept });
      // The answer's type follows from the command's.
      const { isComplete, withOffsets: groupIds } = answer as GroupsExpired;
      if (groupIds.length > 0) {
        const fields = { groupIds, offsetsRetentionMs, kept };
        logger.warn(fields, "unused offsets have expired: these groups will start as new ones do");
      }
      if (!isComplete && this.#isLeading) this.#scheduleExpiry(EXPIRY_PAUSE_MS, wallAheadMs);
    } catch (error) {
      logger.debug({ error: CodedError.from(error) }, "expiry of groups failed");
    }
  }
}
