import type { GroupId } from "@stratalog/base";
import { coordinatorPartition, GROUPS_TOPIC } from "@stratalog/groups";
import type { CoordinatorKind } from "../host/coordinator-kind.ts";
import { forgetSnapshot } from "../host/stored-coordinator.ts";
import { GroupsPartition, type GroupsSettings } from "./groups-partition.ts";
import { groupsRecovery } from "./groups-recovery.ts";

/** Consumer groups and their offsets, as a row of the table of coordinators. */
export const GROUPS_KIND: CoordinatorKind<GroupsSettings, GroupsPartition> = {
  topic: GROUPS_TOPIC,
  noun: { one: "group", many: "groups" },
  partitionCount: ({ groups }) => groups.partitionCount,
  partitionOf: (groupId, count) => coordinatorPartition(groupId as GroupId, count),
  open: (opening) => GroupsPartition.open(opening),
  forget: forgetSnapshot,
  recover: groupsRecovery,
};
