import { api } from "../api.ts";
import { array, bytes, int16, int32, string } from "../schema/kinds.ts";

/** Hands over the leader's assignments of a generation, and answers each member with its own. */
export const syncGroupApi = api({
  name: "SyncGroup",
  key: 14,
  versions: [0, 5],
  flexibleSince: 4,
  request: {
    groupId: string,
    generationId: int32,
    memberId: string,
    groupInstanceId: string.since(3).nullable().default(null),
    protocolType: string.since(5).nullable().default(null),
    protocolName: string.since(5).nullable().default(null),
    /** Empty from all members but the leader. */
    assignments: array({ memberId: string, assignment: bytes }),
  },
  response: {
    throttleTimeMs: int32.since(1).default(0),
    errorCode: int16,
    protocolType: string.since(5).nullable().default(null),
    protocolName: string.since(5).nullable().default(null),
    assignment: bytes,
  },
});
