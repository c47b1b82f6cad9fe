import { type Done, unreachable } from "@stratalog/base";
import type { GroupContext, GroupResult } from "./commands/command-result.ts";
import { type CommitOffsets, handleCommitOffsets } from "./commands/commit-offsets.ts";
import { type DeleteGroup, handleDeleteGroup } from "./commands/delete-group.ts";
import {
  type DeleteOffsets,
  handleDeleteOffsets,
  type OffsetsDeleted,
} from "./commands/delete-offsets.ts";
import {
  type EndTransaction,
  handleEndTransaction,
  type TransactionEnded,
} from "./commands/end-transaction.ts";
import {
  type ExpireGroups,
  type GroupsExpired,
  handleExpireGroups,
} from "./commands/expire-groups.ts";
import { handleJoin, type Join, type Joined } from "./commands/join.ts";
import {
  type ExpireMember,
  handleExpireMember,
  handleLeave,
  type Leave,
} from "./commands/leave.ts";
import { handlePoll, type Poll, type Polled } from "./commands/poll.ts";
import { handleReport, type Report } from "./commands/report.ts";
import { handleStoreClassic, type StoreClassic } from "./commands/store-classic.ts";
import {
  handleTopicsChanged,
  type TopicsChanged,
  type TopicsFollowed,
} from "./commands/topics-changed.ts";
import type { GroupsState } from "./group.ts";

/** All commands of a coordinator. Timeouts and topic changes are commands too. */
export type GroupCommand =
  | ({ readonly type: "join" } & Join)
  | ({ readonly type: "report" } & Report)
  | ({ readonly type: "poll" } & Poll)
  | ({ readonly type: "leave" } & Leave)
  | ({ readonly type: "expire-member" } & ExpireMember)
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
  readonly "commit-offsets": Done;
  readonly "end-transaction": TransactionEnded;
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
      return handleJoin(state, command, context);
    case "report":
      return handleReport(state, command, context);
    case "poll":
      return handlePoll(state, command, context);
    case "leave":
      return handleLeave(state, command, context);
    case "expire-member":
      return handleExpireMember(state, command, context);
    case "commit-offsets":
      return handleCommitOffsets(state, command, context);
    case "end-transaction":
      return handleEndTransaction(state, command);
    case "delete-offsets":
      return handleDeleteOffsets(state, command, context);
    case "store-classic":
      return handleStoreClassic(state, command, context);
    case "delete-group":
      return handleDeleteGroup(state, command);
    case "topics-changed":
      return handleTopicsChanged(state, command, context);
    case "expire-groups":
      return handleExpireGroups(state, command, context);
    default:
      return unreachable(command, "group command");
  }
}
