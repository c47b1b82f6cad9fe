import type { Operation } from "@stratalog/access";
import { type BrokerId, CodedError } from "@stratalog/base";
import { isGroupId } from "@stratalog/groups";
import type { Access } from "../access/access.ts";
import type { Principal } from "../access/principal.ts";
import type { Call } from "../call.ts";
import { checkFormed } from "../cluster/metadata-wait.ts";
import type { ClusterMetadata } from "../ports/cluster.ts";
import type {
  CoordinatorMessage,
  GroupCoordinator,
  GroupDetails,
  GroupListing,
  MemberSession,
  CommitRequest,
  NamedPartitions,
} from "../ports/group-coordinator.ts";
import type { GroupOffset } from "../ports/group-offset.ts";
import { existingTopic } from "../topics/partition-finder.ts";
import { GuardedSession } from "./guarded-session.ts";

/** Throws INVALID_GROUP_ID for an invalid name. */
export function checkGroupId(groupId: string): void {
  if (isGroupId(groupId)) return;
  const shown = JSON.stringify(groupId.slice(0, 60));
  throw new CodedError(
    "INVALID_GROUP_ID",
    `${shown} is not a valid group name: use 1 to 249 characters, and no control characters`,
  );
}

/** Consumer groups: member sessions, offsets and descriptions. Rejects with CodedErrors. */
export class GroupService {
  readonly #access: Access;
  readonly #metadata: ClusterMetadata;
  readonly #coordinator: GroupCoordinator;

  constructor(options: {
    readonly access: Access;
    readonly metadata: ClusterMetadata;
    readonly coordinator: GroupCoordinator;
  }) {
    this.#access = options.access;
    this.#metadata = options.metadata;
    this.#coordinator = options.coordinator;
  }

  /** Opens a member's session. Access is checked at the join message, which names the group. */
  openSession(principal: Principal, send: (message: CoordinatorMessage) => void): MemberSession {
    const session = new GuardedSession({
      access: this.#access,
      coordinator: this.#coordinator,
      principal,
      send,
    });
    return {
      handle: (message) => {
        if (message.type === "join") checkGroupId(message.groupId);
        session.handle(message);
      },
      close: () => session.close(),
    };
  }

  /** The broker that coordinates the group. */
  findCoordinator(groupId: string, call: Call): Promise<BrokerId> {
    checkFormed(this.#metadata);
    this.#check(groupId, "findCoordinator", call.principal);
    return this.#coordinator.findCoordinator(groupId, { timeoutMs: call.timeoutMs });
  }

  async commitOffsets(
    commit: CommitRequest,
    { principal }: Pick<Call, "principal">,
  ): Promise<void> {
    this.#check(commit.groupId, "commitOffsets", principal);
    for (const topic of new Set(commit.offsets.map((offset) => offset.topic))) {
      this.#access.demand(principal, "fetch", topic);
    }
    this.#demandVisible(commit.expected, principal);
    await this.#coordinator.commitOffsets(commit);
  }

  /** Waits for open transactions: a new owner must not start from an offset that is changing. */
  async fetchOffsets(
    groupId: string,
    partitions: readonly NamedPartitions[] | "all",
    { principal }: Pick<Call, "principal">,
  ): Promise<readonly GroupOffset[]> {
    this.#check(groupId, "fetchOffsets", principal);
    for (const { topic } of partitions === "all" ? [] : partitions) {
      this.#access.demand(principal, "describeTopic", topic);
    }
    const stored = await this.#coordinator.fetchOffsets(groupId, partitions, "wait");
    // Kafka's clients can store any negative number. Here each of them means "no offset".
    const offsets =
      partitions === "all"
        ? stored.filter(({ offset }) => offset >= 0)
        : stored.map((one) => ({ ...one, offset: Math.max(one.offset, -1) }));
    return offsets.filter(({ topic }) => this.#access.allows(principal, "describeTopic", topic));
  }

  /** Groups that this broker coordinates, sorted by name. */
  async list({ principal }: Pick<Call, "principal">): Promise<readonly GroupListing[]> {
    const groups = await this.#coordinator.listGroups();
    return groups.filter(({ groupId }) => {
      return this.#access.allows(principal, "describeGroup", groupId);
    });
  }

  async describe(groupId: string, { principal }: Pick<Call, "principal">): Promise<GroupDetails> {
    this.#check(groupId, "describeGroup", principal);
    const group = await this.#coordinator.describeGroup(groupId);
    const isVisible = (topic: string): boolean =>
      this.#access.allows(principal, "describeTopic", topic);
    const hidden = namesIn(group).filter((name) => !isVisible(name));
    if (hidden.length === 0) return group;
    // The topics that a prefix or pattern matches have names of their own in the description.
    const hasHiddenTopics = hidden.some((name) => !name.endsWith("*"));
    return { ...withTopics(group, isVisible), hasHiddenTopics };
  }

  async delete(
    groupId: string,
    { principal }: Pick<Call, "principal">,
    expected?: readonly GroupOffset[],
  ): Promise<void> {
    this.#check(groupId, "deleteGroup", principal);
    this.#demandVisible(expected, principal);
    await this.#coordinator.deleteGroup(groupId, expected);
  }

  /** Deletes offsets of one topic, all or none, and returns them. No `partitions` means all. */
  async deleteOffsets(
    request: NamedPartitions & { readonly groupId: string; readonly validateOnly: boolean },
    { principal }: Pick<Call, "principal">,
  ): Promise<readonly GroupOffset[]> {
    const { groupId, topic, validateOnly } = request;
    this.#check(groupId, "deleteOffsets", principal);
    this.#access.demand(principal, "fetch", topic);
    const partitions = this.#existingPartitions(request);
    const wanted = [{ topic, partitions }];
    const stored = await this.#coordinator.fetchOffsets(groupId, wanted, "ignore");
    const { kafkaGroups } = this.#coordinator;
    const outcomes = await kafkaGroups.deleteOffsets(groupId, wanted, { validateOnly });
    if (outcomes.some(({ refusal }) => refusal === "GROUP_SUBSCRIBED_TO_TOPIC")) {
      throw new CodedError(
        "GROUP_NOT_EMPTY",
        `group ${groupId} still reads ${topic}: stop the members that subscribe to it, and wait ` +
          "until transactions with its offsets have ended",
      );
    }
    return stored.filter(({ offset }) => offset >= 0);
  }

  #existingPartitions({ topic, partitions }: NamedPartitions): readonly number[] {
    const count = existingTopic(this.#metadata, topic).partitions.length;
    const missing = partitions.find((partition) => partition >= count);
    if (missing !== undefined) {
      const message = `topic ${topic} has no partition ${missing}`;
      throw new CodedError("UNKNOWN_TOPIC_OR_PARTITION", message, { details: { topic } });
    }
    if (partitions.length > 0) return [...new Set(partitions)].sort((a, b) => a - b);
    return Array.from({ length: count }, (_, partition) => partition);
  }

  /** The refusal of an expected offset names the committed one. */
  #demandVisible(expected: readonly GroupOffset[] | undefined, principal: Principal): void {
    for (const topic of new Set(expected?.map((offset) => offset.topic))) {
      this.#access.demand(principal, "describeTopic", topic);
    }
  }

  #check(groupId: string, operation: Operation, principal: Principal): void {
    checkGroupId(groupId);
    this.#access.demand(principal, operation, groupId);
  }
}

const namesByGroup = new WeakMap<GroupDetails, readonly string[]>();

/** All names that `withTopics` asks about. Many callers may share one description. */
function namesIn(group: GroupDetails): readonly string[] {
  return namesByGroup.getOrInsertComputed(group, () => {
    const names = new Set<string>();
    withTopics(group, (name) => names.add(name).has(name));
    return [...names];
  });
}

/** A group without the topics, prefixes and patterns that the caller may not see. */
function withTopics(group: GroupDetails, isVisible: (topic: string) => boolean): GroupDetails {
  const hasVisibleTopic = ({ topic }: { readonly topic: string }): boolean => isVisible(topic);
  return {
    ...group,
    offsets: group.offsets.filter(hasVisibleTopic),
    ...(group.fromFirst && { fromFirst: group.fromFirst.filter(hasVisibleTopic) }),
    members: group.members.map((member) => ({
      ...member,
      topics: member.topics.filter(isVisible),
      topicPrefixes: member.topicPrefixes.filter((prefix) => isVisible(`${prefix}*`)),
      topicPattern: member.topicPattern !== "" && isVisible("*") ? member.topicPattern : "",
      owned: member.owned.filter(hasVisibleTopic),
      target: member.target.filter(hasVisibleTopic),
    })),
  };
}
