// An answer that permissions have cut short says so, and does not name what is hidden.
import { silentLogger } from "@stratalog/base";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import {
  codeOf,
  type EnforcedCluster,
  grants,
  PASSWORD,
  startEnforced,
} from "../../kit/clusters/enforced-cluster.ts";
import { runStrata } from "../../kit/strata/in-process-strata.ts";

const USERS = {
  "on-call": ["read group *", "read topic orders", "describe transaction checkout"],
  auditor: ["describe group *", "describe topic *", "describe transaction *"],
  newcomer: [],
};
type User = keyof typeof USERS;

let rig: EnforcedCluster;
const at = (topic: string, offset: number) => ({ topic, partition: 0, offset });

beforeAll(async () => {
  rig = await startEnforced();
  const admin = rig.root.admin();
  for (const topic of ["orders", "refunds"]) {
    await admin.createTopic({ name: topic, partitions: 1 });
    const records = Array.from({ length: 5 }, () => ({ value: 1 }));
    await rig.root.producer().sendBatch({ topic, records });
  }
  await admin.commitOffsets("billing", [at("orders", 5), at("refunds", 2)]);
  for (const [name, rights] of Object.entries(USERS)) {
    await rig.access.createUser({ name, password: PASSWORD, grants: grants(...rights) });
  }
});
afterAll(() => rig.stop());

function connect(user: User) {
  const warnings: string[] = [];
  const logger = { ...silentLogger, warn: (_: object, text: string) => void warnings.push(text) };
  return { admin: rig.connect({ user, password: PASSWORD }, { logger }).admin(), warnings };
}

async function strata(user: User, line: string): Promise<string> {
  const { code, stdout, stderr } = await runStrata(
    `${line} --brokers ${rig.cluster.addresses.join()}`,
    { STRATALOG_USER: user, STRATALOG_PASSWORD: PASSWORD },
  );
  expect(code, stderr).toBe(0);
  return stdout + stderr;
}

describe("a group with a hidden topic", () => {
  it("has a flag in its description, and its lag comes with one warning", async () => {
    const { admin, warnings } = connect("on-call");
    expect(await admin.describeGroup("billing")).toMatchObject({ hasHiddenTopics: true });
    await admin.groupLag("billing");
    expect(await admin.groupLag("billing")).toMatchObject([{ topic: "orders", lag: 0n }]);
    expect(warnings).toEqual([expect.stringContaining("their lag is not included")]);
  });

  it("shows a lag of at least 0, and the whole lag to a user who may see all", async () => {
    const text = await strata("on-call", "group describe billing");
    expect(text).toMatch(/lag at least 0\n[^]*no permission to describe/);
    const json = await strata("on-call", "group describe billing --json");
    expect(json).toContain('"hasHiddenTopics": true');
    expect(text + json).not.toContain("refunds");
    const whole = await strata("auditor", "group describe billing");
    expect(whole).toContain("lag 3\n");
    expect(whole).not.toContain("permission");
  });

  it("warns that a reset of all offsets leaves some out, unless the topics are named", async () => {
    await rig.root.admin().commitOffsets("reset", [at("orders", 5), at("refunds", 2)]);
    const { admin, warnings } = connect("on-call");
    await admin.resetOffsets("reset", { to: "earliest", topic: "orders" });
    expect(warnings).toEqual([]);
    await admin.planOffsetReset("reset", { to: "earliest" });
    expect(await admin.resetOffsets("reset", { to: "earliest" })).toHaveLength(1);
    const warning = expect.stringContaining("leaves their offsets as they are");
    expect(warnings).toEqual([warning, warning]);
  });

  it("does not claim that it has no offsets if all are hidden", async () => {
    await rig.root.admin().commitOffsets("unseen", [at("refunds", 2)]);
    const { admin } = connect("on-call");
    expect(await codeOf(admin.resetOffsets("unseen", { to: "earliest" }))).toBe("ACCESS_DENIED");
  });

  it("can be waited for in a visible topic, until that is hidden too", async () => {
    const log = await rig.user("waiter", "describe group waiter", "describe topic waiter");
    const { offset } = await rig.root.producer().send({ topic: "waiter", value: 1 });
    await rig.root.admin().commitOffsets("waiter", [at("waiter", 1), at("refunds", 0)]);
    await log.admin().waitForGroup("waiter", { to: "end", topic: "waiter" });
    await rig.access.revoke("waiter", grants("describe topic waiter"));
    // The client still has the topic in its cache, so only the group's answer shows the change.
    const to = { topic: "waiter", partition: 0, offset };
    expect(await codeOf(log.admin().waitForGroup("waiter", { to }))).toBe("ACCESS_DENIED");
  });
});

it("a member's prefix alone does not make a group's answer incomplete", async () => {
  await using consumer = rig.root.consumer({ group: "by-prefix", topicPrefixes: ["ord"] });
  consumer.run({ handler: () => {} }).catch(() => {});
  await expect.poll(() => consumer.assignment).toHaveLength(1);
  const group = await connect("on-call").admin.describeGroup("by-prefix");
  expect(group.members).toMatchObject([{ topicPrefixes: [], owned: [{ topic: "orders" }] }]);
  expect(group).not.toHaveProperty("hasHiddenTopics");
});

it("a transaction says that it has partitions in a hidden topic", async () => {
  await using producer = rig.root.producer({ transactionalId: "checkout" });
  await producer.transaction(async (tx) => {
    await tx.send({ topic: "refunds", value: 1 });
    const described = await strata("on-call", "transaction describe checkout");
    expect(described).toContain("also writes to topics that this user has no permission");
    const listed = await strata("on-call", "transaction list");
    expect(listed).toContain("more than 0");
    expect(described + listed).not.toContain("refunds");
    expect(await strata("auditor", "transaction describe checkout")).not.toContain("permission");
  });
});

it("the cluster's counts say whether they cover all topics", async () => {
  expect(await connect("on-call").admin.describeCluster()).toMatchObject({
    topicCount: 1,
    hasHiddenTopics: true,
  });
  expect(await connect("auditor").admin.describeCluster()).not.toHaveProperty("hasHiddenTopics");
});

it("sizes cover only the topics that the user may describe, and say so", async () => {
  expect(await connect("on-call").admin.describeTopicSizes()).toMatchObject({
    topics: [{ name: "orders" }],
    hasHiddenTopics: true,
  });
  expect(await connect("auditor").admin.describeTopicSizes()).not.toHaveProperty("hasHiddenTopics");
});

it.each(["topic", "group", "queue", "transaction", "dlq"])(
  "an empty %s list says that permissions limit it, if they do",
  async (noun) => {
    const text = await strata("newcomer", `${noun} list`);
    expect(text).toContain("that user newcomer has permission to see");
    expect(text).not.toContain("no transaction is open");
    expect(await strata("auditor", `${noun} list`)).not.toContain("permission");
  },
);

it("a list of topics that is not empty has no note", async () => {
  expect(await strata("on-call", "topic list")).not.toContain("permission");
});

it("a list of tokens says that it has only the user's own", async () => {
  expect(await strata("auditor", "token list")).toContain("only the tokens of user auditor");
});
