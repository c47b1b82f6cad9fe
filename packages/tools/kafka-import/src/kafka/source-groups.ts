import { describeGroupsApi, listGroupsApi, offsetFetchApi } from "@stratalog/kafka-protocol";
import { matchesAny } from "../core/selection.ts";
import type { SourceGroup, SourceView } from "../core/source-info.ts";
import { checkErrorCode } from "./kafka-failure.ts";
import type { SourceCluster } from "./source-cluster.ts";
import { leaderless } from "./source-topics.ts";

/** The groups that concern an import. */
export interface SourceGroups {
  /** The groups that have offsets in the chosen topics, sorted by name. */
  readonly groups: readonly SourceGroup[];
  /** Share groups of any topic. They have no committed offsets. */
  readonly shareGroupIds: readonly string[];
}

const WITHOUT_MEMBERS = new Set(["Empty", "Dead"]);
/** The last version that asks about one group. */
const ONE_GROUP = { min: 2, max: 7 };

/**
 * Asks each broker about the groups that it coordinates. FindCoordinator is never sent: it would
 * make Kafka create its topic of offsets.
 */
export async function sourceGroups(
  source: SourceCluster,
  view: SourceView,
  wanted: {
    readonly topics: ReadonlySet<string>;
    readonly excluded: readonly string[] | undefined;
  },
): Promise<SourceGroups> {
  // If a partition of the offsets topic has no leader, no broker would list its groups.
  const orphan = [...view.topics.values()]
    .filter(({ name }) => name === "__consumer_offsets" || name === "__groups")
    .flatMap(({ partitions }) => partitions)
    .find(({ leaderId }) => !view.brokerIds.includes(leaderId));
  if (orphan !== undefined) throw leaderless(orphan);
  const groups = new Map<string, SourceGroup>();
  const shareGroupIds: string[] = [];
  const asking = view.brokerIds.map(async (brokerId) => {
    const listed = await source.call(brokerId, listGroupsApi, {});
    checkErrorCode(listed.errorCode, "to list its groups");
    for (const { groupId, groupState, protocolType } of listed.groups) {
      if (matchesAny(wanted.excluded, groupId)) continue;
      if (protocolType === "share") {
        shareGroupIds.push(groupId);
        continue;
      }
      const all = await offsetsOf(source, brokerId, groupId);
      const offsets = all.filter(({ topic, offset }) => offset >= 0 && wanted.topics.has(topic));
      if (offsets.length === 0) continue;
      // ListGroups includes the state only from Kafka 2.6 on.
      const state = groupState === "" ? await stateOf(source, brokerId, groupId) : groupState;
      groups.set(groupId, { groupId, hasMembers: !WITHOUT_MEMBERS.has(state), offsets });
    }
  });
  await Promise.all(asking);
  return {
    groups: [...groups.values()].toSorted((a, b) => (a.groupId < b.groupId ? -1 : 1)),
    shareGroupIds: shareGroupIds.toSorted(),
  };
}

/** Omits the leader epochs, because in the target they would make a client rewind or wait. */
async function offsetsOf(
  source: SourceCluster,
  brokerId: number,
  groupId: string,
): Promise<SourceGroup["offsets"]> {
  const what = `to report the offsets of group ${groupId}`;
  const request = { groupId, topics: null, requireStable: true };
  const answer = await source.call(brokerId, offsetFetchApi, request, ONE_GROUP);
  checkErrorCode(answer.errorCode, what);
  return answer.topics.flatMap(({ name: topic, partitions }) =>
    partitions.map(({ partitionIndex: partition, committedOffset, metadata, errorCode }) => {
      checkErrorCode(errorCode, what);
      return { topic, partition, offset: committedOffset, metadata: metadata ?? "" };
    }),
  );
}

async function stateOf(source: SourceCluster, brokerId: number, groupId: string): Promise<string> {
  const [group] = (await source.call(brokerId, describeGroupsApi, { groups: [groupId] })).groups;
  checkErrorCode(group?.errorCode ?? -1, `to describe group ${groupId}`);
  return group?.groupState ?? "";
}
