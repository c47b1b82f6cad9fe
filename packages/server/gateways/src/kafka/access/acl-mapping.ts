// Translates between Kafka's ACLs and grants. Rights are coarser than Kafka's operations, so one
// grant can stand for several ACLs.
import {
  checkGrant,
  checkUserName,
  type Grant,
  type Resource,
  RESOURCES,
  type Right,
  RIGHTS_ON,
} from "@stratalog/access";
import { CodedError, present } from "@stratalog/base";
import type { describeAclsApi, RequestOf } from "@stratalog/kafka-protocol";
import { ACL_ALLOW, ACL_ANY, ACL_OPERATION, ACL_PATTERN, ACL_RESOURCE } from "./acl-codes.ts";
import { userNameFromWire, userNameToWire } from "./user-names.ts";

/** One ACL, in the numbers of `acl-codes.ts`. */
export interface Acl {
  readonly resourceType: number;
  readonly resourceName: string;
  readonly patternType: number;
  readonly principal: string;
  readonly host: string;
  readonly operation: number;
  readonly permissionType: number;
}

/** Selects ACLs. Null and `ACL_ANY` match everything. */
export type AclFilter = RequestOf<typeof describeAclsApi>;

const { All, Read, Write, Create, Delete, Alter, AlterConfigs, IdempotentWrite } = ACL_OPERATION;
const DESCRIBING = [ACL_OPERATION.Describe, ACL_OPERATION.DescribeConfigs];
const NAMED_OPERATIONS = Object.entries(ACL_OPERATION);
const CLUSTER_NAME = "kafka-cluster";
const USER_PREFIX = "User:";

/** The operations that each right stands for. */
const OPERATIONS: Readonly<Record<Resource, { readonly [R in Right]?: readonly number[] }>> = {
  topic: {
    describe: DESCRIBING,
    read: [Read],
    write: [Write],
    manage: [Create, Delete, Alter, AlterConfigs],
  },
  group: { describe: [ACL_OPERATION.Describe], read: [Read], manage: [Delete] },
  transaction: { describe: [ACL_OPERATION.Describe], write: [Write] },
  cluster: { describe: DESCRIBING, manage: [All] },
};

/** What to give in place of an operation that no right stands for. */
const ADVICE: Readonly<Record<Resource, string>> = {
  topic:
    "a topic takes Read, Write, Describe, DescribeConfigs or All; Create, Delete, Alter and " +
    "AlterConfigs are one permission here, so give all four together",
  group:
    "a group takes Read, Describe, DescribeConfigs, Delete or All; AlterConfigs is one " +
    "permission with Delete here, so give both together",
  transaction: "a transactional id takes Write, Describe or All",
  cluster:
    "the cluster takes Describe, DescribeConfigs, IdempotentWrite, or All, which makes an " +
    "administrator; to let a user create topics, give All on a prefix of topics",
};

/**
 * The ACLs that grants of one user stand for. A grant that remembers its ACL is listed as that. The
 * others are listed as All where they are every right on their pattern, else as their operations.
 */
export function aclsOf(user: string, grants: readonly Grant[]): readonly Acl[] {
  return [...Map.groupBy(grants, patternKey).values()].flatMap((onPattern) => {
    const operations = onPattern.flatMap((grant) => {
      const given = operationGiven(grant);
      if (given !== undefined && given !== All) return [given];
      return isPartOfAll(grant, onPattern) ? [All] : operationsOf(grant);
    });
    const first = present(onPattern[0], "grant");
    return [...new Set(operations)].map((operation) => aclOn(user, first, operation));
  });
}

/**
 * Each of a user's grants with the ACLs whose removal takes it away. These are more than the listed
 * ones wherever a right would otherwise outlast the removal of an operation that it allows.
 */
export function removalsOf(
  user: string,
  grants: readonly Grant[],
): readonly { readonly user: string; readonly grant: Grant; readonly acls: readonly Acl[] }[] {
  return [...Map.groupBy(grants, patternKey).values()].flatMap((onPattern) =>
    onPattern.map((grant) => {
      const acls = removingOperations(grant, onPattern).map((one) => aclOn(user, grant, one));
      return { user, grant, acls };
    }),
  );
}

function removingOperations(grant: Grant, onPattern: readonly Grant[]): readonly number[] {
  const given = operationGiven(grant);
  if (given === All && isPartOfAll(grant, onPattern)) return [All];
  if (given === undefined || given === All) return [All, ...operationsOf(grant)];
  // AlterConfigs on a group is `manage`, which must not stay when Delete has gone.
  return grant.right === "manage" ? [given, ...operationsOf(grant)] : [given];
}

/** Whether a grant and those that were given in the same way are every right on their pattern. */
function isPartOfAll(grant: Grant, onPattern: readonly Grant[]): boolean {
  const needed = rightsOfAll(grant.resource);
  const alike = onPattern.filter(({ givenAs }) => givenAs === grant.givenAs);
  const isHeld = (right: Right): boolean => alike.some((other) => other.right === right);
  return needed.includes(grant.right) && needed.every(isHeld);
}

function rightsOfAll(resource: Resource): readonly Right[] {
  return RIGHTS_ON[resource].filter((right) => right !== "describe");
}

function operationsOf({ resource, right }: Grant): readonly number[] {
  return OPERATIONS[resource][right] ?? [];
}

function operationGiven({ givenAs }: Grant): number | undefined {
  return NAMED_OPERATIONS.find(([name]) => name === givenAs)?.[1];
}

function patternKey({ resource, pattern }: Grant): string {
  return `${resource} ${pattern}`;
}

function aclOn(user: string, { resource, pattern }: Grant, operation: number): Acl {
  const isPrefix = pattern !== "*" && pattern.endsWith("*");
  const name = isPrefix ? pattern.slice(0, -1) : pattern;
  return {
    resourceType: ACL_RESOURCE[resource],
    resourceName: resource === "cluster" ? CLUSTER_NAME : name,
    patternType: isPrefix ? ACL_PATTERN.prefixed : ACL_PATTERN.literal,
    principal: USER_PREFIX + userNameToWire(user),
    host: "*",
    operation,
    permissionType: ACL_ALLOW,
  };
}

/** The user that a principal names. Throws INVALID_REQUEST. */
export function userOfPrincipal(principal: string): string {
  if (!principal.startsWith(USER_PREFIX)) refuse("a principal is User:NAME");
  const name = userNameFromWire(principal.slice(USER_PREFIX.length));
  const problem =
    name === "*" ? "permissions are given to one user at a time" : checkUserName(name);
  return problem === undefined ? name : refuse(problem);
}

/**
 * The grants for an ACL. `alsoHas` says whether the user has another operation on the same resource,
 * or gets it by the same request. Throws INVALID_REQUEST for an ACL that grants cannot express
 * without giving much more.
 */
export function grantsOfAcl(acl: Acl, alsoHas: (operation: number) => boolean): readonly Grant[] {
  if (acl.permissionType !== ACL_ALLOW) {
    refuse("deny rules are not supported: whatever is not allowed is refused");
  }
  if (acl.host !== "*") refuse("permissions apply to every host: give the host *");
  const resource =
    RESOURCES.find((one) => ACL_RESOURCE[one] === acl.resourceType) ??
    refuse("only topics, groups, transactional ids and the cluster have permissions");
  const pattern = patternOf(acl, resource);
  const problem = checkGrant({ right: "describe", resource, pattern });
  if (problem !== undefined) refuse(problem);
  const [givenAs] = NAMED_OPERATIONS.find(([, operation]) => operation === acl.operation) ?? [];
  return rightsOf(acl.operation, resource, alsoHas).map((right) => {
    // These two rights are given in one way only: by four operations together, and by All.
    const isPlain =
      right === "manage" && (resource === "topic" ? acl.operation !== All : resource === "cluster");
    return { right, resource, pattern, ...(isPlain || givenAs === undefined ? {} : { givenAs }) };
  });
}

function rightsOf(
  operation: number,
  resource: Resource,
  alsoHas: (operation: number) => boolean,
): readonly Right[] {
  if (operation === All) return rightsOfAll(resource);
  if (resource === "group" && operation === ACL_OPERATION.DescribeConfigs) return ["describe"];
  if (resource === "group" && operation === AlterConfigs && alsoHas(Delete)) return ["manage"];
  const operations = OPERATIONS[resource];
  const right = RIGHTS_ON[resource].find((one) => operations[one]?.includes(operation));
  const isPartOfManage = right === "manage" && !operations.manage?.every(alsoHas);
  if (right !== undefined && !isPartOfManage) return [right];
  // All includes it. A right of its own would outlast All, and allow more than was asked for.
  if (alsoHas(All) && (isPartOfManage || operation === AlterConfigs)) return [];
  // `kafka-acls --producer` sends Create beside Write. It gives nothing, because `manage` would let
  // the producer delete the topic.
  if (resource === "topic" && operation === Create && alsoHas(Write)) return [];
  // `write` on any topic includes idempotence.
  if (resource === "cluster" && operation === IdempotentWrite) return [];
  return refuse(ADVICE[resource]);
}

function patternOf({ resourceName: name, patternType }: Acl, resource: Resource): string {
  const isLiteral = patternType === ACL_PATTERN.literal;
  if (resource === "cluster") {
    return isLiteral && name === CLUSTER_NAME ? "" : refuse(`the cluster is ${CLUSTER_NAME}`);
  }
  if (isLiteral && name === "*") return name;
  // Kafka takes any other * literally, and a grant would take it for a wildcard.
  if (name === "" || name.includes("*")) {
    refuse("give a name, * alone, or a prefix without * and with the pattern type prefixed");
  }
  if (isLiteral) return name;
  return patternType === ACL_PATTERN.prefixed
    ? `${name}*`
    : refuse("a pattern is literal or prefixed");
}

/** Whether a filter selects an ACL. */
export function selectsAcl(filter: AclFilter, acl: Acl): boolean {
  const { principalFilter, hostFilter } = filter;
  const principal = principalFilter?.replace(/(?<=^User:).*/, userNameToWire) ?? acl.principal;
  return (
    principal === acl.principal &&
    (hostFilter ?? acl.host) === acl.host &&
    [ACL_ANY, acl.resourceType].includes(filter.resourceTypeFilter) &&
    [ACL_ANY, acl.operation].includes(filter.operation) &&
    [ACL_ANY, acl.permissionType].includes(filter.permissionType) &&
    selectsName(filter, acl)
  );
}

function selectsName(filter: AclFilter, { resourceName, patternType }: Acl): boolean {
  const name = filter.resourceNameFilter ?? resourceName;
  if (filter.patternTypeFilter !== ACL_PATTERN.match) {
    return name === resourceName && [ACL_ANY, patternType].includes(filter.patternTypeFilter);
  }
  if (patternType === ACL_PATTERN.prefixed) return name.startsWith(resourceName);
  return name === resourceName || resourceName === "*";
}

function refuse(reason: string): never {
  throw new CodedError("INVALID_REQUEST", reason);
}
