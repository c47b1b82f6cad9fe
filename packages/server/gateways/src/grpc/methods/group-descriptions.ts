import { type DescribeGroupResponse, type Input, sharedResponse } from "@stratalog/protocol";
import type { GroupDetails, NamedPartitions } from "@stratalog/services";

/** A brief description has this many members of each kind, because one may be the caller. */
const EXAMPLE_COUNT = 2;

/** Makes the responses of DescribeGroup. Calls that share a description also share its encoding. */
export function groupDescriptions(
  coordinatorId: number,
): (group: GroupDetails, isBrief: boolean) => Input<DescribeGroupResponse> {
  const whole = new WeakMap<GroupDetails, Input<DescribeGroupResponse>>();
  const brief = new WeakMap<GroupDetails, Input<DescribeGroupResponse>>();
  return (group, isBrief) => {
    const known = isBrief ? brief : whole;
    return known.getOrInsertComputed(group, () =>
      sharedResponse({ ...(isBrief ? briefOf(group) : group), coordinatorId }),
    );
  };
}

function briefOf(group: GroupDetails): GroupDetails {
  const owners = group.members.filter(({ owned }) => owned.length > 0);
  const gone = owners.filter(({ clientAddress }) => clientAddress === "");
  const busy = owners.filter(({ owned, target }) => countOf(owned) > countOf(target));
  const examples = new Set([gone, busy, owners].flatMap((kind) => kind.slice(0, EXAMPLE_COUNT)));
  const members = owners.filter((member) => examples.has(member));
  return { ...group, members, offsets: [], fromFirst: [] };
}

function countOf(topics: readonly NamedPartitions[]): number {
  return topics.reduce((sum, { partitions }) => sum + partitions.length, 0);
}
