export * from "./core/classic/classic-generation.ts";
export {
  ClassicGroup,
  type ClassicCommitter,
  type SessionRange,
} from "./core/classic/classic-group.ts";
export type { ClassicPhase } from "./core/classic/barrier.ts";
export * from "./core/classic/classic-requests.ts";
export type { GroupContext } from "./core/commands/command-result.ts";
export type { OffsetsDeleted } from "./core/commands/delete-offsets.ts";
export type { GroupsExpired } from "./core/commands/expire-groups.ts";
export { isGroupId } from "./core/commands/find-member.ts";
export { refuseClassicGroup } from "./core/commands/join.ts";
export {
  batchLength,
  type MemberCommand,
  type MemberOutcomes,
  type MemberResponse,
} from "./core/commands/member-batch.ts";
export { isIdlePoll, type Poll, type Polled } from "./core/commands/poll.ts";
export type { TopicsFollowed } from "./core/commands/topics-changed.ts";
export { coordinatorPartition, GROUPS_TOPIC } from "./core/coordinator-partition.ts";
export * from "./core/describe.ts";
export * from "./core/group.ts";
export { type GroupCommand, type GroupResponse, handleGroupCommand } from "./core/group-command.ts";
export * from "./core/limits.ts";
export * from "./core/partition-key.ts";
export { pendingKeys, pendingWriter } from "./core/pending-offsets.ts";
export { type GroupRecord, groupRecordShape, type OffsetFields } from "./core/records.ts";
export { replayGroups } from "./core/replay.ts";
export { groupsFormat, offsetFields, pendingRecordsOf } from "./core/snapshot.ts";
export type { TopicsView } from "./core/topics-view.ts";
