import { mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { DEADLINES } from "@stratalog/base/testing";
import { readOnlyStore } from "@stratalog/broker";
import { MemorySnapshotStore } from "@stratalog/client";
import { StoreFailure } from "@stratalog/object-store";
import { startTestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { errorLine } from "../../../packages/cli/src/output/error-line.ts";
import { WaitNotices } from "../../../packages/client/src/connection/core/wait-notices.ts";
import {
  type EnforcedCluster,
  PASSWORD,
  startEnforced,
} from "../../kit/clusters/enforced-cluster.ts";
import { runStrata } from "../../kit/strata/in-process-strata.ts";
import { COMMAND_POLL_MS, eventually } from "../../kit/waits/eventually.ts";

const ARCHIVED = { "remote.storage.enable": "true", "remote.upload.interval.ms": "1000" };
let archive: string;
let enforced: EnforcedCluster;
let log, admin;

beforeAll(async () => {
  archive = await mkdtemp(join(tmpdir(), "stratalog-topic-restore-"));
  const settings = { "remote.backup.retention.ms": 3_600_000 };
  enforced = await startEnforced({ archive, settings });
  log = enforced.root;
  admin = log.admin();
});

afterAll(async () => {
  await enforced.stop();
  await rm(archive, { recursive: true, force: true });
});

/** Runs the command for the present time, unless the line has another. */
function restore(line: string, user = "adm") {
  const places = `--from ${pathToFileURL(archive).href} --brokers ${enforced.cluster.addresses[0]}`;
  return runStrata(`topic restore --at -0s ${line} ${places} --user ${user}`, {
    STRATALOG_PASSWORD: PASSWORD,
  });
}

async function expectDone(line: string, user?: string): Promise<string> {
  const { code, stderr } = await restore(`${line} --execute`, user);
  expect(code, stderr).toBe(0);
  return stderr;
}

async function expectRefusal(line: string, reason: string, user?: string): Promise<void> {
  const { code, stderr } = await restore(`${line} --execute`, user);
  expect(stderr).toContain(reason);
  expect(code).not.toBe(0);
}

/** Waits until the plan has a text, and returns the time. */
async function planned(topic: string, text: string): Promise<number> {
  let plan = "";
  const hasText = async () => {
    const { stdout, stderr } = await restore(topic);
    plan = stdout + stderr;
    return plan.includes(text);
  };
  await eventually(() => `"${text}" in ${plan}`, hasText, { pollMs: COMMAND_POLL_MS });
  return Date.now();
}

function create(name: string, config = {}) {
  return admin.createTopic({ name, partitions: 1, config: { ...ARCHIVED, ...config } });
}

async function send(topic: string, ...keys: string[]): Promise<void> {
  await using producer = log.producer({ compression: "gzip" });
  await producer.sendBatch({ topic, records: keys.map((key) => ({ key, value: "1" })) });
}

async function recordsOf(topic: string): Promise<string[]> {
  const lines = [];
  for await (const record of log.replay({ topic }))
    lines.push(`${record.offset} ${record.keyText()}`);
  return lines;
}

async function settingsOf(topic: string) {
  const { config } = await admin.describeTopic(topic);
  return Object.fromEntries(config.map(({ name, value }) => [name, value]));
}

function uploaded(topic: string, endOffset: number): Promise<void> {
  return eventually(`the upload of ${topic}`, async () => {
    const [partition] = await admin.describeTopicArchive(topic);
    return partition?.endOffset === BigInt(endOffset);
  });
}

/** Uploads one object for each key, and returns their paths. */
async function objectsOf({ name, topicId }, keys: string[]): Promise<string[]> {
  for (const [offset, key] of keys.entries()) {
    await send(name, key);
    await uploaded(name, offset + 1);
  }
  await planned(name, `0 to ${keys.length - 1}`);
  const folder = join(archive, (await admin.describeCluster()).clusterId, topicId, "0");
  const names = (await readdir(folder)).filter((each) => each.startsWith("0"));
  return names.toSorted().map((each) => join(folder, each));
}

/** Damages an object, and returns the function that repairs it. */
async function damage(path: string) {
  const bytes = await readFile(path);
  await writeFile(path, bytes.with(-1, bytes.at(-1) ^ 1));
  return () => writeFile(path, bytes);
}

test("a topic keeps its first offset, its gaps and its message ids, but not its retention", async () => {
  const topic = "orders";
  await create(topic, { "retention.ms": "86400000", "max.message.bytes": "5000" });
  await send(topic, "deleted", "a", "b");
  await admin.deleteRecords(topic, { before: { offset: 1 } });
  await admin.alterConfig(topic, { set: { "message.id.window.ms": "3600000" } });
  await using producer = log.producer({ transactionTimeoutMs: 600_000 });
  const transact = (key, end = async () => {}) =>
    producer.transaction(async (tx) => {
      await tx.send({ topic, key, value: "1" });
      await end();
    });
  await producer.send({ topic, key: "c", value: "1", id: "once" });
  await expect(transact("aborted", () => Promise.reject(new Error("no")))).rejects.toThrow("no");
  await transact("committed");
  const before = await recordsOf(topic);
  const ending = Promise.withResolvers();
  const open = transact("open", () => ending.promise);
  await planned(topic, "1 to 5");
  await planned(topic, "message.id.window.ms");
  await expectDone("orders --as orders-copy");
  ending.resolve();
  await open;

  expect(before).toEqual(["1 a", "2 b", "3 c", "5 committed"]);
  await producer.send({ topic: "orders-copy", key: "c", value: "1", id: "once" });
  await send("orders-copy", "new");
  expect(await recordsOf("orders-copy")).toEqual([...before, "6 new"]);
  expect(await settingsOf("orders-copy")).toMatchObject({
    "retention.ms": "-1",
    "max.message.bytes": "5000",
  });
  await planned("orders-copy", "1 to 6");
});

test("refusals say what would work, and change nothing", async () => {
  await objectsOf(await create("taken"), ["a"]);
  await create("empty");
  await create("local", { "remote.storage.enable": "false" });
  await create("imported", { "import.source": "old" });
  await enforced.user("reader", "describe cluster", "read topic copy");
  await planned("local", "has no tiered storage");
  const topics = await admin.listTopics();
  expect(await restore("taken --as copy")).toMatchObject({
    code: 0,
    stderr: expect.stringMatching(/add --execute, with --at \d{4}-\S+Z/),
  });
  await expectRefusal("taken", "choose another name with --as");
  await expectRefusal("taken --as empty", "topic empty exists");
  await expectRefusal("taken --as imported", "is being imported");
  await expectRefusal("taken --as a/b", "INVALID_TOPIC");
  await expectRefusal("taken --as copy -r 3", "fewer replicas with --replication-factor");
  await expectRefusal("taken --as copy --group nobody", "no offsets of group nobody");
  await expectRefusal("taken --as copy", "ACCESS_DENIED", "reader");
  await expectRefusal("taken --at yesterday", "--at yesterday is not a time");
  await expectRefusal("taken --at 1767225600", "--at 1767225600 is not a time");
  await expectRefusal("taken --at -9d", "give a later time");
  await expectRefusal("empty --as copy", "the archive has no records");
  await expectRefusal("never", "The archive has no topic of that name");
  expect(await admin.listTopics()).toEqual(topics);

  await admin.deleteTopic("taken", { now: true });
  await planned("taken", "there is no topic taken");
  const [, from, to] = /a time from (\S+) to (\S+)/.exec((await restore("taken")).stderr);
  await enforced.user("operator", "describe cluster", "manage topic taken");
  await expectDone(`taken --at ${from} --as copy`);
  await expectDone(`taken --at ${to}`, "operator");
  await expectRefusal(`taken --at ${to}`, "that restore has finished");
  expect(await recordsOf("taken")).toEqual(["0 a"]);
  await planned("taken", `several topics have had this name, and --at chooses one: from ${from}`);
  await planned(`taken --at ${Date.now() + 3_600_000}`, "is in the future");
});

test("the error for a bucket that is down does not point to the brokers", async () => {
  const get = () => Promise.reject(new StoreFailure("unreachable", "check the store"));
  const line = await readOnlyStore({ get }).get("id").catch(errorLine);
  expect(line).toBe("strata: REQUEST_TIMED_OUT: check the store");
});

test("a damaged object interrupts a restore, which continues after a repair or with a gap", async () => {
  const config = { "cleanup.policy": "compact", "deletion.protection": "true" };
  const [, second] = await objectsOf(await create("prices", config), ["a", "b", "c"]);
  const repair = await damage(second);
  for (const name of ["repaired", "gapped", "abandoned"])
    await expectRefusal(`prices --as ${name}`, "--allow-gaps");
  expect(await admin.listOffsets({ topic: "repaired", at: "latest" })).toMatchObject([
    { offset: 1n },
  ]);
  await expect(send("repaired", "early")).rejects.toThrow("strata topic restore");
  await admin.deleteTopic("abandoned", { now: true });
  await expectDone("prices --as gapped --allow-gaps");
  expect(await recordsOf("gapped")).toEqual(["0 a", "2 c"]);
  await rm(second);
  await expectRefusal("prices --as repaired", "objects are missing");
  await repair();
  await expectDone("prices --as repaired");
  expect(await recordsOf("repaired")).toEqual(["0 a", "1 b", "2 c"]);
  expect(await settingsOf("repaired")).toMatchObject(config);
});

test("a slow restore does not say that it waits for itself", async () => {
  await objectsOf(await create("slow"), ["a"]);
  const isDue = vi.spyOn(WaitNotices.prototype, "isDue").mockReturnValue(true);
  onTestFinished(() => isDue.mockRestore());
  expect(await expectDone("slow --as slow-copy")).not.toContain("cannot be read until");
  expect(isDue.mock.calls.map(([cause]) => cause)).toContain("restore of slow-copy");
});

test("an unfinished restore is not offered as a backup of its topic", async () => {
  const [, second] = await objectsOf(await create("halted"), ["a", "b"]);
  const line = `halted --at ${Date.now()}`;
  await admin.deleteTopic("halted", { now: true });
  const repair = await damage(second);
  await expectRefusal(line, "STORAGE_DAMAGED");
  await planned("halted", "warning: at that time, halted was an unfinished restore");
  await repair();
  expect(await expectDone(line)).not.toContain("warning");
});

test("erasures count even if erasure was turned on after the chosen time", async () => {
  const [, second] = await objectsOf(await create("people", { "index.keys": "true" }), [
    "ann",
    "bob",
  ]);
  const at = `people --at ${Date.now()}`;
  await admin.alterConfig("people", { set: { "erasure.ms": "2000" } });
  await planned("people", "erasure.ms");
  const repair = await damage(second);
  await expectRefusal(`${at} --as stale`, "STORAGE_DAMAGED");
  await repair();
  const written = await log.stream({ topic: "people" }).delete("ann", { erase: true });
  await eventually("the erasure", async () => (await admin.describeErasure(written)).isErased);
  await expectRefusal(`${at} --as stale`, "delete the topic and begin again");
  await expectDone(`${at} --as fresh`);
  expect(await recordsOf("fresh")).toEqual(["1 bob", "2 ann"]);
  expect(await settingsOf("fresh")).toMatchObject({ "erasure.ms": "2000" });
});

test("a pending erasure is carried out in the restored topic", async () => {
  await create("patients", { "index.keys": "true", "erasure.ms": "86400000" });
  await send("patients", "ann", "bob");
  await log.stream({ topic: "patients" }).delete("ann", { erase: true });
  await planned("patients", "0 to 2");
  await expectDone("patients --as pending");
  expect((await log.stream({ topic: "pending" }).last("ann")).revision).toBe("none");
  await admin.alterConfig("pending", { set: { "erasure.ms": "2000" } });
  await expect.poll(() => recordsOf("pending")).toEqual(["1 bob", "2 ann"]);
});

test("all groups get their offsets, but never beyond the restored records", async () => {
  const topic = "clicks";
  await objectsOf(await create(topic), ["a", "b"]);
  await admin.alterConfig(topic, { set: { "remote.log.copy.disable": "true" } });
  await planned(topic, "not restored: remote.log.copy.disable");
  await send(topic, "never uploaded");
  const groups = { ahead: 3, behind: 1 };
  for (const [group, offset] of Object.entries(groups))
    await admin.commitOffsets(group, [{ topic, partition: 0, offset }]);
  const atMs = await planned("clicks --as plan", "only with --group: ahead, behind");
  await admin.deleteTopic(topic, { now: true });
  await expectDone(`clicks --at ${atMs}`);
  const offsetsOf = async (group) =>
    (await admin.describeGroup(group)).offsets.map(({ offset }) => offset);
  expect(await Promise.all(Object.keys(groups).map(offsetsOf))).toEqual([[2n], [1n]]);
});

test("a queue comes back with its settings, its schedules and exactly its open jobs", async () => {
  const [name, topic] = ["mailer", "mails"];
  await create(topic);
  const wanted = { name, topic, orderBy: "key", attempts: 1, keepDeadMs: 86_400_000 };
  await admin.createQueue(wanted);
  const queue = log.queue({ name });
  await queue.schedule({ name: "digest", cron: "0 0 29 2 *", value: "leap", priority: 3 });
  await queue.add({ key: "later", value: "1", delayMs: 3_600_000 });
  const jobs = [];
  for (const key of ["done", "dead", "also done"]) jobs.push(await queue.add({ key, value: "1" }));
  const failing = await queue.work({
    handler: (job) => {
      if (job.keyText() === "dead") throw Object.assign(new Error("no"), { code: "BOUNCED" });
    },
  });
  for (const job of jobs) await queue.wait(job);
  await failing.close();
  await admin.alterQueue(name, { attempts: 2 });
  await queue.add({ key: "open", value: "1" });
  const atMs = await planned(topic, "mailer is restored: 2 jobs to run, 1 dead job, 1 schedule");
  expect(await expectDone("mails --as mails-copy")).toContain("a copy gets no queues");
  expect(await admin.listQueues({ topic: "mails-copy" })).toEqual([]);
  await admin.deleteTopic(topic, { now: true });

  await admin.createQueue({ name, topic: "elsewhere" });
  await expectRefusal(`mails --at ${atMs}`, "queue mailer is now on topic elsewhere");
  await admin.deleteQueue(name);
  await expectDone(`mails --at ${atMs}`);
  expect(await admin.createQueue({ ...wanted, ifNotExists: true })).toMatchObject({ isNew: false });
  const restored = log.queue({ name });
  await expect.poll(() => restored.counts()).toMatchObject({ waiting: 1, delayed: 1, dead: 1 });
  const [schedule] = await restored.schedules();
  expect([schedule.name, schedule.cron]).toEqual(["digest", "0 0 29 2 *"]);
  expect(await restored.revive({ code: "BOUNCED" })).toEqual({ count: 1 });
  const ran = [];
  await using _worker = await restored.work({ handler: (job) => void ran.push(job.keyText()) });
  await expect.poll(() => restored.counts()).toMatchObject({ waiting: 0, locked: 0, delayed: 1 });
  expect(ran.toSorted((a, b) => a.localeCompare(b))).toEqual(["dead", "open"]);
});

test("a broker refuses imported jobs that its partition cannot have", async () => {
  const topic = "imported-jobs";
  await admin.createTopic({ name: topic, partitions: 1, config: { "import.source": "a test" } });
  await admin.createQueue({ name: topic, from: "earliest" });
  await admin.importBatches({ topic, partition: 0, expectedOffset: 0, batches: [], nextOffset: 9 });
  const connection = await log.connection();
  const importJobs = (scannedTo, ...jobs) => {
    const queues = [{ queue: topic, scannedTo, jobs }];
    const request = { topic, expectedOffset: 9, nextOffset: 9, queues };
    return connection.call("ProduceService", "importBatches", request, {
      timeoutMs: DEADLINES.waitMs,
    });
  };
  const job = { offset: 2, count: 2 };
  await expect(importJobs(10)).rejects.toMatchObject({ code: "OFFSET_OUT_OF_RANGE" });
  await expect(importJobs(3, job)).rejects.toThrow("count must be");
  await expect(importJobs(9, job, { ...job, death: {} })).rejects.toThrow("offset must be");
  await expect(importJobs(9, { ...job, death: { priority: 16 } })).rejects.toThrow("priority");
  await admin.alterConfig(topic, { reset: ["import.source"] });
  await expect(importJobs(9)).rejects.toThrow("does not accept an import");
});

test("partitions that were added later come back, and groups skip nothing in them", async () => {
  const topic = "grown";
  await objectsOf(await create(topic), ["a"]);
  await admin.commitOffsets("billing", [{ topic, partition: 0, offset: 1 }]);
  const atMs = await planned("grown --as plan", "only with --group: billing");
  await admin.addPartitions(topic, 2);
  await using producer = log.producer();
  for (const key of ["b", "c"]) await producer.send({ topic, partition: 1, key, value: "1" });
  await planned(topic, "0 to 1");
  await admin.deleteTopic(topic, { now: true });
  const notes = await expectDone(`grown --at ${atMs}`);
  expect(notes).toContain("billing had no offset in partition 1, and starts at the first record");
  expect(notes).not.toContain("warning");
  expect((await recordsOf(topic)).toSorted()).toEqual(["0 a", "0 b", "1 c"]);
  const { offsets } = await admin.describeGroup("billing");
  expect(offsets.map(({ offset }) => offset)).toEqual([1n, 0n]);
});

test("a plan names every permission that its groups need, before anything is created", async () => {
  const topic = "shared";
  await objectsOf(await create(topic), ["a"]);
  for (const group of ["ours", "theirs"])
    await admin.commitOffsets(group, [{ topic, partition: 0, offset: 1 }]);
  await planned("shared --as plan", "only with --group: ours, theirs");
  await enforced.user("owner", "describe cluster", "manage topic mine", "read group our*");
  const lack = "user owner lacks read on topic mine, read on group theirs";
  const { code, stderr } = await restore("shared --as mine --group *", "owner");
  expect(stderr).toContain(lack);
  expect(code).not.toBe(0);
  await expectRefusal("shared --as mine --group *", lack, "owner");
  await expect(admin.describeTopic("mine")).rejects.toThrow("mine");
  await enforced.access.grant("owner", [{ right: "read", resource: "topic", pattern: "mine" }]);
  await expectDone("shared --as mine --group ours", "owner");
});

test("the printed commands give a protected topic its former retention", async () => {
  const config = { "retention.ms": "86400000", "deletion.protection": "true" };
  await objectsOf(await create("ledger", config), ["a"]);
  const notes = await expectDone("ledger --as ledger-copy");
  for (const [command] of notes.matchAll(/topic alter .*/g)) {
    const line = `${command} --brokers ${enforced.cluster.addresses[0]} --user adm`;
    expect(await runStrata(line, { STRATALOG_PASSWORD: PASSWORD })).toMatchObject({ code: 0 });
  }
  expect(await settingsOf("ledger-copy")).toMatchObject(config);
});

test("nothing keeps the records before the last window's ids on the disk", async () => {
  const config = { "message.id.window.ms": "3600000", "local.retention.ms": "3600000" };
  const [, second] = await objectsOf(await create("paid", config), ["a", "b"]);
  await using producer = log.producer({ compression: "zstd" });
  const pay = (topic) => producer.send({ topic, key: "c", value: "1".repeat(999), id: "once" });
  await pay("paid");
  await planned("paid", "0 to 2");
  const repair = await damage(second);
  await expectRefusal("paid --as repaid", "STORAGE_DAMAGED");
  const halfway = await settingsOf("repaid");
  expect(halfway["message.id.window.ms"]).toBeUndefined();
  expect(halfway["local.retention.bytes"]).toBe("0");
  await repair();
  await expectDone("paid --as repaid");
  expect(await settingsOf("repaid")).toMatchObject({ ...config, "local.retention.bytes": "-2" });
  await pay("repaid");
  expect(await recordsOf("repaid")).toEqual(["0 a", "1 b", "2 c"]);
});

test("a topic that lost records and was then deleted comes back whole under its name", async () => {
  await objectsOf(await create("cut"), ["a", "b"]);
  const atMs = Date.now();
  await admin.deleteRecords("cut", { before: "latest" });
  await send("cut", "later");
  await planned("cut", "2 to 2");
  await admin.deleteTopic("cut", { now: true });
  await expectDone(`cut --at ${atMs}`);
  expect(await recordsOf("cut")).toEqual(["0 a", "1 b", "2 later"]);
});

test("another cluster gets the topic only with --cluster-id", async () => {
  await objectsOf(await create("moved"), ["a"]);
  const own = await mkdtemp(join(tmpdir(), "stratalog-topic-restore-"));
  onTestFinished(() => rm(own, { recursive: true, force: true }));
  await using other = await startTestCluster({ archive: own });
  const places = `--from ${pathToFileURL(archive).href} --brokers ${other.addresses[0]}`;
  const line = `topic restore moved --at -0s ${places} --execute`;
  const { stderr } = await runStrata(line, {});
  expect(stderr).toContain(`cluster: ${other.addresses[0]}`);
  expect(stderr).toContain("choose with --cluster-id");
  const { clusterId } = await admin.describeCluster();
  expect(await runStrata(`${line} --cluster-id ${clusterId}`, {})).toMatchObject({ code: 0 });
});

test("a view keeps the only copy of its totals through two restores, but not for a new topic", async () => {
  const topic = "usage";
  await objectsOf(await create(topic), ["ann", "ann"]);
  const view = {
    topic,
    name: topic,
    store: new MemorySnapshotStore(),
    fold: (count = 0) => count + 1,
  };
  await log.materialize(view);
  await admin.deleteRecords(topic, { before: { offset: 1 } });
  for (const text of ["1 to 1", "restored.from"]) {
    const atMs = await planned(topic, text);
    await admin.deleteTopic(topic, { now: true });
    await expectDone(`${topic} --at ${atMs}`);
    await expect(log.materialize(view)).rejects.toThrow("acceptSnapshot");
  }
  expect((await log.materialize({ ...view, acceptSnapshot: true })).get("ann")).toBe(2);
  await admin.deleteTopic(topic, { now: true });
  await create(topic);
  expect((await log.materialize(view)).size).toBe(0);
});
