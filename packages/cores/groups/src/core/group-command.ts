import { type Done, unreachable } from "@stratalog/base";
import type { GroupContext, GroupResult } from "./commands/command-result.ts";
import { type CommitOffsets, handleCommitOffsets } from "./commands/commit-offsets.ts";
import { type DeleteGroup, handleDeleteGroup } from "./commands/delete-group.ts";
import {
  type DeleteOffsets,
  handleDeleteOffsets,
  type OffsetsDeleted,
} from "./commands/delete-offsets.ts";
import { type EndTransaction, handleEndTransaction } from "./commands/end-transaction.ts";
import {
  type ExpireGroups,
  type GroupsExpired,
  handleExpireGroups,
} from "./commands/expire-groups.ts";
import type { Joined } from "./commands/join.ts";
import {
  handleMemberBatch,
  handleMemberCommand,
  type MemberBatch,
  type MemberCommand,
  type MemberOutcomes,
} from "./commands/member-batch.ts";
import type { Polled } from "./commands/poll.ts";
import { handleStoreClassic, type StoreClassic } from "./commands/store-classic.ts";
import {
  handleTopicsChanged,
  type TopicsChanged,
  type TopicsFollowed,
} from "./commands/topics-changed.ts";
import type { GroupsState } from "./group.ts";

/** All commands of a coordinator. Timeouts and topic changes are commands too. */
export type GroupCommand =
  | MemberCommand
  | ({ readonly type: "member-batch" } & MemberBatch)
  | ({ readonly type: "commit-offsets" } & CommitOffsets)
  | ({ readonly type: "end-transaction" } & EndTransaction)
  | ({ readonly type: "delete-offsets" } & DeleteOffsets)
  | ({ readonly type: "store-classic" } & StoreClassic)
  | ({ readonly type: "delete-group" } & DeleteGroup)
  | ({ readonly type: "topics-changed" } & TopicsChanged)
  | ({ readonly type: "expire-groups" } & ExpireGroups);

/** The response to each command. */
export interface GroupResponses {
  readonly join: Joined;
  readonly report: Done;
  readonly poll: Polled;
  readonly leave: Done;
  readonly "expire-member": Done;
  readonly "member-batch": MemberOutcomes;
  readonly "commit-offsets": Done;
  readonly "end-transaction": Done;
  readonly "delete-offsets": OffsetsDeleted;
  readonly "store-classic": Done;
  readonly "delete-group": Done;
  readonly "topics-changed": TopicsFollowed;
  readonly "expire-groups": GroupsExpired;
}

/** The response to any command. */
export type GroupResponse = GroupResponses[GroupCommand["type"]];

/** Returns the records that a command adds to this state, or a refusal. Changes nothing. */
export function handleGroupCommand(
  state: GroupsState,
  command: GroupCommand,
  context: GroupContext,
): GroupResult<GroupResponse> {
  switch (command.type) {
    case "join":
    case "report":
    case "poll":
    case "leave":
    case "expire-member":
      return handleMemberCommand(state, command, context);
    case "member-batch":
      return handleMemberBatch(state, command, context);
    case "commit-offsets":
      return handleCommitOffsets(state, command, context);
    case "end-transaction":
      return handleEndTransaction(state, command);
    case "delete-offsets":
      return handleDeleteOffsets(state, command, context);
    case "store-classic":
      return handleStoreClassic(state, command, context);
    case "delete-group":
      return handleDeleteGroup(state, command, context);
    case "topics-changed":
      return handleTopicsChanged(state, command, context);
    case "expire-groups":
      return handleExpireGroups(state, command, context);
    default:
      return unreachable(command, "group command");
  }
}
