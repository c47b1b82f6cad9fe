import { api } from "../api.ts";
import { array, int16, int32, int8, string } from "../schema/kinds.ts";
import { aclEntry, aclFilter, patternType } from "./acl-fields.ts";

/** Removes the ACLs that match filters, and lists them. */
export const deleteAclsApi = api({
  name: "DeleteAcls",
  key: 31,
  versions: [1, 3],
  flexibleSince: 2,
  request: { filters: array(aclFilter) },
  response: {
    throttleTimeMs: int32.default(0),
    filterResults: array({
      errorCode: int16,
      errorMessage: string.nullable(),
      matchingAcls: array({
        errorCode: int16,
        errorMessage: string.nullable(),
        resourceType: int8,
        resourceName: string,
        patternType,
        ...aclEntry,
      }),
    }),
  },
});
