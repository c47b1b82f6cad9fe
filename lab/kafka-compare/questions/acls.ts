import { createAclsApi, deleteAclsApi, describeAclsApi } from "@stratalog/kafka-protocol";
import { ask, type Question } from "../question.ts";

const ANY = 1;
const OPERATIONS = { All: 2, Read: 3, Write: 4, Describe: 8, DescribeConfigs: 10 };
const READING = ["All", "Read", "Describe", "DescribeConfigs"] as const;
const TOPIC = 2;
const RESOURCES = [
  ["topic", TOPIC, READING],
  ["group", 3, READING],
  ["transactional id", 5, ["All", "Write", "Describe"]],
] as const;
const ACL = {
  resourceType: TOPIC,
  resourceName: "compare-acl",
  resourcePatternType: 3,
  principal: "User:compare",
  host: "*",
  operation: OPERATIONS.Read,
  permissionType: 3,
};
const EVERY = {
  resourceTypeFilter: ANY,
  resourceNameFilter: null,
  patternTypeFilter: ANY,
  // Stratalog would also list the permission of the administrator who asks.
  principalFilter: ACL.principal,
  hostFilter: null,
  operation: ANY,
  permissionType: ANY,
};
const LAST_VERSION = [3, 3] as const;

/** One ACL is created, listed and deleted. Only one at a time, since Kafka's lists have no order. */
const roundTrips = RESOURCES.flatMap(([resource, resourceType, operations]) =>
  operations.flatMap((operation) => {
    const name = `${operation} on a ${resource}`;
    const creations = [{ ...ACL, resourceType, operation: OPERATIONS[operation] }];
    return [
      ask(createAclsApi, name, () => ({ creations }), LAST_VERSION),
      ask(describeAclsApi, name, () => EVERY),
      ask(deleteAclsApi, name, () => ({ filters: [EVERY] }), LAST_VERSION),
    ];
  }),
);

/** Requests about ACLs. */
export const aclQuestions: readonly Question[] = [
  ask(describeAclsApi, "all of none", () => EVERY),
  ...roundTrips,
  ask(createAclsApi, "no ACLs", () => ({ creations: [] })),
  ...["resourceName", "principal", "host"].map((field) => {
    const creations = [{ ...ACL, resourceName: "compare-other", [field]: "" }];
    return ask(createAclsApi, `an empty ${field}`, () => ({ creations }));
  }),
  ask(createAclsApi, "an ACL", () => ({ creations: [ACL] })),
  ...["resourceNameFilter", "principalFilter", "hostFilter"].flatMap((field) => {
    const filter = { ...EVERY, resourceNameFilter: ACL.resourceName, [field]: "" };
    return [
      ask(describeAclsApi, `an empty ${field}`, () => filter),
      ask(deleteAclsApi, `an empty ${field}`, () => ({ filters: [filter] })),
    ];
  }),
  ask(describeAclsApi, "All beside Read", () => ({ ...EVERY, operation: OPERATIONS.All })),
  ask(deleteAclsApi, "no filters", () => ({ filters: [] })),
];
