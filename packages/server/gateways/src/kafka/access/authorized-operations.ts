import type { Operation, Resource } from "@stratalog/access";
import { KAFKA_ERRORS } from "@stratalog/kafka-protocol";
import type { KafkaCall } from "../handler.ts";
import { ACL_OPERATION } from "./acl-codes.ts";

/** Kafka's operations on each kind of resource, each with the one that decides it here. */
const DECIDED_BY: Readonly<
  Record<Resource, readonly (readonly [keyof typeof ACL_OPERATION, Operation])[]>
> = {
  topic: [
    ["Read", "fetch"],
    ["Write", "produce"],
    ["Create", "createTopic"],
    ["Delete", "deleteTopic"],
    ["Alter", "alterTopic"],
    ["Describe", "describeTopic"],
    ["DescribeConfigs", "describeTopic"],
    ["AlterConfigs", "alterTopic"],
  ],
  group: [
    ["Read", "joinGroup"],
    ["Delete", "deleteGroup"],
    ["Describe", "describeGroup"],
    ["DescribeConfigs", "describeGroup"],
    ["AlterConfigs", "alterGroup"],
  ],
  transaction: [
    ["Write", "beginTransaction"],
    ["Describe", "describeTransaction"],
  ],
  cluster: [
    ["Create", "createTopic"],
    ["Alter", "manageCluster"],
    ["Describe", "describeCluster"],
    ["ClusterAction", "manageCluster"],
    ["DescribeConfigs", "describeCluster"],
    ["AlterConfigs", "manageCluster"],
    ["IdempotentWrite", "initProducer"],
  ],
};

/**
 * What the caller may do with a resource, as one bit for each of Kafka's operations. The cluster
 * takes no name: Create on it means to create any topic.
 */
export function authorizedOperations(
  { services, principal }: KafkaCall,
  resource: Resource,
  name = "*",
): number {
  return DECIDED_BY[resource]
    .filter(([, operation]) => services.access.allows(principal, operation, name))
    .reduce((bits, [operation]) => bits | (1 << ACL_OPERATION[operation]), 0);
}

/** Adds the caller's operations to the groups that were described, if the request asks for them. */
export function withGroupOperations<
  Group extends { readonly groupId: string; readonly errorCode: number },
>(
  groups: readonly Group[],
  request: { readonly includeAuthorizedOperations: boolean },
  call: KafkaCall,
): readonly Group[] {
  if (!request.includeAuthorizedOperations) return groups;
  return groups.map((group) => {
    if (group.errorCode !== KAFKA_ERRORS.NONE) return group;
    return { ...group, authorizedOperations: authorizedOperations(call, "group", group.groupId) };
  });
}
