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
  PolledGroups,
  SyncAnswer,
} from "../ports/polled-groups.ts";
import { checkGroupId } from "./group-service.ts";

type Caller = Pick<Call, "principal">;

/**
 * Consumer groups for Kafka's clients, which poll: they send one request per step instead of
 * keeping a stream open. Checks access and passes each call to the coordinator. A member's own
 * mistake, such as an old generation, is returned in the answer; other failures reject with
 * CodedErrors. Created by `createServices`.
 */
export class PolledGroupService {
  readonly #access: Access;
  readonly #coordinator: GroupCoordinator;

  constructor(options: { readonly access: Access; readonly coordinator: GroupCoordinator }) {
    this.#access = options.access;
    this.#coordinator = options.coordinator;
  }

  /** JoinGroup. Waits for the next generation; the call's signal ends the wait. */
  async join(groupId: string, request: JoinClassicGroup, call: Call): Promise<JoinAnswer> {
    return await this.#for(groupId, "joinGroup", call).join(groupId, request, call.signal);
  }

  /** SyncGroup. Waits for the leader's assignment; the call's signal ends the wait. */
  async sync(groupId: string, request: SyncClassic, call: Call): Promise<SyncAnswer> {
    return await this.#for(groupId, "joinGroup", call).sync(groupId, request, call.signal);
  }

  async heartbeat(groupId: string, member: ClassicCommitter, call: Caller): Promise<PlainAnswer> {
    return await this.#for(groupId, "joinGroup", call).heartbeat(groupId, member);
  }

  async leave(
    groupId: string,
    members: readonly MemberIdentity[],
    call: Caller,
  ): Promise<readonly PlainAnswer[]> {
    return await this.#for(groupId, "joinGroup", call).leave(groupId, members);
  }

  /** The heartbeat of a member to which the coordinator assigns partitions. */
  async poll(poll: MemberPoll, call: Caller): Promise<PollAnswer> {
    return await this.#for(poll.groupId, "joinGroup", call).poll(poll);
  }

  /** Commits offsets; each one succeeds or is refused independently. */
  async commitEach(commit: CommitEach, call: Caller): Promise<readonly OffsetOutcome[]> {
    return await this.#for(commit.groupId, "commitOffsets", call).commitEach(commit);
  }

  async fetchOffsets(query: OffsetQuery, call: Caller): Promise<OffsetsRead> {
    const { groupId, partitions, member } = query;
    const polled = this.#for(groupId, "fetchOffsets", call);
    const code = member && polled.refuseReader(groupId, member);
    if (code !== undefined) return { ok: false, code };
    return { ok: true, offsets: await this.#coordinator.fetchOffsets(groupId, partitions) };
  }

  async deleteOffsets(
    groupId: string,
    partitions: readonly NamedPartitions[],
    call: Caller,
  ): Promise<readonly OffsetOutcome[]> {
    return await this.#for(groupId, "deleteOffsets", call).deleteOffsets(groupId, partitions);
  }

  /**
   * Describes a "classic" group, whose members assign the partitions themselves. Undefined: there
   * is no such group, or the coordinator assigns its partitions.
   */
  async describeClassic(groupId: string, call: Caller): Promise<ClassicDetails | undefined> {
    return await this.#for(groupId, "describeGroup", call).describeClassic(groupId);
  }

  /** Checks the group's name and the caller's right, then returns the coordinator's interface. */
  #for(groupId: string, operation: Operation, { principal }: Caller): PolledGroups {
    checkGroupId(groupId);
    this.#access.demand(principal, operation, groupId);
    return this.#coordinator.polled;
  }
}
