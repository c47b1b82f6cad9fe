import { api } from "../api.ts";
import { array, int16, int32, int8, string } from "../schema/kinds.ts";
import { aclEntry, patternType } from "./acl-fields.ts";

/** Adds ACLs. The results are in the order of the request. */
export const createAclsApi = api({
  name: "CreateAcls",
  key: 30,
  versions: [1, 3],
  flexibleSince: 2,
  request: {
    creations: array({
      resourceType: int8,
      resourceName: string,
      resourcePatternType: patternType,
      ...aclEntry,
    }),
  },
  response: {
    throttleTimeMs: int32.default(0),
    results: array({ errorCode: int16, errorMessage: string.nullable() }),
  },
});
