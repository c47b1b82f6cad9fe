import type { AssignorName, Group } from "../group.ts";

/**
 * The assignor that most of the present members ask for, and uniform when none asks. A tie keeps
 * the group's. A member that was stored without a preference counts for the group's.
 */
export function preferredAssignor(group: Group): AssignorName {
  if (group.members.size === 0) return group.assignor;
  const votes = { uniform: 0, range: 0, any: 0 };
  for (const { preference = group.assignor } of group.members.values()) votes[preference] += 1;
  if (votes.range === 0) return "uniform";
  if (votes.range === votes.uniform) return group.assignor;
  return votes.range > votes.uniform ? "range" : "uniform";
}
