import { api } from "../api.ts";
import {
  array,
  arrayOf,
  boolean,
  int16,
  int32,
  int8,
  string,
  struct,
  uuid,
} from "../schema/kinds.ts";
import { NO_OPERATIONS } from "./authorized-operations.ts";

const assignment = struct({
  topicPartitions: array({ topicId: uuid, topicName: string, partitions: arrayOf(int32) }),
});

const member = {
  memberId: string,
  instanceId: string.nullable().default(null),
  rackId: string.nullable().default(null),
  memberEpoch: int32,
  clientId: string,
  clientHost: string,
  subscribedTopicNames: arrayOf(string),
  subscribedTopicRegex: string.nullable().default(null),
  assignment,
  targetAssignment: assignment,
  /** 0: classic, 1: assigned on the server, -1: unknown. */
  memberType: int8.since(1).default(-1),
};

/** State and members of groups that are assigned on the server. */
export const consumerGroupDescribeApi = api({
  name: "ConsumerGroupDescribe",
  key: 69,
  versions: [0, 1],
  flexibleSince: 0,
  request: { groupIds: arrayOf(string), includeAuthorizedOperations: boolean },
  response: {
    throttleTimeMs: int32.default(0),
    groups: array({
      errorCode: int16,
      errorMessage: string.nullable().default(null),
      groupId: string,
      groupState: string,
      groupEpoch: int32,
      assignmentEpoch: int32,
      assignorName: string,
      members: array(member),
      authorizedOperations: int32.default(NO_OPERATIONS),
    }),
  },
});
