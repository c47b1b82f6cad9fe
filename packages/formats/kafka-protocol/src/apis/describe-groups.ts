import { api } from "../api.ts";
import { array, arrayOf, boolean, bytes, int16, int32, string } from "../schema/kinds.ts";
import { NO_OPERATIONS } from "./authorized-operations.ts";

const member = {
  memberId: string,
  groupInstanceId: string.since(4).nullable().default(null),
  clientId: string,
  clientHost: string,
  memberMetadata: bytes,
  memberAssignment: bytes,
};

/** State and members of classic groups. */
export const describeGroupsApi = api({
  name: "DescribeGroups",
  key: 15,
  versions: [0, 5],
  flexibleSince: 5,
  request: {
    groups: arrayOf(string),
    includeAuthorizedOperations: boolean.since(3).default(false),
  },
  response: {
    throttleTimeMs: int32.since(1).default(0),
    groups: array({
      errorCode: int16,
      groupId: string,
      groupState: string,
      protocolType: string,
      /** Name of the assignor in use. */
      protocolData: string,
      members: array(member),
      authorizedOperations: int32.since(3).default(NO_OPERATIONS),
    }),
  },
});
