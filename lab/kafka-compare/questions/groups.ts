import {
  consumerGroupDescribeApi,
  consumerGroupHeartbeatApi,
  deleteGroupsApi,
  describeGroupsApi,
  findCoordinatorApi,
  heartbeatApi,
  joinGroupApi,
  leaveGroupApi,
  offsetCommitApi,
  offsetDeleteApi,
  offsetFetchApi,
  type RequestTo,
  syncGroupApi,
} from "@stratalog/kafka-protocol";
import { ask, type Question } from "../question.ts";
import { TOPICS } from "../side.ts";

const GROUP = "compare-group";
const UNKNOWN = "compare-nothing";
/** A first join makes its group in Apache Kafka. */
const JOINED = "compare-joined";
const NOBODY = "nobody-1";

function commitOf(
  rest: Partial<RequestTo<typeof offsetCommitApi>> = {},
  partition: {
    readonly name?: string;
    readonly index?: number;
    readonly metadata?: string;
    readonly offset?: number;
  } = {},
) {
  const { name = TOPICS.filled, index = 0, metadata = "note", offset = 2 } = partition;
  const place = { partitionIndex: index, committedOffset: offset, committedMetadata: metadata };
  return () => ({
    groupId: GROUP,
    memberId: "",
    topics: [{ name, partitions: [place] }],
    ...rest,
  });
}

function fetchOf(
  groupId: string,
  topics: readonly { name: string; partitionIndexes: number[] }[] | null,
) {
  return (): RequestTo<typeof offsetFetchApi> => ({
    groupId,
    topics,
    groups: [{ groupId, topics }],
  });
}

function joinOf(rest: Partial<RequestTo<typeof joinGroupApi>>) {
  return () => ({
    groupId: JOINED,
    sessionTimeoutMs: 10_000,
    rebalanceTimeoutMs: 10_000,
    memberId: "",
    protocolType: "consumer",
    protocols: [{ name: "range", metadata: Buffer.from("any") }],
    ...rest,
  });
}

/** Requests about consumer groups, without members that stay. */
export const groupQuestions: readonly Question[] = [
  ask(findCoordinatorApi, "a group", () => ({ key: GROUP, coordinatorKeys: [GROUP] })),
  ask(offsetCommitApi, "from outside", commitOf()),
  ask(offsetCommitApi, "from outside with an id", commitOf({ memberId: NOBODY })),
  ask(offsetCommitApi, "from outside with a static name", commitOf({ groupInstanceId: "one" })),
  ask(
    offsetCommitApi,
    "from outside to a new group",
    commitOf({ groupId: "compare-outside", memberId: NOBODY }),
  ),
  ...[-1, -2].flatMap((offset) => [
    ask(offsetCommitApi, `offset ${offset}`, commitOf({ groupId: "compare-below" }, { offset })),
    ask(
      offsetFetchApi,
      `offset ${offset}`,
      fetchOf("compare-below", [{ name: TOPICS.filled, partitionIndexes: [0] }]),
    ),
  ]),
  ask(offsetCommitApi, "an unknown topic", commitOf({}, { name: UNKNOWN })),
  ask(offsetCommitApi, "long metadata", commitOf({}, { metadata: "m".repeat(5_000) })),
  ask(
    offsetCommitApi,
    "an unknown member",
    commitOf({ memberId: NOBODY, generationIdOrMemberEpoch: 3 }),
  ),
  ask(offsetCommitApi, "an empty group name", commitOf({ groupId: "" })),
  ask(
    offsetFetchApi,
    "a partition",
    fetchOf(GROUP, [{ name: TOPICS.filled, partitionIndexes: [0, 1, 9] }]),
  ),
  ask(offsetFetchApi, "all partitions", fetchOf(GROUP, null), [2, 9]),
  ask(
    offsetFetchApi,
    "an unknown group",
    fetchOf(UNKNOWN, [{ name: TOPICS.filled, partitionIndexes: [0] }]),
  ),
  ask(offsetFetchApi, "all of an unknown group", fetchOf(UNKNOWN, null), [2, 9]),
  ask(joinGroupApi, "an unknown member", joinOf({ memberId: NOBODY })),
  ask(joinGroupApi, "a first join", joinOf({}), [4, 9]),
  ask(joinGroupApi, "a short session", joinOf({ sessionTimeoutMs: 1 })),
  ask(joinGroupApi, "an empty group name", joinOf({ groupId: "" })),
  ask(joinGroupApi, "no protocols", joinOf({ protocols: [] })),
  ask(syncGroupApi, "an unknown member", () => ({
    groupId: GROUP,
    generationId: 1,
    memberId: NOBODY,
    protocolType: "consumer",
    protocolName: "range",
    assignments: [],
  })),
  ask(heartbeatApi, "an unknown member", () => ({
    groupId: GROUP,
    generationId: 1,
    memberId: NOBODY,
  })),
  ask(heartbeatApi, "an unknown group", () => ({
    groupId: UNKNOWN,
    generationId: 1,
    memberId: NOBODY,
  })),
  ask(leaveGroupApi, "an unknown member", () => ({
    groupId: GROUP,
    memberId: NOBODY,
    members: [{ memberId: NOBODY }],
  })),
  ask(describeGroupsApi, "an empty group", () => ({ groups: [GROUP] })),
  ask(describeGroupsApi, "the operations", () => ({
    groups: [GROUP],
    includeAuthorizedOperations: true,
  })),
  ask(describeGroupsApi, "an unknown group", () => ({ groups: [UNKNOWN] })),
  ask(consumerGroupDescribeApi, "a group without members", () => ({
    groupIds: [GROUP],
    includeAuthorizedOperations: false,
  })),
  ask(consumerGroupDescribeApi, "an unknown group", () => ({
    groupIds: [UNKNOWN],
    includeAuthorizedOperations: false,
  })),
  ask(consumerGroupHeartbeatApi, "an unknown member", () => ({
    groupId: GROUP,
    memberId: NOBODY,
    memberEpoch: 4,
  })),
  ask(offsetDeleteApi, "a partition without an offset", () => ({
    groupId: GROUP,
    topics: [{ name: TOPICS.filled, partitions: [{ partitionIndex: 1 }] }],
  })),
  ask(offsetDeleteApi, "an unknown group", () => ({
    groupId: UNKNOWN,
    topics: [{ name: TOPICS.filled, partitions: [{ partitionIndex: 1 }] }],
  })),
  ask(deleteGroupsApi, "an unknown group", () => ({ groupsNames: [UNKNOWN] })),
];
