import type { Decision, GroupId, MemberId } from "@stratalog/base";
import type { GroupRecord } from "../records.ts";
import type { TopicsView } from "../topics-view.ts";

/** Inputs of a handler besides the state. */
export interface GroupContext {
  /** The leader's wall clock, milliseconds since 1970. */
  readonly nowMs: number;
  readonly topics: TopicsView;
  /** Whether every broker can read an offset's `compactedTo`. Otherwise a commit loses that. */
  readonly storesCompactedTo?: () => boolean;
  /**
   * Whether the member gets every new assignment pushed. Any other member keeps its assignment
   * until it asks, because it must not be made to give up what it never heard of. Default: all.
   */
  readonly canTell?: (groupId: GroupId, memberId: MemberId) => boolean;
  /** Whether the member will leave after its last work, and gets no partitions. Default: none. */
  readonly isClosing?: (groupId: GroupId, memberId: MemberId) => boolean;
}

/** The result of a command: records of groups, or a refusal. */
export type GroupResult<Response> = Decision<GroupRecord, Response>;
