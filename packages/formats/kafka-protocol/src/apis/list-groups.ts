import { api } from "../api.ts";
import { array, arrayOf, int16, int32, string } from "../schema/kinds.ts";

/** The groups that this broker manages. */
export const listGroupsApi = api({
  name: "ListGroups",
  key: 16,
  versions: [0, 5],
  flexibleSince: 3,
  request: {
    /** An empty filter lets every group through. */
    statesFilter: arrayOf(string).since(4).default([]),
    typesFilter: arrayOf(string).since(5).default([]),
  },
  response: {
    throttleTimeMs: int32.since(1).default(0),
    errorCode: int16,
    groups: array({
      groupId: string,
      protocolType: string,
      groupState: string.since(4),
      groupType: string.since(5),
    }),
  },
});
