import { api } from "../api.ts";
import { array, int16, int32, int8, string } from "../schema/kinds.ts";
import { aclEntry, aclFilter, patternType } from "./acl-fields.ts";

/** The ACLs that match a filter. */
export const describeAclsApi = api({
  name: "DescribeAcls",
  key: 29,
  versions: [1, 3],
  flexibleSince: 2,
  request: aclFilter,
  response: {
    throttleTimeMs: int32.default(0),
    errorCode: int16,
    errorMessage: string.nullable(),
    resources: array({
      resourceType: int8,
      resourceName: string,
      patternType,
      acls: array(aclEntry),
    }),
  },
});
