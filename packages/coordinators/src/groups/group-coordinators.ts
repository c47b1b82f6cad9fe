import {
  type BrokerId,
  CodedError,
  type GroupId,
  type MemberId,
  type TopicId,
} from "@stratalog/base";
import {
  describeGroup,
  type Group,
  groupStateName,
  isLaterPartition,
  type GroupsState,
  offsetFields,
  toPartitionKey,
} from "@stratalog/groups";
import { topicByName, type MetadataImage } from "@stratalog/metadata";
import type {
  CommitRequest,
  CoordinatorMessage,
  GroupCoordinator,
  GroupDetails,
  GroupListing,
  GroupOffset,
  MemberSession,
  NamedPartitions,
} from "@stratalog/services";
import type { CoordinatorHost } from "../host/coordinator-host.ts";
import { classicAsGroup, classicDetails, classicListing } from "./classic-view.ts";
import type { GroupsPartition, GroupsSettings } from "./groups-partition.ts";
import { KafkaGroupRouter } from "./kafka-group-router.ts";
import { CoordinatedSession } from "./member-session.ts";

/** The offset that Kafka's clients commit to reset a group to the first record. */
const EARLIEST_MARK = -2;

/**
 * The consumer groups that this broker coordinates. Each group belongs to one partition of an
 * internal topic (the groups' topic), whose leader is the group's coordinator.
 */
export class GroupCoordinators implements GroupCoordinator {
  /** Serves the group requests of Kafka's clients. */
  readonly kafkaGroups: KafkaGroupRouter;
  readonly #host: CoordinatorHost<GroupsSettings, GroupsPartition>;

  constructor(host: CoordinatorHost<GroupsSettings, GroupsPartition>) {
    this.#host = host;
    this.kafkaGroups = new KafkaGroupRouter({
      find: (groupId) => host.find(groupId),
      call: (groupId, replica, answer) => host.call(groupId, replica, answer),
      view: host.context.view,
      random: host.context.random,
    });
  }

  /** Groups that this broker coordinates, as last applied. */
  *ledGroups(): Generator<Group, void> {
    for (const { machine } of this.#host.leading().values()) yield* machine.state.groups.values();
  }

  /** Whether this broker coordinates the group. */
  leads(groupId: string): boolean {
    return this.#host.leaderOf(groupId) === this.#host.context.brokerId;
  }

  findCoordinator(groupId: string, options: { readonly timeoutMs: number }): Promise<BrokerId> {
    return this.#host.awaitLeader(groupId, options.timeoutMs);
  }

  openSession(send: (message: CoordinatorMessage) => void): MemberSession {
    const { pingIntervalMs } = this.#host.settings.groups;
    return new CoordinatedSession({
      find: (groupId) => this.#host.find(groupId),
      send,
      pingIntervalMs,
    });
  }

  async commitOffsets(commit: CommitRequest): Promise<void> {
    const groupId = commit.groupId as GroupId;
    const { member, offsets } = commit;
    const replica = this.#host.find(groupId);
    const command = {
      type: "commit-offsets" as const,
      groupId,
      offsets,
      ...(member === undefined
        ? {}
        : { member: { ...member, memberId: member.memberId.toLowerCase() as MemberId } }),
    };
    await this.#host.call(groupId, replica, replica.machine.submit(command));
  }

  async fetchOffsets(
    groupId: string,
    partitions: readonly NamedPartitions[] | "all",
  ): Promise<readonly GroupOffset[]> {
    const id = groupId as GroupId;
    const replica = this.#host.find(id);
    const state = await this.#host.call(id, replica, replica.machine.read());
    const { image } = this.#host.context.view;
    if (partitions === "all") return allOffsets(state, id, image);
    const group = state.groups.get(id);
    const topicIdOf = topicFinder(group, image);
    return partitions.flatMap(({ topic, partitions: numbers }) => {
      const topicId = topicIdOf(topic);
      return numbers.map((partition) => offsetOf(group, { topic, topicId, partition }));
    });
  }

  async listGroups(): Promise<readonly GroupListing[]> {
    const lists = await Promise.all(
      [...this.#host.leading()].map(async ([partition, replica]) => {
        const read = replica.machine.read();
        return listingsOf(replica, await this.#host.call({ partition }, replica, read));
      }),
    );
    return lists.flat().toSorted((a, b) => (a.groupId < b.groupId ? -1 : 1));
  }

  async describeGroup(groupId: string): Promise<GroupDetails> {
    const id = groupId as GroupId;
    const replica = this.#host.find(id);
    const state = await this.#host.call(id, replica, replica.machine.read());
    const group = state.groups.get(id);
    const stored = allOffsets(state, id, this.#host.context.view.image);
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
    const replica = this.#host.find(id);
    // Members that wait for their first generation are not stored.
    const waiting = replica.classic.find(id)?.memberCount ?? 0;
    if (waiting > 0) {
      const message = `group ${groupId} has ${waiting} members; stop them first`;
      throw new CodedError("GROUP_NOT_EMPTY", message);
    }
    const command = { type: "delete-group", groupId: id } as const;
    await this.#host.call(id, replica, replica.machine.submit(command));
  }
}

/** All groups of a replica, also those whose members wait for their first generation. */
function listingsOf(replica: GroupsPartition, state: GroupsState): readonly GroupListing[] {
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
