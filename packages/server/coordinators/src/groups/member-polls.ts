import { CodedError, type GroupId, type MemberId } from "@stratalog/base";
import {
  type AssignorName,
  type Group,
  isIdlePoll,
  keysOf,
  type Member,
  partitionsByTopic,
  type Poll,
  type Polled,
  REBALANCE_TIMEOUT_MS,
} from "@stratalog/groups";
import type { ClusterView } from "@stratalog/metadata";
import type { MemberPoll, PollAnswer, PollRefusalCode } from "@stratalog/services";
import { assignorChoice } from "./assignor-choice.ts";
import type { ClassicGroups } from "./classic-groups.ts";
import type { GroupsReplica } from "./groups-machine.ts";
import type { MemberCommands } from "./member-commands.ts";
import { type MemberKey, memberKey } from "./member-key.ts";
import { type PollTiming, pollTimingOf } from "./poll-timing.ts";
import { checkTopicPattern } from "./topic-pattern.ts";

/** The partition of the groups' topic that members poll. */
interface PolledReplica {
  readonly machine: GroupsReplica;
  readonly commands: MemberCommands;
  readonly classic: Pick<ClassicGroups, "find">;
  /** Renews a member's session. */
  touch(groupId: GroupId, memberId: MemberId): void;
}

/** What the leader remembers of a member that polls. */
interface PollingMember {
  /** The revision of the last assignment that this leader has sent it, if any. */
  readonly sentRevision: number | undefined;
  /** It said that it will return under its static name. */
  readonly isPaused: boolean;
  readonly clientAddress: string;
}

type Refused = Extract<PollAnswer, { readonly ok: false }>;
type Known = { readonly member: Member; readonly group: Group };

/** Kafka's member epochs for a member that leaves for good, and for one that will return. */
const LEFT_EPOCH = -1;
const PAUSED_EPOCH = -2;

/**
 * Serves Kafka's ConsumerGroupHeartbeat, whose members poll for their assignment with every
 * heartbeat. Native members have theirs pushed on a gRPC stream instead. Both kinds use the same
 * commands and may share a group.
 */
export class MemberPolls {
  readonly #replica: PolledReplica;
  readonly #view: ClusterView;
  readonly #defaultTiming: PollTiming;
  readonly #members = new Map<MemberKey, PollingMember>();

  constructor(
    replica: PolledReplica,
    options: { readonly pollTiming: PollTiming; readonly view: ClusterView },
  ) {
    this.#replica = replica;
    this.#view = options.view;
    this.#defaultTiming = options.pollTiming;
  }

  /** Address of a polling member's client. */
  clientAddress(key: MemberKey): string | undefined {
    return this.#members.get(key)?.clientAddress;
  }

  forget(key: MemberKey): void {
    this.#members.delete(key);
  }

  /** Another replica leads, where the members will ask next. */
  clear(): void {
    this.#members.clear();
  }

  async answer(poll: MemberPoll): Promise<PollAnswer> {
    const groupId = poll.groupId as GroupId;
    const memberId = poll.memberId as MemberId;
    const { assignor = "uniform", topicPattern = "" } = poll;
    if ((this.#replica.classic.find(groupId)?.memberCount ?? 0) > 0) {
      return refused("GROUP_NOT_FOUND", `the members of group ${groupId} use the classic protocol`);
    }
    if (assignor !== "uniform" && assignor !== "range") {
      return refused("UNSUPPORTED_ASSIGNOR", `${assignor} is not uniform or range`);
    }
    if (poll.step === "join" && poll.topics === undefined && poll.topicPattern === undefined) {
      return refused("INVALID_REQUEST", "a member that joins names its topics");
    }
    if (typeof poll.step === "number" && poll.step < 0) {
      return refused("INVALID_REQUEST", `${poll.step} is not a valid member epoch`);
    }
    const problem = topicPattern === "" ? undefined : checkTopicPattern(topicPattern);
    if (problem !== undefined) return refused("INVALID_REGULAR_EXPRESSION", problem);
    try {
      return await this.#answer(poll, groupId, memberId);
    } catch (error) {
      const { code, message } = CodedError.from(error);
      const known = POLL_REFUSALS[code as keyof typeof POLL_REFUSALS];
      if (known === undefined) throw error;
      return refused(known, message);
    }
  }

  async #answer(poll: MemberPoll, groupId: GroupId, memberId: MemberId): Promise<PollAnswer> {
    const { machine, commands } = this.#replica;
    const { step } = poll;
    if (step === "leave") {
      await commands.submit({ type: "leave", groupId, memberId });
      return farewell(memberId, LEFT_EPOCH);
    }
    const sentRevision = this.#members.get(memberKey(groupId, memberId))?.sentRevision;
    // A new leader may not have applied the member's latest records yet.
    if (sentRevision === undefined && step !== "join") await machine.read();
    const known = this.#find(groupId, memberId);
    if (step === "pause") {
      if (known === undefined) return unknownMember(groupId, memberId);
      this.#remember(poll, sentRevision, true);
      return farewell(memberId, PAUSED_EPOCH);
    }
    const refusal = step === "join" ? this.#refuseTakenName(poll, groupId) : undefined;
    if (refusal !== undefined) return refusal;
    if (step !== "join" && known === undefined) return unknownMember(groupId, memberId);
    this.#replica.touch(groupId, memberId);
    const timing = pollTimingOf(this.#view.image, groupId, this.#defaultTiming);
    const { sessionTimeoutMs, heartbeatIntervalMs } = timing;
    const command = commandOf(poll, known?.member, sessionTimeoutMs);
    const isSent = known !== undefined && known.member.revision === sentRevision;
    if (isSent && isIdlePoll(known.group, known.member, command)) {
      this.#remember(poll, sentRevision, false);
      const { memberEpoch } = known.member;
      return { ok: true, memberId, memberEpoch, heartbeatIntervalMs, assigned: undefined };
    }
    // The answer's type follows from the command's.
    const polled = (await commands.submit({ type: "poll", ...command })) as Polled;
    if (this.#find(groupId, memberId) === undefined) return unknownMember(groupId, memberId);
    // The member's next heartbeat comes at the new interval, which the old session may not cover.
    this.#replica.touch(groupId, memberId);
    this.#remember(poll, polled.revision, false);
    const { memberEpoch, revision, assigned, mustSend } = polled;
    const partitions =
      mustSend || revision !== sentRevision ? partitionsByTopic(assigned) : undefined;
    return { ok: true, memberId, memberEpoch, heartbeatIntervalMs, assigned: partitions };
  }

  /**
   * Refuses a join under a static name (`instanceId`) that another member holds without a pause.
   */
  #refuseTakenName({ instanceId, memberId }: MemberPoll, groupId: GroupId): Refused | undefined {
    if (instanceId === undefined) return undefined;
    const group = this.#replica.machine.state.groups.get(groupId);
    for (const member of group?.members.values() ?? []) {
      if (member.instanceId !== instanceId || member.memberId === memberId) continue;
      const holder = this.#members.get(memberKey(groupId, member.memberId));
      if (holder === undefined || holder.isPaused) return undefined;
      const message = `another member of group ${groupId} is still here as ${instanceId}`;
      return refused("UNRELEASED_INSTANCE_ID", message);
    }
    return undefined;
  }

  #find(groupId: GroupId, memberId: MemberId): Known | undefined {
    const group = this.#replica.machine.state.groups.get(groupId);
    const member = group?.members.get(memberId);
    return group === undefined || member === undefined ? undefined : { group, member };
  }

  #remember(poll: MemberPoll, sentRevision: number | undefined, isPaused: boolean): void {
    const key = memberKey(poll.groupId as GroupId, poll.memberId as MemberId);
    this.#members.set(key, { sentRevision, isPaused, clientAddress: poll.clientAddress });
  }
}

/** The refusals of commands that a client's own request causes. */
const POLL_REFUSALS = {
  UNKNOWN_MEMBER: "UNKNOWN_MEMBER",
  FENCED_MEMBER_EPOCH: "FENCED_MEMBER_EPOCH",
  FENCED_INSTANCE_ID: "FENCED_MEMBER_EPOCH",
  INVALID_REQUEST: "INVALID_REQUEST",
  GROUP_NOT_EMPTY: "GROUP_NOT_FOUND",
  THROTTLED: "GROUP_MAX_SIZE_REACHED",
} as const satisfies Partial<Record<CodedError["code"], PollRefusalCode>>;

/** The answer to a heartbeat by which a member leaves or pauses. */
function farewell(memberId: string, memberEpoch: number): PollAnswer {
  return { ok: true, memberId, memberEpoch, heartbeatIntervalMs: 0, assigned: undefined };
}

function refused(code: PollRefusalCode, message: string): Refused {
  return { ok: false, code, message };
}

function unknownMember(groupId: GroupId, memberId: MemberId): Refused {
  return refused("UNKNOWN_MEMBER", `group ${groupId} has no member ${memberId}; join again`);
}

function commandOf(poll: MemberPoll, known: Member | undefined, sessionTimeoutMs: number): Poll {
  const { step, owned } = poll;
  const namesTopics = poll.topics !== undefined || poll.topicPattern !== undefined;
  const isChanging =
    namesTopics ||
    (poll.rack ?? poll.rebalanceTimeoutMs ?? poll.assignor) !== undefined ||
    known?.sessionTimeoutMs !== sessionTimeoutMs;
  // Only a join says that a member asks for no assignor. Later that field is absent when unchanged.
  const choice =
    step === "join" || poll.assignor !== undefined
      ? assignorChoice(assignorOf(poll))
      : {
          assignor: "uniform" as const,
          ...(known?.preference && { preference: known.preference }),
        };
  return {
    groupId: poll.groupId as GroupId,
    memberId: poll.memberId as MemberId,
    // In an ordinary heartbeat `step` is the member's epoch.
    memberEpoch: step === "join" ? 0 : Number(step),
    subscription: isChanging
      ? { ...subscriptionOf(poll, known), ...choice, sessionTimeoutMs }
      : undefined,
    owned: owned && keysOf(owned),
    isFull: namesTopics && owned !== undefined,
  };
}

function assignorOf({ assignor }: MemberPoll): AssignorName | undefined {
  return assignor === "uniform" || assignor === "range" ? assignor : undefined;
}

/**
 * The member's subscription. Fields that a heartbeat omits are unchanged, and come from `known`.
 */
function subscriptionOf(poll: MemberPoll, known: Member | undefined) {
  const instanceId = poll.instanceId ?? known?.instanceId;
  const rack = poll.rack ?? known?.rack;
  const pattern = poll.topicPattern ?? known?.pattern ?? "";
  const { min, default: defaultMs } = REBALANCE_TIMEOUT_MS;
  const wantedMs = poll.rebalanceTimeoutMs ?? known?.rebalanceTimeoutMs ?? defaultMs;
  return {
    ...(instanceId === undefined ? {} : { instanceId }),
    ...(rack === undefined ? {} : { rack }),
    clientId: poll.clientId,
    topics: poll.topics ?? known?.topics ?? [],
    ...(pattern === "" ? {} : { pattern }),
    rebalanceTimeoutMs: Math.max(wantedMs, min),
  };
}
