import type { Clock, GroupNumber } from "@stratalog/base";
import type { RoleName, SnapshotMessage, Want } from "raft-ts";
import type { WireMessage } from "../core/wire-message.ts";
import type { FrameCodec } from "../ports/frame.ts";
import type { GroupWrite, LogView } from "../ports/log-storage.ts";
import type { AddGroupOptions } from "../ports/raft-group.ts";
import type { GroupFailure } from "./group-failure.ts";
import type { HostLimits, HostTiming } from "./host-options.ts";
import type { ProposalBudgets } from "./leadership.ts";
import type { DiskBudget } from "./disk-budget.ts";

/** What a group needs from its host. */
export interface GroupHost<Group> {
  /** The group has work, which the host does at the end of this turn of the event loop. */
  markDirty(group: Group): void;
  /** Like `markDirty`, for work that needs no other replica: the group does not wake up. */
  resume(group: Group): void;
  send(to: number, message: WireMessage): void;
  sendSnapshot(group: GroupNumber, message: SnapshotMessage): void;
  /** Whether a recent snapshot of the group was too large to send: another one would be too. */
  wasTooLarge(group: GroupNumber): boolean;
  /** Reads from disk the range of the log that the group's Raft core wants. */
  fetch(group: Group, want: Want): void;
  onRole(from: RoleName, to: RoleName): void;
  /** This replica refused a candidate, whose log is shorter or whose term is old. */
  onCandidateRefused(group: Group): void;
  /** Hands a write that no message depends on to the storage. */
  store(group: Group, write: GroupWrite): void;
  /** After a membership change, the leader that this replica follows is no longer a voter. */
  onLeaderDemoted(group: Group): void;
  /** Whether the replica's host cannot be reached. */
  isAbsent(replica: number): boolean;
  /** This replica hibernates under its leader. */
  follow(group: Group): void;
  /** The replica stopped for good; the other groups continue. */
  onFailed(group: Group, failure: GroupFailure): void;
}

/** What a host gives a group that it adds. */
export interface HostedGroupOptions<Group> extends AddGroupOptions, HostTiming {
  readonly host: GroupHost<Group>;
  readonly view: LogView;
  readonly codec: FrameCodec;
  readonly limits: HostLimits;
  readonly budgets: ProposalBudgets;
  readonly diskBudget: DiskBudget;
  readonly clock: Clock;
  readonly random: (bound: number) => number;
}
