import { CodedError, type GroupPlace, lagWithin, nextOffsetAt, present } from "@stratalog/base";
import { deadLetterTopicOf, type TopicPartition } from "@stratalog/client";
import {
  groupPlaces,
  type ResetRule,
  redriveGroupOf,
  resetTarget,
} from "@stratalog/client/internal";
import type { DescribeGroupResponse, GroupMember, GroupSummary } from "@stratalog/protocol";
import { browserClock } from "../browser/browser-time.ts";
import { partitionLabel } from "../core/cluster-overview.ts";
import { plural, totalOf } from "../core/count-text.ts";
import { extendTrend, type Trend } from "../core/trend.ts";
import { answered, CALLS_PER_REQUEST, callApi } from "./api.ts";
import { askCoordinators } from "./coordinators.ts";
import { type PlaceWithLeader, lookUpBounds, lookUpOffsets, placesOf } from "./offsets.ts";

/** The contract's limit. */
const EXPECTED_OFFSETS_MAX = 10_000;
const TRENDS_MAX = 1_000;

/** A partition of a topic that a group reads. */
export interface PartitionLag extends PlaceWithLeader {
  readonly owner: GroupMember | undefined;
  readonly committed: number | undefined;
  /** Where the group goes on; undefined if its next consumer decides. */
  readonly place: GroupPlace | undefined;
  readonly end: number | undefined;
  readonly lag: number | undefined;
  /** Records that were deleted before the group had read them. */
  readonly missed: number | undefined;
}

export interface GroupProgress {
  readonly group: DescribeGroupResponse;
  readonly topics: readonly string[];
  readonly partitions: readonly PartitionLag[];
  /** Sum over the partitions whose lag is known. */
  readonly lag: number;
  /** Whether the sum lacks a hidden topic, or a partition with records or without a leader. */
  readonly isPartial: boolean;
  readonly trend: Trend;
}

/** The lag of each group since this tab first showed it. */
const trends = new Map<string, Trend>();

/** All groups but those that hold the progress of a redrive. */
export async function listAllGroups(): Promise<{
  groups: readonly GroupSummary[];
  gap: string | undefined;
}> {
  const { shares, gap } = await askCoordinators("__groups", (to) => callApi("listGroups", {}, to));
  const groups = shares
    .flatMap((list) => list.groups)
    .filter(({ groupId }) => !groupId.endsWith(redriveGroupOf(deadLetterTopicOf(""))))
    .sort((a, b) => (a.groupId < b.groupId ? -1 : 1));
  return { groups, gap };
}

/** Leaves out the groups that are not described. One request at a time bounds the brokers' load. */
export async function progressOfListed(
  listed: readonly GroupSummary[],
): Promise<readonly GroupProgress[]> {
  const groups: DescribeGroupResponse[] = [];
  for (let at = 0; at < listed.length; at += CALLS_PER_REQUEST) {
    const calls = listed
      .slice(at, at + CALLS_PER_REQUEST)
      .map(({ groupId, coordinatorId: broker }) =>
        callApi("describeGroup", { groupId }, { broker }),
      );
    groups.push(...(await answered(calls)));
  }
  return await progressOfGroups(groups);
}

export async function progressOfGroups(
  groups: readonly DescribeGroupResponse[],
): Promise<readonly GroupProgress[]> {
  const places = await placesOf(groups.flatMap(topicsOf));
  const [startOf, endOf] = await lookUpBounds(places);
  if (trends.size > TRENDS_MAX) trends.clear();
  return groups.map((group) => {
    const topics = topicsOf(group);
    const offsets = new Map(group.offsets.map((each) => [partitionLabel(each), each.offset]));
    const placeIn = groupPlaces(group);
    const partitions = places
      .filter(({ topic }) => topics.includes(topic))
      .map((each) => {
        const [committed, place] = [offsets.get(partitionLabel(each)), placeIn(each)];
        const [start, end] = [startOf(each), endOf(each)];
        const { lag, missed } =
          place === undefined || start === undefined || end === undefined
            ? {}
            : lagWithin(place, { start, end });
        return { ...each, committed, place, end, lag, missed, owner: ownerOf(group, each) };
      });
    const lag = totalOf(partitions, (each) => each.lag);
    const isPartial =
      group.hasHiddenTopics || partitions.some((each) => each.lag === undefined && each.end !== 0);
    const trend = extendTrend(trends.get(group.groupId), browserClock.wallMs(), lag);
    trends.set(group.groupId, trend);
    return { group, topics, partitions, lag, isPartial, trend };
  });
}

/** Rejects with GROUP_NOT_FOUND once the group is deleted. */
export async function loadGroup(groupId: string): Promise<GroupProgress> {
  const [progress] = await progressOfGroups([await callApi("describeGroup", { groupId })]);
  return present(progress, "each group has its progress");
}

/** The condition under which a coordinator changes a group: that it still has these offsets. */
export function expectedOffsetsOf(partitions: readonly PartitionLag[]) {
  return partitions
    .slice(0, EXPECTED_OFFSETS_MAX)
    .map(({ topic, partition, committed = -1 }) => ({ topic, partition, offset: committed }));
}

function topicsOf({ offsets, members }: DescribeGroupResponse): readonly string[] {
  const used = [...offsets, ...members.flatMap(({ owned }) => owned)];
  return [...new Set(used.map(({ topic }) => topic))].sort();
}

function ownerOf(
  { members }: DescribeGroupResponse,
  { topic, partition }: TopicPartition,
): GroupMember | undefined {
  return members.find(({ owned }) =>
    owned.some((each) => each.topic === topic && each.partitions.includes(partition)),
  );
}

/** The new offset of one partition. */
export interface PlannedOffset extends TopicPartition {
  /** Where the group would have gone on; undefined if its next consumer would have decided. */
  readonly from: number | undefined;
  readonly offset: number;
  readonly lag: number;
}

/** What a reset would store, by the rule of the SDK. A shift leaves out what has no place. */
export async function planGroupReset(
  partitions: readonly PartitionLag[],
  rule: ResetRule,
): Promise<readonly PlannedOffset[]> {
  const isByTime = typeof rule === "object" && "timestampMs" in rule;
  const [startOf, endOf] = await lookUpBounds(partitions);
  const timeOf = isByTime ? await lookUpOffsets(partitions, rule) : endOf;
  return partitions.flatMap((each) => {
    const [earliest, latest, atTime] = [startOf(each), endOf(each), timeOf(each)];
    if (earliest === undefined || latest === undefined || atTime === undefined) {
      throw new CodedError("LEADER_NOT_AVAILABLE", `${partitionLabel(each)} has no leader`);
    }
    const { topic, partition, place } = each;
    const offset = resetTarget({ ...each, earliest, latest, atTime }, rule);
    const from = place === undefined ? place : nextOffsetAt(place, earliest);
    return offset === undefined ? [] : [{ topic, partition, from, offset, lag: latest - offset }];
  });
}

/** Members would overwrite offsets that are stored from outside; the coordinator refuses too. */
export function membersInTheWay({
  groupId,
  members,
}: DescribeGroupResponse): CodedError | undefined {
  if (members.length === 0) return undefined;
  const names = members.slice(0, 5).map(({ clientId, memberId }) => clientId || memberId);
  const message = `group ${groupId} has ${plural(members.length, "member")} (${names.join(", ")}); stop them first`;
  return new CodedError("GROUP_NOT_EMPTY", message);
}
