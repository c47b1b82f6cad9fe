import type { Operation } from "@stratalog/access";
import type {
  ClassicCommitter,
  MemberIdentity,
  NamedPartitions,
  SyncClassic,
} from "@stratalog/groups";
import type { Access } from "../access/access.ts";
import type { Call } from "../call.ts";
import type { GroupCoordinator } from "../ports/group-coordinator.ts";
import type { GroupOffset } from "../ports/group-offset.ts";
import type {
  ClassicDetails,
  CommitEach,
  JoinAnswer,
  JoinClassicGroup,
  MemberPoll,
  OffsetOutcome,
  OffsetQuery,
  OffsetsRead,
  PlainAnswer,
  PollAnswer,
  KafkaGroups,
  SyncAnswer,
} from "../ports/kafka-groups.ts";
import { checkGroupId } from "./group-service.ts";
import { KafkaMembers, subscribedBy } from "./kafka-members.ts";
import { visibleConsumers } from "./visible-consumers.ts";

type Caller = Pick<Call, "principal">;

/**
 * Consumer groups for Kafka's clients, which poll: they send one request per step instead of
 * keeping a stream open. Checks access and passes each call to the coordinator. A member's own
 * mistake, such as an old generation, is returned in the answer; other failures reject with
 * CodedErrors.
 */
export class KafkaGroupService {
  readonly #access: Access;
  readonly #coordinator: GroupCoordinator;
  readonly #members: KafkaMembers;

  constructor(options: { readonly access: Access; readonly coordinator: GroupCoordinator }) {
    this.#access = options.access;
    this.#coordinator = options.coordinator;
    this.#members = new KafkaMembers(options.access, options.coordinator);
  }

  /** JoinGroup. Waits for the next generation; the call's signal ends the wait. */
  async join(groupId: string, request: JoinClassicGroup, call: Call): Promise<JoinAnswer> {
    const answer = await this.#whileAllowed(groupId, call, (kafkaGroups, signal) =>
      kafkaGroups.join(groupId, request, signal),
    );
    if (answer.ok) this.#note(groupId, answer, call, "classic");
    return answer;
  }

  /** SyncGroup. Waits for the leader's assignment; the call's signal ends the wait. */
  async sync(groupId: string, request: SyncClassic, call: Call): Promise<SyncAnswer> {
    return await this.#whileAllowed(groupId, call, (kafkaGroups, signal) =>
      kafkaGroups.sync(groupId, request, signal),
    );
  }

  async heartbeat(groupId: string, member: ClassicCommitter, call: Caller): Promise<PlainAnswer> {
    const answer = await this.#for(groupId, "joinGroup", call).heartbeat(groupId, member);
    if (answer.ok) this.#note(groupId, member, call, "classic");
    return answer;
  }

  async leave(
    groupId: string,
    members: readonly MemberIdentity[],
    call: Caller,
  ): Promise<readonly PlainAnswer[]> {
    return await this.#for(groupId, "joinGroup", call).leave(groupId, members);
  }

  /**
   * The heartbeat of a member to which the coordinator assigns partitions. Each one needs the right
   * to read all that the subscription can reach, so no hidden topic is ever assigned.
   */
  async poll(poll: MemberPoll, call: Caller): Promise<PollAnswer> {
    const kafkaGroups = this.#for(poll.groupId, "joinGroup", call);
    if (poll.step !== "leave" && poll.step !== "pause") {
      for (const topic of subscribedBy(poll, kafkaGroups))
        this.#access.demand(call.principal, "fetch", topic);
    }
    const answer = await kafkaGroups.poll(poll);
    if (answer.ok) this.#note(poll.groupId, answer, call, "consumer");
    return answer;
  }

  /** Commits offsets; each one succeeds or is refused independently. */
  async commitEach(commit: CommitEach, call: Caller): Promise<readonly OffsetOutcome[]> {
    const kafkaGroups = this.#for(commit.groupId, "commitOffsets", call);
    const { allowed: offsets, denied } = this.#byRight(commit.offsets, "fetch", call);
    const refused = denied.map(({ topic, partition }) => deniedOutcome(topic, partition));
    if (offsets.length === 0 && refused.length > 0) return refused;
    return [...(await kafkaGroups.commitEach({ ...commit, offsets })), ...refused];
  }

  /** Since when this broker coordinates a group that the caller may commit to. */
  leadingSinceMs(groupId: string, call: Caller): number {
    return this.#for(groupId, "commitOffsets", call).leadingSinceMs(groupId);
  }

  async fetchOffsets(query: OffsetQuery, call: Caller): Promise<OffsetsRead> {
    const { groupId, partitions, member } = query;
    const kafkaGroups = this.#for(groupId, "fetchOffsets", call);
    const named =
      partitions === "all" ? undefined : this.#byRight(partitions, "describeTopic", call);
    const onPending = query.requireStable === true ? "mark" : "ignore";
    const offsets = await this.#coordinator.fetchOffsets(
      groupId,
      named?.allowed ?? "all",
      onPending,
    );
    // Only after that read is a new coordinator sure to know the member.
    const code = member && kafkaGroups.refuseReader(groupId, member);
    if (code !== undefined) return { ok: false, code };
    return {
      ok: true,
      offsets: offsets.filter(({ topic }) => this.#sees(topic, call)).map(withheldIfPending),
      deniedTopics: new Set(named?.denied.map(({ topic }) => topic)),
    };
  }

  async deleteOffsets(
    groupId: string,
    partitions: readonly NamedPartitions[],
    call: Caller,
  ): Promise<readonly OffsetOutcome[]> {
    const kafkaGroups = this.#for(groupId, "deleteOffsets", call);
    const { allowed, denied } = this.#byRight(partitions, "fetch", call);
    const refused = denied.flatMap(({ topic, partitions: numbers }) =>
      numbers.map((partition) => deniedOutcome(topic, partition)),
    );
    return [...(await kafkaGroups.deleteOffsets(groupId, allowed)), ...refused];
  }

  /**
   * Describes a "classic" group, whose members assign the partitions themselves. Undefined: there
   * is no such group, or the coordinator assigns its partitions.
   */
  async describeClassic(groupId: string, call: Caller): Promise<ClassicDetails | undefined> {
    const group = await this.#for(groupId, "describeGroup", call).describeClassic(groupId);
    const hasConsumers = group?.protocolType === "consumer" && group.members.length > 0;
    if (!hasConsumers || this.#sees("*", call)) return group;
    const decoded = await this.#coordinator.describeGroup(groupId);
    return visibleConsumers(group, decoded, (topic) => this.#sees(topic, call));
  }

  /**
   * Runs a request that waits for other members, and refuses it when the caller loses the group.
   */
  async #whileAllowed<Answer>(
    groupId: string,
    call: Call,
    wait: (kafkaGroups: KafkaGroups, signal: AbortSignal) => Promise<Answer>,
  ): Promise<Answer> {
    const kafkaGroups = this.#for(groupId, "joinGroup", call);
    const waiting = new AbortController();
    const abort = (): void => waiting.abort();
    const hasLostRight = (): boolean => !this.#access.allows(call.principal, "joinGroup", groupId);
    const stopListening = this.#access.onChange(() => {
      if (hasLostRight()) abort();
    });
    call.signal.addEventListener("abort", abort);
    if (call.signal.aborted) abort();
    try {
      return await wait(kafkaGroups, waiting.signal);
    } finally {
      stopListening();
      call.signal.removeEventListener("abort", abort);
      // The denial replaces whatever the aborted wait has returned or thrown.
      if (hasLostRight()) this.#access.deny(call.principal, "joinGroup", groupId);
    }
  }

  /** Divides the items of a request by the caller's right on their topics. */
  #byRight<Item extends { readonly topic: string }>(
    items: readonly Item[],
    operation: Operation,
    { principal }: Caller,
  ): { readonly allowed: readonly Item[]; readonly denied: readonly Item[] } {
    const deniedTopics = new Set<string>();
    for (const topic of new Set(items.map((item) => item.topic))) {
      const refusal = this.#access.refusal(principal, operation, topic);
      if (refusal?.retriable) throw refusal;
      if (refusal !== undefined) deniedTopics.add(topic);
    }
    return {
      allowed: items.filter(({ topic }) => !deniedTopics.has(topic)),
      denied: items.filter(({ topic }) => deniedTopics.has(topic)),
    };
  }

  #note(
    groupId: string,
    { memberId }: { readonly memberId: string },
    { principal }: Caller,
    protocol: "classic" | "consumer",
  ): void {
    this.#members.note({ groupId, memberId, principal, isClassic: protocol === "classic" });
  }

  #sees(topic: string, { principal }: Caller): boolean {
    return this.#access.allows(principal, "describeTopic", topic);
  }

  /** Checks the group's name and the caller's right, then returns the coordinator's interface. */
  #for(groupId: string, operation: Operation, { principal }: Caller): KafkaGroups {
    checkGroupId(groupId);
    this.#access.demand(principal, operation, groupId);
    return this.#coordinator.kafkaGroups;
  }
}

function withheldIfPending(one: GroupOffset): GroupOffset {
  const { topic, partition, isPending = false } = one;
  return isPending ? { topic, partition, offset: -1, metadata: "", isPending } : one;
}

function deniedOutcome(topic: string, partition: number): OffsetOutcome {
  return { topic, partition, refusal: "TOPIC_ACCESS_DENIED" };
}
