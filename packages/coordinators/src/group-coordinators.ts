import {
  type BrokerId,
  CodedError,
  type GroupId,
  type MemberId,
  sleep,
  type TopicId,
  withTimeout,
} from "@stratalog/base";
import {
  coordinatorPartition,
  describeGroup,
  type Group,
  groupStateName,
  isLaterPartition,
  type GroupsState,
  offsetFields,
  toPartitionKey,
} from "@stratalog/groups";
import { topicByName, type MetadataImage } from "@stratalog/metadata";
import type { GroupListener, RaftGroup } from "@stratalog/raft-host";
import type {
  CommitRequest,
  Controller,
  CoordinatorMessage,
  GroupCoordinator,
  GroupDetails,
  GroupListing,
  GroupOffset,
  Leaders,
  MemberSession,
  NamedPartitions,
} from "@stratalog/services";
import type { StateLog } from "@stratalog/state-machine";
import { classicAsGroup, classicDetails, classicListing } from "./classic-view.ts";
import { asCoordinatorError, notCoordinator } from "./coordinator-errors.ts";
import { CoordinatorReplica, type CoordinatorReplicaContext } from "./coordinator-replica.ts";
import { GroupsTopic } from "./groups-topic.ts";
import { KafkaGroupRouter } from "./kafka-group-router.ts";
import { CoordinatedSession } from "./member-session.ts";

export interface GroupCoordinatorsOptions extends CoordinatorReplicaContext {
  readonly brokerId: BrokerId;
  readonly client: Controller;
  readonly leaders: Pick<Leaders, "leaderOf">;
  /** Partitions of the groups' topic, fixed when it is created. Default of the configuration: 8. */
  readonly partitionCount: number;
  /** Replicas of each partition; creation waits for as many brokers. */
  readonly replicationFactor: number | undefined;
  /** Interval between a member's pings. */
  readonly pingIntervalMs: number;
  /** Timeout of a command or a confirmed read. Default 10,000. */
  readonly requestTimeoutMs?: number;
}

/** One partition of the groups' topic, as the replica registry passes it. */
interface OpenedPlace {
  readonly partition: { readonly partition: number; readonly group: number };
  readonly log: StateLog;
}

/** An open replica. Its Raft group is created with `listener`, and then passed to `attach`. */
export interface HostedCoordinator {
  readonly listener: GroupListener;
  /** The group delivers committed frames after this index. */
  readonly appliedIndex: number;
  attach(group: RaftGroup): void;
  close(reason: "stop" | "deleted"): Promise<void>;
}

const REQUEST_TIMEOUT_MS = 10_000;
const LEADER_POLL_MS = 25;
/** The offset that Kafka's clients commit to reset a group to the first record. */
const EARLIEST_MARK = -2;

/**
 * The consumer groups that this broker coordinates. Each group belongs to one partition of an
 * internal topic (the groups' topic), whose leader is the group's coordinator.
 */
export class GroupCoordinators implements GroupCoordinator {
  /** Serves the group requests of Kafka's clients. */
  readonly kafkaGroups: KafkaGroupRouter;
  readonly #options: GroupCoordinatorsOptions;
  readonly #topic: GroupsTopic;
  readonly #replicas = new Map<number, CoordinatorReplica>();

  constructor(options: GroupCoordinatorsOptions) {
    this.#options = options;
    this.#topic = new GroupsTopic(options);
    this.kafkaGroups = new KafkaGroupRouter({
      find: (groupId) => this.#find(groupId),
      call: (groupId, replica, answer) => this.#withTimeout(groupId, replica, answer),
      view: options.view,
      random: options.random,
    });
  }

  /** Opens a replica of one partition of the groups' topic for its Raft group. */
  async openReplica(place: OpenedPlace): Promise<HostedCoordinator> {
    const { partition, group } = place.partition;
    const replica = await CoordinatorReplica.open(this.#options, {
      partition,
      group,
      log: place.log,
    });
    this.#replicas.set(partition, replica);
    return {
      listener: replica.listener,
      appliedIndex: replica.appliedIndex,
      attach: (raft) => replica.attach(raft),
      close: async (reason) => {
        if (this.#replicas.get(partition) === replica) this.#replicas.delete(partition);
        await replica.close(reason);
      },
    };
  }

  /** Groups that this broker coordinates, as last applied. */
  *ledGroups(): Generator<Group, void> {
    for (const replica of this.#replicas.values()) {
      if (replica.isLeading) yield* replica.machine.state.groups.values();
    }
  }

  /** Whether this broker coordinates the group. */
  leads(groupId: string): boolean {
    return this.#leaderOf(groupId as GroupId) === this.#options.brokerId;
  }

  async findCoordinator(
    groupId: string,
    options: { readonly timeoutMs: number },
  ): Promise<BrokerId> {
    const { clock, timers } = this.#options;
    const deadlineMs = clock.monotonicMs() + options.timeoutMs;
    await this.#topic.ensure(options.timeoutMs);
    for (;;) {
      const leader = this.#leaderOf(groupId as GroupId);
      if (leader !== undefined) return leader;
      if (clock.monotonicMs() >= deadlineMs) throw notCoordinator(groupId, undefined);
      await sleep(timers, LEADER_POLL_MS);
    }
  }

  openSession(send: (message: CoordinatorMessage) => void): MemberSession {
    const { pingIntervalMs } = this.#options;
    return new CoordinatedSession({ find: (groupId) => this.#find(groupId), send, pingIntervalMs });
  }

  async commitOffsets(commit: CommitRequest): Promise<void> {
    const groupId = commit.groupId as GroupId;
    const { member, offsets } = commit;
    const replica = this.#find(groupId);
    const command = {
      type: "commit-offsets" as const,
      groupId,
      offsets,
      ...(member === undefined
        ? {}
        : { member: { ...member, memberId: member.memberId.toLowerCase() as MemberId } }),
    };
    await this.#withTimeout(groupId, replica, replica.machine.submit(command));
  }

  async fetchOffsets(
    groupId: string,
    partitions: readonly NamedPartitions[] | "all",
  ): Promise<readonly GroupOffset[]> {
    const id = groupId as GroupId;
    const replica = this.#find(id);
    const state = await this.#withTimeout(id, replica, replica.machine.read());
    const { image } = this.#options.view;
    if (partitions === "all") return allOffsets(state, id, image);
    const group = state.groups.get(id);
    const topicIdOf = topicFinder(group, image);
    return partitions.flatMap(({ topic, partitions: numbers }) => {
      const topicId = topicIdOf(topic);
      return numbers.map((partition) => offsetOf(group, { topic, topicId, partition }));
    });
  }

  async listGroups(): Promise<readonly GroupListing[]> {
    const leading = [...this.#replicas.values()].filter((replica) => replica.isLeading);
    const lists = await Promise.all(
      leading.map(async (replica) => {
        const read = replica.machine.read();
        return listingsOf(replica, await this.#withTimeout(undefined, replica, read));
      }),
    );
    return lists.flat().toSorted((a, b) => (a.groupId < b.groupId ? -1 : 1));
  }

  async describeGroup(groupId: string): Promise<GroupDetails> {
    const id = groupId as GroupId;
    const replica = this.#find(id);
    const state = await this.#withTimeout(id, replica, replica.machine.read());
    const group = state.groups.get(id);
    const stored = allOffsets(state, id, this.#options.view.image);
    const offsets = stored.filter(({ offset }) => offset >= 0);
    const live = replica.classic.find(id);
    const classic = classicDetails({ groupId, stored: group, live });
    if (classic !== undefined && live !== undefined && classic.members.length > 0) {
      const leftMs = (memberId: string): number => replica.classic.leftMs(id, memberId as MemberId);
      return { ...classicAsGroup(classic, live.generation, leftMs), offsets };
    }
    if (group === undefined) {
      throw new CodedError("GROUP_NOT_FOUND", `there is no group ${JSON.stringify(groupId)}`);
    }
    const description = describeGroup(group);
    return {
      ...description,
      members: description.members.map(({ prefixes, pattern, ...member }) => ({
        ...member,
        topicPrefixes: prefixes,
        topicPattern: pattern,
        clientAddress: replica.clientAddress(id, member.memberId),
        expiresInMs: replica.leftMs(id, member.memberId),
      })),
      offsets,
    };
  }

  async deleteGroup(groupId: string): Promise<void> {
    const id = groupId as GroupId;
    const replica = this.#find(id);
    // Members that wait for their first generation are not stored.
    const waiting = replica.classic.find(id)?.memberCount ?? 0;
    if (waiting > 0) {
      const message = `group ${groupId} has ${waiting} members; stop them first`;
      throw new CodedError("GROUP_NOT_EMPTY", message);
    }
    const command = { type: "delete-group", groupId: id } as const;
    await this.#withTimeout(id, replica, replica.machine.submit(command));
  }

  /**
   * The local replica that leads a group's partition. Throws NOT_COORDINATOR or
   * COORDINATOR_NOT_AVAILABLE.
   */
  #find(groupId: GroupId): CoordinatorReplica {
    const topic = this.#topic.image;
    if (topic === undefined) throw notCoordinator(groupId, undefined);
    const partition = coordinatorPartition(groupId, topic.partitions.length);
    const replica = this.#replicas.get(partition);
    if (replica?.isLeading === true) return replica;
    throw notCoordinator(groupId, this.#leaderOf(groupId));
  }

  #leaderOf(groupId: GroupId): BrokerId | undefined {
    const { leaders, brokerId } = this.#options;
    const topic = this.#topic.image;
    if (topic === undefined) return undefined;
    const number = coordinatorPartition(groupId, topic.partitions.length);
    const replica = this.#replicas.get(number);
    if (replica !== undefined) return replica.isLeading ? brokerId : replica.leader;
    const partition = topic.partitions[number];
    return partition === undefined ? undefined : leaders.leaderOf(partition.group)?.leader;
  }

  async #withTimeout<T>(
    groupId: GroupId | undefined,
    replica: CoordinatorReplica,
    answer: Promise<T>,
  ): Promise<T> {
    const { timers, requestTimeoutMs = REQUEST_TIMEOUT_MS } = this.#options;
    const what = `the coordinator of ${groupId ?? `partition ${replica.partition}`}`;
    try {
      return await withTimeout(timers, answer, { timeoutMs: requestTimeoutMs, what });
    } catch (error) {
      throw asCoordinatorError(error, groupId ?? "*", replica.leader);
    }
  }
}

/** All groups of a replica, also those whose members wait for their first generation. */
function listingsOf(replica: CoordinatorReplica, state: GroupsState): readonly GroupListing[] {
  const names = new Set([...state.groups.keys(), ...replica.classic.names()]);
  return [...names].flatMap((groupId): readonly GroupListing[] => {
    const stored = state.groups.get(groupId);
    const details = classicDetails({ groupId, stored, live: replica.classic.find(groupId) });
    if (details !== undefined) return [classicListing(details)];
    if (stored === undefined) return [];
    return [{ groupId, state: groupStateName(stored), memberCount: stored.members.size }];
  });
}

/** Offsets of existing topics, sorted by topic and partition. */
function allOffsets(
  state: GroupsState,
  groupId: GroupId,
  image: MetadataImage,
): readonly GroupOffset[] {
  const group = state.groups.get(groupId);
  if (group === undefined) return [];
  return offsetFields(group)
    .filter(({ topicId }) => image.topics.has(topicId))
    .map(({ topic, partition, offset, leaderEpoch, metadata }) => ({
      topic,
      partition,
      offset,
      ...(leaderEpoch === undefined ? {} : { leaderEpoch }),
      metadata,
    }))
    .toSorted((a, b) =>
      a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1,
    );
}

/**
 * Finds topic ids by name. A coordinator that is cut off from the controller may not know a topic
 * yet. It then takes the id from the group's committed offsets; otherwise the members would get no
 * offset and start over.
 */
function topicFinder(
  group: Group | undefined,
  image: MetadataImage,
): (name: string) => TopicId | undefined {
  let committed: ReadonlyMap<string, TopicId> | undefined;
  return (name) => {
    const known = topicByName(image, name)?.topicId;
    if (known !== undefined || group === undefined) return known;
    committed ??= new Map(offsetFields(group).map(({ topic, topicId }) => [topic, topicId]));
    return committed.get(name);
  };
}

function offsetOf(
  group: Group | undefined,
  place: {
    readonly topic: string;
    readonly topicId: TopicId | undefined;
    readonly partition: number;
  },
): GroupOffset {
  const { topic, topicId, partition } = place;
  const nothing = { topic, partition, offset: -1, metadata: "" };
  if (topicId === undefined || group === undefined) return nothing;
  const committed = group.offsets.get(toPartitionKey(topicId, partition));
  if (committed === undefined) {
    // A partition that was created after the group subscribed is read from its first record.
    return { ...nothing, fromFirst: isLaterPartition(group, topicId, partition) };
  }
  const { offset, leaderEpoch, metadata } = committed;
  const fromFirst = offset === EARLIEST_MARK || isLaterPartition(group, topicId, partition);
  return {
    topic,
    partition,
    offset,
    ...(offset < 0 ? { fromFirst } : {}),
    ...(leaderEpoch === undefined ? {} : { leaderEpoch }),
    metadata,
  };
}
