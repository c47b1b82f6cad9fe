// The numbers that Kafka's ACLs are written in.

/** In a filter, matches every resource type, pattern type, operation or permission. */
export const ACL_ANY = 1;
/** The permission type of every ACL here. */
export const ACL_ALLOW = 3;
/** The resource types that have rights here. */
export const ACL_RESOURCE = { topic: 2, group: 3, cluster: 4, transaction: 5 } as const;
/** How a name is matched. `match` is for filters: every ACL that applies to the name. */
export const ACL_PATTERN = { match: 2, literal: 3, prefixed: 4 } as const;

/** Operations, under the names that `kafka-acls` takes. */
export const ACL_OPERATION = {
  All: 2,
  Read: 3,
  Write: 4,
  Create: 5,
  Delete: 6,
  Alter: 7,
  Describe: 8,
  ClusterAction: 9,
  DescribeConfigs: 10,
  AlterConfigs: 11,
  IdempotentWrite: 12,
} as const;
