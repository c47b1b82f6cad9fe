import { api } from "../api.ts";
import { array, boolean, bytes, int16, int32, string } from "../schema/kinds.ts";

const member = {
  memberId: string,
  groupInstanceId: string.since(5).nullable().default(null),
  metadata: bytes,
};

/** Enters a classic group. The answer waits until all members have joined the new generation. */
export const joinGroupApi = api({
  name: "JoinGroup",
  key: 11,
  versions: [0, 9],
  flexibleSince: 6,
  request: {
    groupId: string,
    sessionTimeoutMs: int32,
    rebalanceTimeoutMs: int32.since(1).default(-1),
    /** Empty for a member that has no id yet. */
    memberId: string,
    groupInstanceId: string.since(5).nullable().default(null),
    protocolType: string,
    /** The member's assignors, the preferred one first. */
    protocols: array({ name: string, metadata: bytes }),
    reason: string.since(8).nullable().default(null),
  },
  response: {
    throttleTimeMs: int32.since(2).default(0),
    errorCode: int16,
    generationId: int32.default(-1),
    protocolType: string.since(7).nullable().default(null),
    protocolName: string.nullable(7),
    leader: string,
    skipAssignment: boolean.since(9).default(false),
    memberId: string,
    /** Only the leader learns the members. */
    members: array(member),
  },
});
