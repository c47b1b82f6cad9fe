import { type BrokerId, type GroupNumber, shape } from "@stratalog/base";
import { groupShape } from "@stratalog/metadata";
import { type Calls, declareCall, jsonBody } from "@stratalog/raft-host";
import type { PreferredElections } from "@stratalog/services";

const groupsShape = shape.object({ groups: shape.list(groupShape) });

/** Names the groups to hand over; the answer names those that the broker has given up. */
const GIVE_BACK = declareCall({
  method: "leaders.give-back",
  callers: "members",
  request: jsonBody(groupsShape),
  answer: jsonBody(groupsShape),
});

/**
 * Serves the elections that an operator asked of another broker, and returns the way to ask. Only
 * a group's leader can hand it over.
 */
export function openElections(options: {
  readonly self: BrokerId;
  readonly calls: Calls;
  /** Hands over groups that this broker leads, and resolves with those that it has given up. */
  readonly giveBack: (groups: readonly GroupNumber[]) => Promise<readonly GroupNumber[]>;
}): PreferredElections {
  const { self, calls, giveBack } = options;
  GIVE_BACK.serve(calls, async ({ groups }) => ({ groups: await giveBack(groups) }));
  return {
    async giveBack(leader, groups, { timeoutMs }) {
      if (leader === self) return await giveBack(groups);
      return (await GIVE_BACK.ask(calls, leader, { groups }, { timeoutMs })).groups;
    },
  };
}
