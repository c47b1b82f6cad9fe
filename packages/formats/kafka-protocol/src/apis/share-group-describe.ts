import { api } from "../api.ts";
import { array, arrayOf, boolean, int16, int32, string, struct, uuid } from "../schema/kinds.ts";
import { NO_OPERATIONS } from "./authorized-operations.ts";

const member = {
  memberId: string,
  rackId: string.nullable().default(null),
  memberEpoch: int32,
  clientId: string,
  clientHost: string,
  subscribedTopicNames: arrayOf(string),
  assignment: struct({
    topicPartitions: array({ topicId: uuid, topicName: string, partitions: arrayOf(int32) }),
  }),
};

/** State and members of share groups. */
export const shareGroupDescribeApi = api({
  name: "ShareGroupDescribe",
  key: 77,
  versions: [1, 1],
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
