// `@stratalog/client/fetch` on a real gateway, compared with the SDK.
import { execFile } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { promisify } from "node:util";
import { silentLogger } from "@stratalog/base";
import { CodedError, connect, PartialBatchError } from "@stratalog/client/fetch";
import { startHttpGateway } from "@stratalog/http-api";
import { startTestCluster } from "@stratalog/testing";
import { afterAll, expect, it } from "vitest";
import { codeOf, readAll } from "../../kit/clusters/enforced-cluster.ts";
import { freePorts } from "../../kit/clusters/free-ports.ts";
import { repositoryRoot } from "../../kit/skips.ts";

const cluster = await startTestCluster();
const sdk = cluster.connect({ logger: silentLogger });
const [port = 0] = await freePorts(1);
const where = { cluster: { brokers: cluster.addresses }, host: "127.0.0.1", port };
const startGateway = () => startHttpGateway({ ...where, logger: silentLogger });
let gateway = await startGateway();
const log = connect({ url: gateway.url });

afterAll(async () => {
  await gateway.stop();
  await sdk.close();
  await cluster.stop();
});

async function newTopic(name: string, partitions = 1): Promise<string> {
  const settings = { keyIndex: true, deduplication: { windowMs: 3_600_000 } };
  await sdk.admin().createTopic({ name, partitions, ...settings });
  return name;
}

it("stores and reads the same bytes as the SDK", async () => {
  const [ours, theirs] = [await newTopic("ours"), await newTopic("theirs")];
  const bytes = Uint8Array.of(0, 255, 10);
  const values = ["a\r\nb", "\uFEFFa", "", "\uD800", "9007199254740993", { n: 1n }, bytes, null];
  const headers = [
    { key: "A\n", value: "é" },
    { key: "A\n", value: bytes },
    { key: "n", value: null },
  ];
  const records = values.map((value, at) => {
    return { key: [bytes, "k\n", "", null][at % 4], value, headers, timestamp: new Date(2e12) };
  });
  await log.producer().sendBatch({ topic: ours, records });
  await sdk.producer().sendBatch({ topic: theirs, records });
  const listOf = (data) => data && [...data];
  const contentOf = (record) => [
    [record.offset, record.timestamp, record.keyText(), record.text(), record.header("A\n")],
    [record.keyBytes, record.valueBytes, ...record.headers.map(({ value }) => value)].map(listOf),
  ];
  const wanted = (await readAll(sdk.replay({ topic: theirs }))).map(contentOf);
  expect(wanted).toHaveLength(values.length);
  expect((await readAll(sdk.replay({ topic: ours }))).map(contentOf)).toEqual(wanted);
  expect((await readAll(log.replay({ topic: theirs }))).map(contentOf)).toEqual(wanted);
});

it("stores a write with an id once, although its answer is lost", async () => {
  const topic = await newTopic("lost");
  let count = 0;
  const losing = async (url: string, init: RequestInit) => {
    const response = await fetch(url, init);
    return ++count % 2 === 1 ? new Response("Bad Gateway", { status: 502 }) : response;
  };
  const flaky = connect({ url: gateway.url, fetch: losing });
  const sent = await flaky.producer().send({ topic, key: "a", value: 1, id: "one" });
  expect(JSON.parse(JSON.stringify(sent))).toMatchObject({ offset: "0", duplicate: true });
  const appended = await flaky.stream({ topic }).append("b", [2], { id: "two", expected: "none" });
  expect(appended).toMatchObject({ offset: 1n, duplicate: true });
  expect((await readAll(log.replay({ topic }))).map((record) => record.json())).toEqual([1, 2]);
});

it("says which records of a batch are stored", async () => {
  const topic = "partly";
  await sdk
    .admin()
    .createTopic({ name: topic, partitions: 2, config: { "max.message.bytes": "1024" } });
  const records = [
    { partition: 0, value: "small" },
    { partition: 1, value: "x".repeat(5_000) },
  ];
  const error = await log
    .producer()
    .sendBatch({ topic, records })
    .catch((each) => each);
  expect(error).toBeInstanceOf(PartialBatchError);
  expect(error.outcomes).toMatchObject([
    { status: "stored", result: { offset: 0n } },
    { status: "failed", error: { code: "MESSAGE_TOO_LARGE" } },
  ]);
});

it("continues from the cursor of any record, a time or the end", async () => {
  const topic = await newTopic("cursors", 3);
  const records = Array.from({ length: 12 }, (_, at) => {
    return { key: `k${at % 4}`, value: at, timestamp: 2e12 + at };
  });
  await log.producer().sendBatch({ topic, records });
  const valuesOf = async (options: object) =>
    (await readAll(log.replay({ topic, ...options }))).map((record) => record.json<number>());
  const replay = log.replay({ topic });
  const first: number[] = [];
  for await (const record of replay) if (first.push(record.json()) === 5) break;
  const all = [...first, ...(await valuesOf({ from: { cursor: replay.cursor } }))];
  expect(all.toSorted((a, b) => a - b)).toEqual(records.map(({ value }) => value));
  expect(await valuesOf({ key: "k1", from: { timestamp: new Date(2e12 + 2) } })).toEqual([5, 9]);
  const latest = log.replay({ topic, from: "latest" });
  await latest.start();
  await log.producer().send({ topic, value: "new" });
  expect((await readAll(latest)).map((record) => record.text())).toEqual(["new"]);
});

it("ends a replay whose loop writes to the topic, also if the gateway restarts", async () => {
  const topic = await newTopic("copies", 3);
  const records = Array.from({ length: 3_500 }, (_, at) => ({ key: `k${at % 7}`, value: at }));
  await sdk.producer().sendBatch({ topic, records });
  const replay = log.replay({ topic });
  const values: number[] = [];
  for await (const record of replay) {
    if (values.push(record.json()) % 1_000 !== 1) continue;
    await sdk.producer().sendBatch({ topic, records: records.slice(0, 1_500) });
    await gateway.stop();
    gateway = await startGateway();
  }
  expect(values.toSorted((a, b) => a - b)).toEqual([...records.keys()]);
  const copies = await readAll(sdk.replay({ topic, from: { cursor: replay.cursor } }));
  expect(copies).toHaveLength(4 * 1_500);
});

it("replays through a proxy that passes only whole answers on", async () => {
  const topic = await newTopic("buffered");
  await sdk.producer().send({ topic, key: "a", value: "1" });
  const buffering = async (url: string, init: RequestInit) => {
    const response = await fetch(url, init);
    return new Response(await response.arrayBuffer(), response);
  };
  const replay = connect({ url: gateway.url, fetch: buffering }).replay({ topic, key: "a" });
  await replay.start();
  expect((await readAll(replay)).map((record) => record.text())).toEqual(["1"]);
});

it("follows each record once while the gateway restarts, until its signal aborts", async () => {
  const topic = await newTopic("restarts");
  const controller = new AbortController();
  const replay = log.replay({ topic, follow: true, signal: controller.signal });
  for (const value of [0, 1, 2]) {
    const sending = log.producer().send({ topic, value, id: `${value}` });
    expect((await replay.next()).value?.json()).toBe(value);
    await sending;
    await gateway.stop();
    gateway = await startGateway();
  }
  const waiting = codeOf(replay.next());
  controller.abort();
  expect(await waiting).toBe("ABORTED");
});

it("reads, appends to and follows an entity", async () => {
  const topic = await newTopic("entities");
  const [stream, key] = [log.stream({ topic }), "a/../b &é"];
  const events = Array.from({ length: 1_200 }, (_, at) => `${at}`);
  const { revision } = await stream.append(key, events.slice(0, 600), { expected: "none" });
  const last = await stream.append(key, events.slice(600), { expected: revision });
  const stale = await stream.append(key, ["late"], { expected: revision }).catch((error) => error);
  expect(stale).toBeInstanceOf(CodedError);
  expect([stale.code, stale.outcomeUnknown]).toEqual(["WRONG_EXPECTED_REVISION", false]);
  expect((await sdk.stream({ topic }).read(key)).events).toEqual(events);
  expect(await stream.read(key)).toMatchObject({
    events,
    revision: last.revision,
    next: undefined,
  });
  const newest = await stream.read(key, { direction: "backwards", max: 2 });
  const rest = await stream.read(key, { direction: "backwards", from: newest.next });
  expect([...newest.events, ...rest.events]).toEqual(events.toReversed());

  const following = stream.follow({ key, from: "latest" });
  expect((await following.next()).value).toEqual({ kind: "caughtUp" });
  await stream.append("other", ["not followed"]);
  await stream.append(key, [{ n: 1 }]);
  await sdk.stream({ topic }).delete(key);
  expect((await following.next()).value).toMatchObject({ kind: "event", key, event: { n: 1 } });
  expect((await following.next()).value).toMatchObject({ kind: "deleted", key });
  await following.return();
  expect(await stream.read(key)).toMatchObject({ events: [], revision: "none" });
});

it("follows an entity from the revision of a read, without its deleted events", async () => {
  const stream = log.stream({ topic: await newTopic("pages", 3) });
  const since = async (options?: object) => {
    const following = stream.followEntity("a", options);
    const items = [];
    for await (const item of following) {
      if (item.kind === "caughtUp") break;
      items.push(item.kind === "event" ? item.event : item.kind);
    }
    return { items, cursor: following.cursor };
  };
  expect((await since()).items).toEqual([]);
  await stream.append("a", [1]);
  const { revision } = await stream.read("a");
  expect((await since({ after: revision })).items).toEqual([]);
  await stream.append("b", ["of another entity"]);
  const last = await stream.append("a", [2]);
  const { items, cursor } = await since({ after: revision });
  expect(items).toEqual([2]);

  expect(await codeOf(stream.delete("a", { expected: revision }))).toBe("WRONG_EXPECTED_REVISION");
  const deleted = await stream.delete("a", { expected: last.revision, id: "gone" });
  expect((await since({ after: deleted.revision })).items).toEqual([]);
  const again = Array.from({ length: 120 }, (_, at) => at);
  await stream.append("a", again, { expected: deleted.revision });
  expect((await since({ after: deleted.revision })).items).toEqual(again);
  expect((await since({ after: revision, from: { cursor } })).items).toEqual(["deleted", ...again]);

  const live = stream.followEntity("a", { after: (await stream.read("a")).revision });
  expect((await live.next()).value).toEqual({ kind: "caughtUp" });
  await gateway.stop();
  gateway = await startGateway();
  await stream.append("a", ["new"], { id: "new" });
  expect((await live.next()).value).toMatchObject({ key: "a", event: "new" });
  await live.return();
});

it("cancels jobs with the SDK's outcomes", async () => {
  await sdk.admin().createQueue({ name: "reminders", unique: "key" });
  const queue = log.queue({ name: "reminders" });
  const later = await queue.add({ key: "a", value: 1, delayMs: 3_600_000.5 });
  await queue.add({ key: "b &é", value: 1, delayMs: 3_600_000 });
  expect([await queue.cancel(later), await queue.cancel(later.job)]).toEqual([
    "cancelled",
    "not-found",
  ]);
  expect(await queue.cancel({ key: "b &é" })).toBe("cancelled");

  const running = await queue.add({ key: "c", value: 1 });
  await using theirs = sdk.queue({ name: "reminders" });
  await new Promise((started) => {
    void theirs.work({ handler: ({ signal }) => (started(undefined), once(signal, "abort")) });
  });
  expect(await queue.cancel(running)).toBe("locked");
  expect(await queue.cancel(running, { abort: true })).toBe("aborted");
  expect(await queue.wait(running)).toMatchObject({ outcome: "cancelled" });
});

it("skips records without a key when it follows entities, and names a record that is not JSON", async () => {
  const topic = await newTopic("keyless");
  const following = log.stream({ topic }).follow({ from: "latest" });
  expect((await following.next()).value).toEqual({ kind: "caughtUp" });
  await sdk.producer().send({ topic, value: 1 });
  const { partition, offset } = await sdk.producer().send({ topic, key: "a", value: "no JSON" });
  await expect(following.next()).rejects.toThrow(`value of ${topic}/${partition} at ${offset}`);
});

it("adds jobs, and gets their results or the SDK's errors", async () => {
  await sdk.admin().createQueue({ name: "jobs", keepResultsMs: 3_600_000 });
  const queue = log.queue({ name: "jobs" });
  const later = await queue.add({ value: "later", at: new Date(4e12) });
  expect(await queue.get(later.job)).toMatchObject({ state: "delayed", dueMs: 4e12 });
  const values = ["text", "nothing", "fails", "huge"];
  const jobs = await queue.addBatch(values.map((value) => ({ value, attempts: 1 })));
  const outcomeOf = (result: Promise<unknown>) => result.catch((error) => error.code);
  const results = Promise.all(jobs.map((job) => outcomeOf(queue.result(job))));
  await using theirs = sdk.queue({ name: "jobs" });
  const handler = (job) => {
    if (job.text() === "fails") throw new Error("on purpose");
    return { text: "é", huge: "x".repeat(2 ** 21) }[job.text()!];
  };
  await theirs.work({ handler });
  expect(await results).toEqual(["é", undefined, "JOB_FAILED", "RESULT_NOT_AVAILABLE"]);
  expect(await queue.wait(jobs[2]!)).toMatchObject({
    outcome: "dead",
    error: { message: "on purpose" },
  });
  expect(await queue.get("0.999")).toBeUndefined();
  expect(await codeOf(queue.result("0.999"))).toBe("JOB_FAILED");
  expect(await codeOf(log.queue({ name: "missing" }).get("0.0"))).toBe("QUEUE_NOT_FOUND");
  const misplaced = connect({ url: `${gateway.url}/wrong` }).queue({ name: "jobs" });
  expect(await codeOf(misplaced.get(later))).toBe("INVALID_REQUEST");
});

it.each([
  ["module", 'import { connect } from "@stratalog/client/fetch";'],
  ["commonjs", 'const { connect } = require("@stratalog/client/fetch");'],
])("works as a bundle in a program of the type %s, which then exits", async (type, head) => {
  const topic = await newTopic(type);
  const program = `${head}
    const log = connect({ url: "${gateway.url}" });
    log.producer().send({ topic: "${topic}", value: "hello" }).then(async () => {
      for await (const record of log.replay({ topic: "${topic}" })) console.log(record.text());
    });`;
  const args = [`--input-type=${type}`, "-e", program];
  const options = { cwd: join(repositoryRoot, "examples"), env: {} };
  expect((await promisify(execFile)(process.execPath, args, options)).stdout).toBe("hello\n");
});
