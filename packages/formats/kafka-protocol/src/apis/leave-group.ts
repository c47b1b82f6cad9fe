import { api } from "../api.ts";
import { array, int16, int32, string } from "../schema/kinds.ts";

/** Takes one member out of a classic group, from version 3 on any number. */
export const leaveGroupApi = api({
  name: "LeaveGroup",
  key: 13,
  versions: [0, 5],
  flexibleSince: 4,
  request: {
    groupId: string,
    memberId: string.until(2).default(""),
    members: array({
      memberId: string,
      groupInstanceId: string.nullable().default(null),
      reason: string.since(5).nullable().default(null),
    })
      .since(3)
      .default([]),
  },
  response: {
    throttleTimeMs: int32.since(1).default(0),
    errorCode: int16,
    members: array({ memberId: string, groupInstanceId: string.nullable(), errorCode: int16 })
      .since(3)
      .default([]),
  },
});
