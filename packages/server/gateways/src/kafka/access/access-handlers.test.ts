import {
  KAFKA_ERRORS,
  alterClientQuotasApi,
  alterUserScramCredentialsApi,
  createAclsApi,
  deleteAclsApi,
  describeAclsApi,
  describeClientQuotasApi,
  describeUserScramCredentialsApi,
} from "@stratalog/kafka-protocol";
import { grantsOf } from "@stratalog/services/testing";
import { expect, it } from "vitest";
import { ACL_OPERATION } from "./acl-codes.ts";
import { startSecuredKafkaPort } from "../../testing/secured-kafka-port.ts";

const { All, Read, Write, Create, Delete, Alter, AlterConfigs, IdempotentWrite } = ACL_OPERATION;
const ACL = {
  resourceType: 2,
  resourceName: "pay",
  resourcePatternType: 3,
  principal: "User:adm",
  host: "*",
  operation: Read,
  permissionType: 3,
};
const CLUSTER = { resourceType: 4, resourceName: "kafka-cluster" };
const EVERY = {
  resourceTypeFilter: 1,
  resourceNameFilter: null,
  patternTypeFilter: 1,
  principalFilter: null,
  hostFilter: null,
  operation: 1,
  permissionType: 1,
};

it.each([
  [{ resourcePatternType: 4 }, [Read], ["read topic pay*"]],
  [{ resourceName: "*" }, [Write, Create], ["write topic *"]],
  [{}, [Create, Delete, Alter, AlterConfigs], ["manage topic pay"]],
  [{ resourceType: 3 }, [All], ["read group pay", "manage group pay"]],
  [CLUSTER, [IdempotentWrite], []],
  [CLUSTER, [All], ["manage cluster"]],
])("ACLs on %j for operations %j give %j", async (fields, operations, grants) => {
  await using port = await startSecuredKafkaPort();
  const creations = operations.map((operation) => ({ ...ACL, ...fields, operation }));
  const { results } = await (await port.connectAs("admin")).call(createAclsApi, 3, { creations });
  expect(results).toMatchObject(operations.map(() => ({ errorCode: 0 })));
  const stored = port.cluster.image.access.users.get("adm")?.grants ?? [];
  expect(stored).toMatchObject(grantsOf(...grants));
});

it.each([
  [{ permissionType: 2 }, "deny"],
  [{ host: "127.0.0.2" }, "every host"],
  [{ resourceType: 5 }, "takes Write"],
  [{ resourceType: 6 }, "only topics"],
  [{ resourceName: "pay*" }, "prefixed"],
  [{ resourceName: "", resourcePatternType: 4 }, "give a name"],
  [{ operation: Create }, "all four"],
  [{ ...CLUSTER, operation: Create }, "administrator"],
  [{ ...CLUSTER, operation: Alter }, "administrator"],
])("an ACL with %j is refused, with the user's others", async (fields, reason) => {
  await using port = await startSecuredKafkaPort();
  const creations = [ACL, { ...ACL, ...fields }];
  const { results } = await (await port.connectAs("admin")).call(createAclsApi, 3, { creations });
  const refusal = {
    errorCode: KAFKA_ERRORS.INVALID_REQUEST,
    errorMessage: expect.stringContaining(reason),
  };
  expect(results).toEqual([refusal, refusal]);
  expect(port.cluster.image.access.users.has("adm")).toBe(false);
});

it("filters list and remove whole rights, for administrators alone and not from the last", async () => {
  await using port = await startSecuredKafkaPort();
  const adm = await port.connectAs("adm", "manage topic pay*", "read topic *", "read topic mail");
  const admin = await port.connectAs("admin");
  const denied = { errorCode: KAFKA_ERRORS.CLUSTER_AUTHORIZATION_FAILED };
  expect(await adm.call(describeAclsApi, 3, EVERY)).toMatchObject(denied);
  expect((await adm.call(createAclsApi, 3, { creations: [ACL] })).results).toMatchObject([denied]);
  expect((await adm.call(deleteAclsApi, 3, { filters: [EVERY] })).filterResults).toMatchObject([
    denied,
  ]);
  const applying = { ...EVERY, resourceNameFilter: "payroll", patternTypeFilter: 2 };
  const { resources } = await admin.call(describeAclsApi, 3, applying);
  expect(resources.map(({ resourceName }) => resourceName)).toEqual(["pay", "*"]);
  const filters = [
    { ...EVERY, operation: Delete },
    { ...EVERY, principalFilter: "User:admin" },
  ];
  const { filterResults } = await admin.call(deleteAclsApi, 3, { filters });
  expect(
    filterResults.map(({ matchingAcls }) => matchingAcls.map(({ errorCode }) => errorCode)),
  ).toEqual([[0, 0, 0, 0], [KAFKA_ERRORS.POLICY_VIOLATION]]);
  expect(port.cluster.image.access.users.get("adm")?.grants).toEqual(
    grantsOf("read topic *", "read topic mail"),
  );
});

it("passwords are set, listed and removed, and unusable ones refused", async () => {
  await using port = await startSecuredKafkaPort();
  const admin = await port.connectAs("admin");
  const good = {
    name: "adm",
    mechanism: 1,
    iterations: 4_096,
    salt: Buffer.alloc(8),
    saltedPassword: Buffer.alloc(32),
  };
  const alter = async (upsertions: (typeof good)[], deletions: (typeof good)[] = []) =>
    (await admin.call(alterUserScramCredentialsApi, 0, { upsertions, deletions })).results[0]
      ?.errorCode;
  expect(await alter([{ ...good, iterations: 1 }])).toBe(KAFKA_ERRORS.UNACCEPTABLE_CREDENTIAL);
  expect(await alter([{ ...good, mechanism: 2 }])).toBe(KAFKA_ERRORS.UNACCEPTABLE_CREDENTIAL);
  expect(await alter([{ ...good, mechanism: 0 }])).toBe(KAFKA_ERRORS.UNSUPPORTED_SASL_MECHANISM);
  expect(await alter([good], [good])).toBe(KAFKA_ERRORS.DUPLICATE_RESOURCE);
  expect(await alter([good])).toBe(0);
  const { results } = await admin.call(describeUserScramCredentialsApi, 0, { users: null });
  expect(results).toMatchObject([
    { user: "adm", credentialInfos: [{ mechanism: 1, iterations: 4_096 }] },
  ]);
  expect(await alter([], [good])).toBe(0);
  expect(await alter([], [good])).toBe(KAFKA_ERRORS.RESOURCE_NOT_FOUND);
});

it("quotas of bytes are set for users and the default, and other quotas refused", async () => {
  await using port = await startSecuredKafkaPort();
  const admin = await port.connectAs("admin");
  const entry = (entityType: string, entityName: string | null, key: string, value = 5) => ({
    entity: [{ entityType, entityName }],
    ops: [{ key, value, remove: false }],
  });
  const entries = [
    entry("user", "adm", "producer_byte_rate"),
    entry("user", null, "consumer_byte_rate"),
    entry("client-id", "adm", "producer_byte_rate"),
    entry("user", "adm", "request_percentage"),
    entry("user", "adm", "producer_byte_rate", Number.NaN),
  ];
  for (const validateOnly of [true, false]) {
    const altered = await admin.call(alterClientQuotasApi, 1, { entries, validateOnly });
    expect(altered.entries.map(({ errorCode }) => errorCode)).toEqual([0, 0, 42, 42, 42]);
    const listed = await admin.call(describeClientQuotasApi, 1, { components: [], strict: false });
    expect(listed.entries).toHaveLength(validateOnly ? 0 : 2);
  }
  const { users, defaultQuota } = port.cluster.image.access;
  expect([users.get("adm")?.quota, defaultQuota]).toEqual([{ produce: 5 }, { fetch: 5 }]);
});
