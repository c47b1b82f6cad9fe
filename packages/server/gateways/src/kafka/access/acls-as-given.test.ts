import { createAclsApi, deleteAclsApi, describeAclsApi } from "@stratalog/kafka-protocol";
import { ANONYMOUS } from "@stratalog/services";
import { grantsOf } from "@stratalog/services/testing";
import { expect, it } from "vitest";
import { startSecuredKafkaPort } from "../../testing/secured-kafka-port.ts";
import { ACL_ALLOW, ACL_ANY, ACL_OPERATION, ACL_PATTERN, ACL_RESOURCE } from "./acl-codes.ts";

const { All, Read, Write, Create, Delete, Alter, AlterConfigs, Describe, DescribeConfigs } =
  ACL_OPERATION;
const MANAGING = [Create, Delete, Alter, AlterConfigs];

/** The ACLs of the user "adm" on the topic or group "pay". */
async function aclsOn(resource: "topic" | "group") {
  const port = await startSecuredKafkaPort();
  const admin = await port.connectAs("admin");
  const common = { principal: "User:adm", host: "*", permissionType: ACL_ALLOW };
  const pattern = { resourceName: "pay", resourcePatternType: ACL_PATTERN.literal };
  const filterOf = (operation: number) => ({
    resourceTypeFilter: ACL_ANY,
    resourceNameFilter: null,
    patternTypeFilter: ACL_ANY,
    principalFilter: common.principal,
    hostFilter: null,
    operation,
    permissionType: ACL_ANY,
  });
  const operationsOf = (acls: readonly { operation: number }[] = []) =>
    acls.map(({ operation }) => operation);
  return {
    port,
    create: async (...operations: number[]) => {
      const resourceType = ACL_RESOURCE[resource];
      const creations = operations.map((operation) => {
        return { ...common, ...pattern, resourceType, operation };
      });
      const { results } = await admin.call(createAclsApi, 3, { creations });
      return results.map(({ errorMessage }) => errorMessage).find((message) => message !== null);
    },
    list: async () => {
      const { resources } = await admin.call(describeAclsApi, 3, filterOf(ACL_ANY));
      return operationsOf(resources[0]?.acls);
    },
    remove: async (operation: number) => {
      const answer = await admin.call(deleteAclsApi, 3, { filters: [filterOf(operation)] });
      return operationsOf(answer.filterResults[0]?.matchingAcls);
    },
    stored: () => port.cluster.image.access.users.get("adm")?.grants,
    [Symbol.asyncDispose]: () => port[Symbol.asyncDispose](),
  };
}

it.each<["topic" | "group", number[]]>([
  ["topic", [All]],
  ["topic", [Describe]],
  ["topic", [DescribeConfigs]],
  ["topic", [All, Read, Describe]],
  ["topic", [Read, Write, ...MANAGING]],
  ["group", [All]],
  ["group", [Read, Delete]],
  ["group", [DescribeConfigs, Delete, AlterConfigs]],
])("ACLs on a %s for %j are listed and removed as they were made", async (resource, operations) => {
  await using acls = await aclsOn(resource);
  expect(await acls.create(...operations)).toBeUndefined();
  expect(await acls.list()).toEqual(operations);
  expect(await acls.remove(ACL_ANY)).toEqual(operations);
  expect(acls.stored()).toEqual([]);
});

it("All and another ACL on its pattern are removed one by one", async () => {
  await using acls = await aclsOn("topic");
  await acls.create(All, Read, Write, ...MANAGING);
  expect(await acls.remove(Write)).toEqual([Write]);
  expect(await acls.remove(Alter)).toEqual(MANAGING);
  expect(await acls.list()).toEqual([All, Read]);
  expect(await acls.remove(All)).toEqual([All]);
  expect(await acls.list()).toEqual([Read]);
});

it("no right outlasts the ACL that it depends on", async () => {
  await using topic = await aclsOn("topic");
  await topic.create(All, Create);
  await topic.remove(All);
  expect(topic.stored()).toEqual([]);
  await using group = await aclsOn("group");
  expect(await group.create(AlterConfigs)).toContain("give both");
  await group.create(Delete, AlterConfigs);
  expect(await group.remove(Delete)).toEqual([Delete, AlterConfigs]);
});

it("the other gateways see each right once, and revoke it however it was given", async () => {
  await using acls = await aclsOn("group");
  await acls.create(All, Read);
  const { users } = acls.port.services;
  const principal = { ...ANONYMOUS, user: "admin", credential: { type: "certificate" } } as const;
  const call = { principal, timeoutMs: 1_000 };
  expect(users.describe("adm", call).grants).toEqual(
    grantsOf("read group pay", "manage group pay"),
  );
  const revoked = grantsOf("read group pay");
  await users.change({ type: "change-user", name: "adm", expected: "existing", revoked }, call);
  expect(await acls.list()).toEqual([Delete]);
});
