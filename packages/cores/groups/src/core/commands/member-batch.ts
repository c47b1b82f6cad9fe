import {
  accept,
  type Done,
  type GroupId,
  type MemberId,
  present,
  type Refusal,
} from "@stratalog/base";
import { Draft } from "../draft.ts";
import type { GroupsState } from "../group.ts";
import { rebalance, reconcile } from "../rebalance.ts";
import type { GroupContext, GroupResult } from "./command-result.ts";
import { beginJoin, type Join, type Joined } from "./join.ts";
import { beginExpiry, beginLeave, type ExpireMember, type Leave } from "./leave.ts";
import type { MemberOutcome, CommandStep } from "./command-step.ts";
import { beginPoll, type Poll, type Polled } from "./poll.ts";
import { beginReport, type Report } from "./report.ts";

/** A command that may move partitions between the members of a group. */
export type MemberCommand =
  | ({ readonly type: "join" } & Join)
  | ({ readonly type: "report" } & Report)
  | ({ readonly type: "poll" } & Poll)
  | ({ readonly type: "leave" } & Leave)
  | ({ readonly type: "expire-member" } & ExpireMember);

export type MemberResponse = Joined | Polled | Done;

/** Commands of one group that share one rebalance. `batchLength` says which may. */
export interface MemberBatch {
  readonly groupId: GroupId;
  readonly commands: readonly MemberCommand[];
}

/** The outcome of each command of a batch, in order. */
export type MemberOutcomes = readonly MemberOutcome<MemberResponse>[];

/** A batch is one log entry and blocks the coordinator, so it ends at either of these limits. */
const BATCH_COMMANDS_MAX = 250;
const BATCH_NAMES_MAX = 2_500;

/**
 * How many of the first commands form a batch. A join or a poll takes its whole effect only at the
 * end of the batch, so its member's next command must wait for another one.
 */
export function batchLength(commands: readonly MemberCommand[]): number {
  const unanswered = new Set<MemberId>();
  let nameCount = 0;
  for (const [index, command] of commands.entries()) {
    const isFull = index >= BATCH_COMMANDS_MAX || nameCount >= BATCH_NAMES_MAX;
    if (isFull || unanswered.has(command.memberId)) return index;
    if (command.type !== "join" && command.type !== "poll") continue;
    unanswered.add(command.memberId);
    const wanted = command.type === "join" ? command : command.subscription;
    nameCount += (wanted?.topics.length ?? 0) + (wanted?.prefixes?.length ?? 0);
  }
  return commands.length;
}

/** Carries out each command that is not refused, and then adapts the group once. */
export function handleMemberBatch(
  state: GroupsState,
  { groupId, commands }: MemberBatch,
  context: GroupContext,
): GroupResult<MemberOutcomes> {
  const draft = new Draft(state);
  const begun = commands.map((command) => begin(draft, command, context));
  const steps = begun.filter((step) => "needs" in step);
  const askers = new Set<MemberId>();
  const fromFirst: Join[] = [];
  for (const [index, command] of commands.entries()) {
    const { type, memberId } = command;
    const step = present(begun[index], "the step of a command");
    if (type === "join" && "needs" in step && command.newTopicsFromFirst) fromFirst.push(command);
    const asks = type === "join" || type === "poll" || type === "report";
    if (asks && "needs" in step && step.needs !== "nothing") askers.add(memberId);
  }
  const audience = { ...context, askers };
  if (steps.some(({ needs }) => needs === "rebalance")) {
    const before = state.groups.get(groupId);
    rebalance(draft, groupId, { ...audience, reason: "members", before, fromFirst });
    if (draft.group(groupId).members.size === 0) {
      draft.add({ type: "group-emptied", groupId, atMs: context.nowMs });
    }
  } else if (askers.size > 0) reconcile(draft, groupId, audience);
  const released = steps.map((step) => step.releaseMore?.());
  if (released.includes(true)) reconcile(draft, groupId, audience);
  const outcomes = begun.map((step) => ("needs" in step ? step.outcome() : step));
  return accept(draft.records, outcomes);
}

/** Handles a command as a batch of its own. */
export function handleMemberCommand(
  state: GroupsState,
  command: MemberCommand,
  context: GroupContext,
): GroupResult<MemberResponse> {
  const batch = { groupId: command.groupId, commands: [command] };
  const result = handleMemberBatch(state, batch, context);
  if (!result.ok) return result;
  const outcome = present(result.response[0], "the outcome of a command");
  return outcome.ok ? accept(result.records, outcome.response) : outcome;
}

/** A refused command adds nothing to the draft. */
function begin(
  draft: Draft,
  command: MemberCommand,
  context: GroupContext,
): CommandStep<MemberResponse> | Refusal {
  const { nowMs } = context;
  switch (command.type) {
    case "join":
      return beginJoin(draft, command, nowMs);
    case "report":
      return beginReport(draft, command, context);
    case "poll":
      return beginPoll(draft, command, nowMs);
    case "leave":
      return beginLeave(draft, command);
    case "expire-member":
      return beginExpiry(draft, command);
  }
}
