import { CodedError, type GroupId, type MemberId, type Random, randomUuid } from "@stratalog/base";
import {
  type ClassicCommitter,
  type JoinAnswer,
  type MemberIdentity,
  type OffsetsDeleted,
  type PlainAnswer,
  type Subscription,
  type SyncAnswer,
  type SyncClassic,
} from "@stratalog/groups";
import type {
  ClassicDetails,
  CommitEach,
  JoinClassicGroup,
  MemberPoll,
  NamedPartitions,
  OffsetOutcome,
  OffsetRefusalCode,
  PollAnswer,
  KafkaGroups,
} from "@stratalog/services";
import { classicDetails, CONSUMERS } from "./classic-view.ts";
import { topicsOfSubscription } from "./consumer-protocol.ts";
import type { GroupsPartition } from "./groups-partition.ts";
import type { ReplicaFinder } from "./member-session.ts";
import { commitEach, refuseMissing } from "./offset-commits.ts";

/** Runs a call at a replica with a time limit, and turns its errors into coordinator errors. */
export type CoordinatorCall = <T>(
  groupId: GroupId,
  replica: GroupsPartition,
  answer: Promise<T>,
) => Promise<T>;

/**
 * Routes the group requests of Kafka's clients to the replica that coordinates the group. Those
 * clients poll by request and answer, whereas native members keep a gRPC stream open.
 *
 * `join`, `sync`, `heartbeat` and `leave` serve "classic" groups, whose members assign the
 * partitions themselves. `poll` is the heartbeat in groups whose partitions the coordinator
 * assigns.
 */
export class KafkaGroupRouter implements KafkaGroups {
  readonly #find: ReplicaFinder;
  readonly #call: CoordinatorCall;
  readonly #random: Random;

  constructor(options: {
    readonly find: ReplicaFinder;
    readonly call: CoordinatorCall;
    readonly random: Random;
  }) {
    this.#find = options.find;
    this.#call = options.call;
    this.#random = options.random;
  }

  async join(id: string, request: JoinClassicGroup, signal: AbortSignal): Promise<JoinAnswer> {
    const groupId = id as GroupId;
    const { classic } = this.#find(groupId);
    const name = request.instanceId ?? request.clientId;
    const newMemberId = `${name}-${randomUuid(this.#random)}` as MemberId;
    return await classic.join(groupId, { ...request, newMemberId }, signal);
  }

  async sync(id: string, request: SyncClassic, signal: AbortSignal): Promise<SyncAnswer> {
    const groupId = id as GroupId;
    return await this.#find(groupId).classic.sync(groupId, request, signal);
  }

  async heartbeat(id: string, member: ClassicCommitter): Promise<PlainAnswer> {
    const groupId = id as GroupId;
    const replica = this.#find(groupId);
    const answer = replica.classic.act(groupId, (core) => core.heartbeat(member));
    return await this.#call(groupId, replica, answer);
  }

  async leave(id: string, members: readonly MemberIdentity[]): Promise<readonly PlainAnswer[]> {
    const groupId = id as GroupId;
    const replica = this.#find(groupId);
    const answers = replica.classic.act(groupId, (core) => core.leave(members));
    return await this.#call(groupId, replica, answers);
  }

  async poll(poll: MemberPoll): Promise<PollAnswer> {
    const groupId = poll.groupId as GroupId;
    const replica = this.#find(groupId);
    const memberId = poll.memberId || randomUuid(this.#random);
    return await this.#call(groupId, replica, replica.polls.answer({ ...poll, memberId }));
  }

  subscriptionOf(id: string, memberId: string): Subscription | undefined {
    const groupId = id as GroupId;
    return this.#find(groupId)
      .machine.state.groups.get(groupId)
      ?.members.get(memberId as MemberId);
  }

  async commitEach(commit: CommitEach): Promise<readonly OffsetOutcome[]> {
    const groupId = commit.groupId as GroupId;
    const replica = this.#find(groupId);
    return await this.#call(groupId, replica, commitEach(replica, commit));
  }

  leadingSinceMs(id: string): number {
    return this.#find(id as GroupId).machine.leadingSinceMs;
  }

  /** Why a member may not read the committed offsets; undefined when it may. */
  refuseReader(id: string, member: ClassicCommitter): OffsetRefusalCode | undefined {
    const groupId = id as GroupId;
    const members = this.#find(groupId).machine.state.groups.get(groupId)?.members;
    if (members === undefined || members.size === 0) return undefined;
    const known = members.get(member.memberId);
    if (known === undefined) return "UNKNOWN_MEMBER";
    // The answer with the member's latest epoch may still be on its way.
    return member.generation <= known.memberEpoch ? undefined : "STALE_MEMBER_EPOCH";
  }

  async deleteOffsets(
    id: string,
    partitions: readonly NamedPartitions[],
    { validateOnly = false } = {},
  ): Promise<readonly OffsetOutcome[]> {
    const groupId = id as GroupId;
    const replica = this.#find(groupId);
    const live = replica.classic.find(groupId);
    const members = live?.members ?? [];
    // Only the subscriptions of consumers can be decoded. Other members might read any topic.
    if (members.length > 0 && live?.protocolType !== CONSUMERS) {
      const message = `group ${id} has ${members.length} members; stop them first`;
      throw new CodedError("GROUP_NOT_EMPTY", message);
    }
    const readByClassic = members.flatMap(({ protocols }) => {
      return protocols.flatMap(({ metadata }) => topicsOfSubscription(metadata));
    });
    const command = {
      type: "delete-offsets",
      groupId,
      partitions,
      readByClassic,
      validateOnly,
    } as const;
    const answer = await this.#call(groupId, replica, replica.machine.submit(command));
    // The answer's type follows from the command's.
    const { subscribed } = answer as OffsetsDeleted;
    return partitions.flatMap(({ topic, partitions: numbers }) => {
      return numbers.map((partition): OffsetOutcome => {
        const refusal = subscribed.includes(topic)
          ? "GROUP_SUBSCRIBED_TO_TOPIC"
          : refuseMissing(replica.topics, topic, partition);
        return { topic, partition, refusal };
      });
    });
  }

  async describeClassic(id: string): Promise<ClassicDetails | undefined> {
    const groupId = id as GroupId;
    const replica = this.#find(groupId);
    const state = await this.#call(groupId, replica, replica.machine.read());
    const live = replica.classic.find(groupId);
    return classicDetails({ groupId, stored: state.groups.get(groupId), live });
  }
}
