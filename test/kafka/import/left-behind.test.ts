// What an import from another Stratalog cluster keeps for applications, and what it says of the rest.
import { CodedError, silentLogger } from "@stratalog/base";
import { json, MemorySnapshotStore, type Stratalog } from "@stratalog/client";
import { finishKafkaImport } from "@stratalog/kafka-import";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { remainingSteps } from "../../../packages/cli/src/import/left-behind-text.ts";
import { MemoryDatabase } from "../../kit/loads/memory-database.ts";
import { runStrata } from "../../kit/strata/in-process-strata.ts";

const PASSWORD = "a long enough password";
const settings = {
  "groups.topic.num.partitions": 1,
  "group.initial.rebalance.delay.ms": 0,
  "log.cleaner.backoff.ms": 100,
};
let source: TestCluster;
let target: TestCluster;
let old: Stratalog;
let log: Stratalog;

beforeAll(async () => {
  const start = () => startTestCluster({ settings });
  [source, target] = await Promise.all([start(), start()]);
  old = source.connect({ logger: silentLogger });
  log = target.connect({ logger: silentLogger });
});

afterAll(async () => {
  await Promise.all([old.close(), log.close()]);
  await Promise.all([source.stop(), target.stop()]);
});

function strata(line: string, variables = {}) {
  const STRATALOG_BROKERS = String(target.addresses);
  const STRATALOG_FROM = String(source.kafkaAddresses);
  return runStrata(line, { STRATALOG_BROKERS, STRATALOG_FROM, ...variables });
}

async function finish(topic: string): Promise<string> {
  const { code, stderr } = await strata(`import kafka finish ${topic} --still 0s`);
  expect(code, stderr).toBe(0);
  return stderr;
}

function finishWith(admin, topic: string) {
  return finishKafkaImport({
    source: { brokers: source.kafkaAddresses },
    client: { admin: () => admin, connection: (options) => log.connection(options) },
    topics: [topic],
    stillMs: 0,
    signal: new AbortController().signal,
    note: () => {},
  });
}

async function settingsOf(topic: string) {
  const { config } = await log.admin().describeTopic(topic);
  return Object.fromEntries(config.map(({ name, value }) => [name, value]));
}

it("finish waits for the jobs of each queue, and creates it at the end of its topic", async () => {
  for (const name of ["mail", "unrelated"]) await old.admin().createQueue({ name, partitions: 2 });
  for (const name of ["audit", "ordered"]) await old.admin().createQueue({ name, topic: "mail" });
  for (const value of ["one", "two"]) await old.queue({ name: "mail" }).add({ value });
  await strata("import kafka run mail");
  await log
    .admin()
    .createQueue({ name: "ordered", topic: "mail", from: "earliest", orderBy: "key" });

  const plan = await strata("import kafka plan mail --exclude-groups audit");
  expect(plan.stdout).toContain("needs a new password or token");
  expect(plan.stdout).not.toContain("has no ACLs");
  expect(plan.stdout).toMatch(
    /queue mail on topic mail: 2 unfinished[^]*left behind[^]*queue audit/,
  );
  const refused = await strata("import kafka finish mail --still 0s");
  expect(refused.stderr).toContain("unfinished jobs: audit (2), mail (2), ordered (2)");
  await expect(log.producer().send({ topic: "mail", value: "early" })).rejects.toThrow("import");

  for (const name of ["mail", "ordered"]) {
    await using _worker = await old.queue({ name }).work({ handler: () => {} });
    await expect.poll(() => old.queue({ name }).counts()).toMatchObject({ waiting: 0, locked: 0 });
  }
  const said = await finish("mail --exclude-groups audit");
  expect(said).toMatch(/left behind[^]*queue audit[^]*default settings[^]*\n  mail\n/);
  await log.queue({ name: "mail" }).add({ value: "new" });
  const queues = await log.admin().listQueues();
  expect(queues.map(({ name, orderBy }) => `${name} ${orderBy}`)).toEqual([
    "mail none",
    "ordered key",
  ]);
  for (const { name } of queues)
    expect(await log.queue({ name }).counts()).toMatchObject({ waiting: 1 });
});

it("a repeated finish changes no setting of an open copy", async () => {
  await old.admin().createQueue({ name: "bills", partitions: 1, removeDone: true });
  await old.admin().createQueue({ name: "late", topic: "bills" });
  await old.admin().createQueue({ name: "tasks", partitions: 1, removeDone: true });
  await old.admin().alterConfig("bills", { set: { "deletion.protection": "true" } });
  expect(await finish("bills tasks --exclude-groups late")).toContain("remove.done stays off");
  expect(await settingsOf("tasks")).toMatchObject({ "remove.done": "true" });
  await log.admin().alterConfig("bills", { reset: ["deletion.protection"] });
  await log.admin().alterConfig("tasks", { reset: ["remove.done"] });
  const before = [await settingsOf("bills"), await settingsOf("tasks")];
  await finish("bills tasks");
  expect([await settingsOf("bills"), await settingsOf("tasks")]).toEqual(before);
});

it("finish outlasts an erasure, and turns on the settings that erase here too", async () => {
  const topic = "people";
  await old.admin().createTopic({
    name: topic,
    partitions: 1,
    keyIndex: true,
    deduplication: { windowMs: 500 },
    erasure: { withinMs: 1_000 },
    deletionProtection: true,
  });
  const people = old.stream({ topic });
  for (const name of ["ann", "bob"]) await people.append(name, [{ type: "In" }, { type: "Out" }]);
  expect(await strata(`import kafka run ${topic}`)).toMatchObject({ code: 0 });
  const receipt = await people.delete("bob", { erase: true, expected: "some" });
  await expect.poll(() => old.admin().describeErasure(receipt)).toMatchObject({ isErased: true });

  const admin = log.admin();
  admin.alterConfig = (name, changes) =>
    "erasure.ms" in changes.set
      ? Promise.reject(new CodedError("INVALID_REQUEST", "killed"))
      : log.admin().alterConfig(name, changes);
  await expect(finishWith(admin, topic)).rejects.toThrow("killed");
  expect(await finish(topic)).toContain("already open");
  const wanted = {
    "index.keys": "true",
    "message.id.window.ms": "500",
    "erasure.ms": "1000",
    "deletion.protection": "true",
  };
  expect(await settingsOf(topic)).toMatchObject(wanted);
  const keysOfEvents = async () => {
    const keys: unknown[] = [];
    for await (const record of log.replay({ topic })) if (record.value) keys.push(record.keyText());
    return keys;
  };
  await expect.poll(keysOfEvents).toEqual(["ann", "ann"]);
});

describe.each([undefined, "time"] as const)("a projection with orderBy %s", (orderBy) => {
  const OTHER_ORIGIN = { details: { subcode: "other-origin" } };

  /** A topic of the source whose records are all applied, and whose first record is deleted. */
  async function projected(name: string) {
    const topic = `${name}-${orderBy}`;
    const store = new MemoryDatabase<number>();
    const apply = (records, tx) => void tx.push(...records.map(({ value }) => value));
    const project = (client: Stratalog) =>
      client.project({ group: topic, topics: [topic], orderBy, value: json(), store, apply });
    const applyIn = async (client: Stratalog, ...values: readonly number[]) => {
      await using _projection = await project(client);
      await using producer = client.producer();
      for (const value of values) await producer.send({ topic, partition: 1, value });
      await expect.poll(() => store.rows.at(-1)).toBe(values.at(-1));
    };
    const failure = () =>
      project(log)
        .then(({ finished }) => finished)
        .catch((error: unknown) => error);
    await old.admin().createTopic({ name: topic, partitions: 2 });
    await applyIn(old, 1, 2);
    await old.admin().deleteRecords(topic, { before: { offset: 1 }, partitions: [1] });
    return { topic, store, applyIn, failure };
  }

  it("continues on the copy, but not before it is verified", async () => {
    const { topic, store, applyIn, failure } = await projected("kept");
    await strata(`import kafka run ${topic}`);
    expect(String(await failure())).toContain("still being imported");
    expect(await finish(topic)).toContain("start the clients here");
    await applyIn(log, 3);
    await applyIn(log, 4);
    expect(store.rows).toEqual([1, 2, 3, 4]);
    expect((await strata("export")).stdout).not.toMatch(/\.from/);
  });

  it("stops if it has gone on in the source, although the copy has that offset too", async () => {
    const { topic, store, applyIn, failure } = await projected("ahead");
    await finish(topic);
    await applyIn(old, 3);
    for (const value of [30, 40]) await log.producer().send({ topic, partition: 1, value });
    const message = expect.stringMatching(/is 3 in the import's source.*only up to 2/);
    expect(await failure()).toMatchObject({ ...OTHER_ORIGIN, message });
    expect(store.rows).toEqual([1, 2, 3]);
  });

  it("stops on another topic that has the copy's settings, as after a restore", async () => {
    const { topic, failure } = await projected("restored");
    await finish(topic);
    const { config } = await log.admin().describeTopic(topic);
    const imported = config.find(({ name }) => name === "imported.from")?.value;
    await log.admin().deleteTopic(topic);
    await log
      .admin()
      .createTopic({ name: topic, partitions: 2, config: { "imported.from": imported } });
    for (const value of [10, 20]) await log.producer().send({ topic, partition: 1, value });
    expect(await failure()).toMatchObject(OTHER_ORIGIN);
  });

  it("continues without its origin, as finish advises if the cluster is too old", async () => {
    const { topic, store, applyIn, failure } = await projected("early");
    const admin = log.admin();
    admin.alterConfig = (name, changes) =>
      "imported.from" in changes.set
        ? Promise.reject(new CodedError("INVALID_CONFIG", "unknown topic configuration"))
        : log.admin().alterConfig(name, changes);
    const finished = await finishWith(admin, topic);
    expect(remainingSteps(finished).join()).toMatch(new RegExp(`origin = NULL[^]*${topic}`));
    expect(String(await failure())).toContain("set the origin of the stored positions to null");
    store.setOffset(`${topic}/1`, 2);
    await applyIn(log, 3);
    expect(store.rows).toEqual([1, 2, 3]);
  });
});

it("a copy can note the ends of hundreds of partitions", async () => {
  await log.admin().createTopic({ name: "wide", partitions: 1 });
  const note = (count: number) =>
    log.admin().alterConfig("wide", { set: { "imported.from": "1234567,".repeat(count) } });
  await note(500);
  // With this code, finish opens the copy without the note.
  await expect(note(5_000)).rejects.toMatchObject({ code: "INVALID_CONFIG" });
});

it("a view does not discard the only copy of its totals", async () => {
  const topic = "usage";
  await old.admin().createTopic({ name: topic, partitions: 1 });
  for (const value of ["a", "b"]) await old.producer().send({ topic, key: "ann", value });
  const view = {
    topic,
    name: topic,
    store: new MemorySnapshotStore(),
    fold: (count = 0) => count + 1,
  };
  await old.materialize(view);
  await old.admin().deleteRecords(topic, { before: { offset: 1 } });
  await finish(topic);
  await expect(log.materialize(view)).rejects.toThrow("acceptSnapshot");
  expect((await log.materialize({ ...view, acceptSnapshot: true })).get("ann")).toBe(2);
});

it("the plan names each permission that the import would lack, on both sides", async () => {
  await old.admin().createTopic({ name: "guarded", partitions: 1 });
  await old.admin().commitOffsets("billing", [{ topic: "guarded", partition: 0, offset: 0n }]);
  const enforce = async (cluster: TestCluster, anonymous: Stratalog, grants) => {
    await anonymous.access().init({ name: "ops", password: PASSWORD });
    const ops = cluster.connect({ auth: { user: "ops", password: PASSWORD } });
    await ops.access().createUser({ name: "mover", password: PASSWORD, grants });
    await ops.access().setMode("enforce");
    return ops;
  };
  const on = (right: string, resource: string) => ({ right, resource, pattern: "*" });
  await using there = await enforce(source, old, [
    on("describe", "topic"),
    on("describe", "group"),
  ]);
  await using here = await enforce(target, log, [on("manage", "topic")]);
  const login = {
    STRATALOG_USER: "mover",
    STRATALOG_PASSWORD: PASSWORD,
    STRATALOG_FROM_USER: "mover",
    STRATALOG_FROM_PASSWORD: PASSWORD,
  };
  const refused = await strata("import kafka plan guarded --json", login);
  expect(refused.code, refused.stderr).toBe(6);
  expect(JSON.parse(refused.stdout).obstacles).toEqual([
    expect.stringContaining("the source hides its ACLs"),
    "the source's user needs Read on topic guarded",
    "this cluster's user needs read on topic guarded",
    "this cluster's user needs read on group billing",
  ]);

  await there.access().grant("mover", [on("read", "topic")]);
  await here.access().grant("mover", [on("read", "topic"), on("read", "group")]);
  expect((await strata("import kafka finish guarded", login)).stderr).toContain("hides its ACLs");
  for (const step of ["plan", "run", "finish"]) {
    const line = `import kafka ${step} guarded --allow-hidden-groups`;
    const { code, stderr } = await strata(line, login);
    expect(code, stderr).toBe(0);
  }
});
