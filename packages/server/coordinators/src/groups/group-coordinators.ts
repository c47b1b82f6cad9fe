import {
  type BrokerId,
  CodedError,
  type GroupId,
  hasStatesOf,
  type MemberId,
} from "@stratalog/base";
import {
  describeGroup,
  type Group,
  groupStateName,
  type GroupsState,
  offsetFields,
} from "@stratalog/groups";
import type {
  CommitRequest,
  CoordinatorMessage,
  GroupCoordinator,
  GroupDetails,
  GroupListing,
  GroupOffset,
  MemberSession,
  NamedPartitions,
  PendingRule,
  StatesQuery,
} from "@stratalog/services";
import type { CoordinatorHost } from "../host/coordinator-host.ts";
import { classicAsGroup, classicDetails, classicListing } from "./classic-view.ts";
import { RequestCoalescer } from "./request-coalescer.ts";
import { backupOfGroups, progressInState } from "./groups-backup.ts";
import type { GroupsPartition, GroupsSettings } from "./groups-partition.ts";
import { KafkaGroupRouter } from "./kafka-group-router.ts";
import { CoordinatedSession } from "./member-session.ts";
import { commitAll } from "./offset-commits.ts";
import { allOffsets, offsetsIn, offsetsWithPending, partitionsFromFirst } from "./offset-reads.ts";
import { whenStable } from "./stable-offsets.ts";

/**
 * The consumer groups that this broker coordinates. Each group belongs to one partition of an
 * internal topic (the groups' topic), whose leader is the group's coordinator.
 */
export class GroupCoordinators implements GroupCoordinator {
  /** Serves the group requests of Kafka's clients. */
  readonly kafkaGroups: KafkaGroupRouter;
  readonly #host: CoordinatorHost<GroupsSettings, GroupsPartition>;
  readonly #descriptions: RequestCoalescer<undefined, GroupDetails>;

  constructor(host: CoordinatorHost<GroupsSettings, GroupsPartition>) {
    this.#host = host;
    this.#descriptions = new RequestCoalescer(host.context.timers, async (groupId, waiting) => {
      const details = await this.#describe(groupId);
      return { results: waiting.map(() => details), memberCount: details.members.length };
    });
    this.kafkaGroups = new KafkaGroupRouter({
      find: (groupId) => host.find(groupId),
      call: (groupId, replica, answer) => host.call(groupId, replica, answer),
      random: host.context.random,
    });
  }

  /** Groups that this broker coordinates, as last applied. */
  *ledGroups(): Generator<Group, void> {
    for (const { machine } of this.#host.leading().values()) yield* machine.state.groups.values();
  }

  /** The state of each partition that leads here, for its backup. */
  ledOffsets() {
    const ready = [...this.#host.leading()].filter(([, { machine }]) => machine.isLeaderReady);
    const sourceOf = ({ machine }: GroupsPartition) => ({
      term: machine.role.term,
      get state(): GroupsState {
        return machine.state;
      },
      confirm: () => machine.read(),
      contentOf: backupOfGroups,
    });
    return new Map(ready.map(([partition, replica]) => [partition, sourceOf(replica)]));
  }

  /** The groups of a partition, for a backup of progress. Undefined unless it leads here. */
  progressIn(partition: number) {
    const replica = this.#host.leading().get(partition);
    if (replica?.machine.isLeaderReady !== true) return undefined;
    return progressInState(replica.machine.state).map((group) => {
      const transactions = replica.transactionalGroups.describe(group.groupId);
      return transactions === undefined ? group : { ...group, transactions };
    });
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
    await this.#host.ask(groupId, (replica) => commitAll(replica, commit));
  }

  async fetchOffsets(
    groupId: string,
    partitions: readonly NamedPartitions[] | "all",
    onPending: PendingRule = "ignore",
  ): Promise<readonly GroupOffset[]> {
    const id = groupId as GroupId;
    const { replica, state } = await this.#read(id);
    const { view, timers } = this.#host.context;
    const group = state.groups.get(id);
    if (onPending === "ignore" || group === undefined || group.pending.length === 0) {
      return offsetsIn(group, partitions, view.image);
    }
    const found = offsetsWithPending(group, partitions, view.image);
    if (onPending === "mark") return found.map(({ offset }) => offset);
    const keys = found.flatMap(({ pendingKey }) => pendingKey ?? []);
    const stable = await whenStable({ machine: replica.machine, timers }, id, keys);
    return offsetsIn(stable.groups.get(id), partitions, view.image);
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

  /** The groups in these partitions that keep states of a topic. Rejects unless all lead here. */
  async groupsWithStates(query: StatesQuery): Promise<readonly string[]> {
    const keepsStates = (group: Group): boolean =>
      [group, ...group.pending]
        .flatMap(offsetFields)
        .some(({ metadata }) => hasStatesOf(metadata, query));
    const leading = this.#host.leading();
    const lists = query.partitions.map(async (partition) => {
      const replica = leading.get(partition);
      if (replica === undefined) {
        throw new CodedError("NOT_COORDINATOR", `partition ${partition} has another coordinator`);
      }
      const { groups } = await this.#host.call({ partition }, replica, replica.machine.read());
      return [...groups.values()].filter(keepsStates).map(({ groupId }) => groupId);
    });
    return (await Promise.all(lists)).flat();
  }

  /** Concurrent calls get the same object, which is made after the last of them has arrived. */
  describeGroup(groupId: string): Promise<GroupDetails> {
    return this.#descriptions.add(groupId as GroupId, undefined);
  }

  async #describe(groupId: string): Promise<GroupDetails> {
    const id = groupId as GroupId;
    const { replica, state } = await this.#read(id);
    const group = state.groups.get(id);
    const { image } = this.#host.context.view;
    const offsets = allOffsets(group, image).filter(({ offset }) => offset >= 0);
    const fromFirst = partitionsFromFirst(group, new Set(offsets.map(({ topic }) => topic)), image);
    const live = replica.classic.find(id);
    const classic = classicDetails({ groupId, stored: group, live });
    if (classic !== undefined && live !== undefined && classic.members.length > 0) {
      const leftMs = (memberId: string): number => replica.classic.leftMs(id, memberId as MemberId);
      return { ...classicAsGroup(classic, live.generation, leftMs), offsets, fromFirst };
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
      fromFirst,
    };
  }

  async deleteGroup(groupId: string, expected: readonly GroupOffset[] = []): Promise<void> {
    const id = groupId as GroupId;
    await this.#host.ask(id, (replica) => {
      // Members that wait for their first generation are not stored.
      const waiting = replica.classic.find(id)?.memberCount ?? 0;
      if (waiting > 0) {
        const message = `group ${groupId} has ${waiting} members; stop them first`;
        throw new CodedError("GROUP_NOT_EMPTY", message);
      }
      return replica.machine.submit({ type: "delete-group", groupId: id, expected });
    });
  }

  /** A group's replica, and its state as a quorum confirms it. */
  #read(id: GroupId): Promise<{ readonly replica: GroupsPartition; readonly state: GroupsState }> {
    return this.#host.ask(id, async (replica) => ({
      replica,
      state: await replica.machine.read(),
    }));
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
