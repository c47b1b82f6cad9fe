import { api } from "../api.ts";
import { int16, int32, string } from "../schema/kinds.ts";

/** Keeps a member in a classic group; the error code tells it to join again. */
export const heartbeatApi = api({
  name: "Heartbeat",
  key: 12,
  versions: [0, 4],
  flexibleSince: 4,
  request: {
    groupId: string,
    generationId: int32,
    memberId: string,
    groupInstanceId: string.since(3).nullable().default(null),
  },
  response: { throttleTimeMs: int32.since(1).default(0), errorCode: int16 },
});
