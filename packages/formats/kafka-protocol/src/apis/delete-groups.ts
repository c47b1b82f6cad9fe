import { api } from "../api.ts";
import { array, arrayOf, int16, int32, string } from "../schema/kinds.ts";

/** Deletes groups without members, with their offsets. */
export const deleteGroupsApi = api({
  name: "DeleteGroups",
  key: 42,
  versions: [0, 2],
  flexibleSince: 2,
  request: { groupsNames: arrayOf(string) },
  response: {
    throttleTimeMs: int32.default(0),
    results: array({ groupId: string, errorCode: int16 }),
  },
});
