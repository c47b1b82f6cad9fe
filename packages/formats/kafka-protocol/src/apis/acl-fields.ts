import { int8, string } from "../schema/kinds.ts";

const LITERAL = 3;

/** How the name in an ACL is matched: literally, or as a prefix. */
export const patternType = int8.default(LITERAL);

/** Whom an ACL allows or denies what. */
export const aclEntry = { principal: string, host: string, operation: int8, permissionType: int8 };

/** Selects ACLs. Null matches everything. */
export const aclFilter = {
  resourceTypeFilter: int8,
  resourceNameFilter: string.nullable(),
  patternTypeFilter: patternType,
  principalFilter: string.nullable(),
  hostFilter: string.nullable(),
  operation: int8,
  permissionType: int8,
};
